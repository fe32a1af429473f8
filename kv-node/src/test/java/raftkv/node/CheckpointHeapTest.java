package raftkv.node;

import java.lang.ref.WeakReference;
import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import raftkv.state.model.KvEntry;

class CheckpointHeapTest extends ValueCluster {
  /** A snapshot may be installed right afterwards, and the heap does not hold two indexes. */
  @Test
  void finishedCheckpointReleasesItsStateAtOnce() {
    start("a");
    WeakReference<KvEntry> captured = new WeakReference<>(leader.machine.get(key("a")));
    leader.checkpoint();
    write(put("a"));
    compact();

    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          System.gc();
          return captured.refersTo(null);
        });
  }
}
