package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.fake.BusyMachine;
import raftkv.client.fake.FakeNode;
import raftkv.client.fake.FakeWatch;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.WatchResponse;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class HistoryTest {
  private final Fixture fixture = new Fixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  private static List<String> rest(History history) throws InterruptedException {
    List<String> changes = new ArrayList<>();
    for (WatchEvent event = history.next(); event != null; event = history.next()) {
      changes.add(event.key() + event.index());
    }
    assertThat(history.next()).isNull();
    return changes;
  }

  private History history(String prefix, long first, long last) {
    return fixture.client().history(KeyRange.prefix(prefix), WatchOptions.from(first), last);
  }

  @Test
  void aHistoryEndsAtItsLastIndex() throws InterruptedException {
    List.of("a", "b", "a", "a", "b").forEach(key -> fixture.client().put(key, "v"));

    assertThat(rest(history("a", 1, 3))).containsExactly("a1", "a3");
    assertThat(rest(history("a", 2, 5))).containsExactly("a3", "a4");
    assertThat(rest(history("b", 3, 4))).isEmpty();
    assertThat(rest(history("c", 1, 5))).isEmpty();
    assertThat(rest(history("a", 6, 5))).isEmpty();
  }

  @Test
  void aLargeWriteIsStreamedAndNotRepeatedAfterAFailover() throws InterruptedException {
    List.of("a", "b", "c").forEach(key -> fixture.client().put(key, "v"));
    fixture.client().deleteRange(KeyRange.all());
    FakeNode first = fixture.cluster().node(1);
    first.hang();
    History history = history("", 3, 4);
    await().atMost(BusyMachine.TIMEOUT).until(() -> !first.watches().isEmpty());
    FakeWatch watch = first.watches().get(0);

    WatchResponse.Builder part = WatchResponse.newBuilder().setPrevIndex(2).setIndex(4);
    part.addEventsBuilder().setEntry(Entry.newBuilder().setKey("c").setModIndex(3));
    part.addEventsBuilder().setDeleted(true).getEntryBuilder().setKey("a").setModIndex(4);
    watch.send(part.setMore(true));
    assertThat(history.next()).extracting("key").isEqualTo("c");
    assertThat(history.next()).extracting("key").isEqualTo("a");
    watch.end(Status.UNAVAILABLE.asRuntimeException());

    assertThat(rest(history)).containsExactly("b4", "c4");
  }
}
