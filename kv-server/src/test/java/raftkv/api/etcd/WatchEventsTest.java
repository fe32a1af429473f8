package raftkv.api.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.raft.Bytes;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.store.History;

class WatchEventsTest {
  @Test
  void watchersShareOneEvent() {
    KvEntry entry =
        KvEntry.of(Bytes.wrap(new byte[1]), KvValue.text("x"), new KvEntry.Versions(3, 3, 1));
    WatchEvents events = new WatchEvents();

    assertThat(events.shared(List.of(new History.Change(3, null, entry)), false).get(0))
        .isSameAs(events.shared(List.of(new History.Change(3, null, entry)), false).get(0));
  }
}
