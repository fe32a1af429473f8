package raftkv.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

@Timeout(180)
@ExtendWith(KvClusterExtension.class)
final class JetcdTest {
  private static final ByteSequence KEY = ByteSequence.from("greeting", UTF_8);

  @Test
  void jetcdAndKvClientShareKeysLeasesAndWatches(KvCluster cluster) throws Exception {
    try (Client etcd = Client.builder().endpoints(cluster.uris()).build()) {
      long lease = etcd.getLeaseClient().grant(600).get().getID();
      PutOption leased = PutOption.builder().withLeaseId(lease).build();
      long revision =
          etcd.getKVClient()
              .put(KEY, ByteSequence.from("hello", UTF_8), leased)
              .get()
              .getHeader()
              .getRevision();
      assertThat(cluster.client().get("greeting").entry().value().toText()).isEqualTo("hello");

      BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
      WatchOption later = WatchOption.builder().withRevision(revision + 1).build();
      Watch.Watcher watcher =
          etcd.getWatchClient().watch(KEY, later, response -> events.addAll(response.getEvents()));
      etcd.getLeaseClient().revoke(lease).get();
      cluster.client().put("greeting", "again");

      assertThat(events.take().getEventType()).isEqualTo(WatchEvent.EventType.DELETE);
      assertThat(events.take().getKeyValue().getValue().toString(UTF_8)).isEqualTo("again");
      watcher.close();
    }
  }
}
