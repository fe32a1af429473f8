package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.state.model.KeyRange;
import raftkv.state.store.History;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Quota;
import raftkv.state.watch.Selection;
import raftkv.state.watch.Watch;
import raftkv.state.watch.Watches;

/** Changes that are held for watches do not keep a disk full. */
final class FullDiskWatchTest extends SmallDisks {
  @Tag("long")
  @Test
  void anIdleWatchDoesNotKeepDeletedValues() {
    start(16);
    Watch idle = watch(KeyRange.only(key(-1)));
    fill(LARGE);

    deleteAllAtOnce();
    cluster.pass(5_000);

    assertThat(node.status().values().fileBytes()).isLessThan(FILE);
    assertThat(idle.isCompacted()).isFalse();
    assertRecovers();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("long")
  void aSlowWatchKeepsDeletedValuesUntilItReadsThemOrCloses(boolean reads) {
    start(16);
    fill(LARGE);
    Watch slow = watch(KeyRange.ALL);
    deleteAllAtOnce();
    cluster.pass(5_000);
    assertThat(node.machine.storedValueBytes()).isEqualTo((long) keys * LARGE);

    if (reads) {
      Batch events = slow.peek(Long.MAX_VALUE, new Quota(Long.MAX_VALUE));
      assertThat(events.changes()).hasSize(keys).allMatch(this::isReadable);
      slow.advance(events);
    } else {
      slow.close();
    }
    cluster.pass(4_000);

    assertThat(node.status().values().fileBytes()).isLessThan(FILE);
  }

  @Test
  void aWatchThatNeverReadsIsCanceledOnAFullDisk() {
    start(16);
    fill(20_000);
    takePartOfTheReserve();
    cluster.pass(2_000);
    Watch stuck = watch(KeyRange.ALL);

    deleteAllAtOnce();

    writeEventually(put(0, SMALL));
    assertThat(stuck.isCompacted()).isTrue();
  }

  /** Opens a watch that is matched after each change, as the service does it. */
  private Watch watch(KeyRange range) {
    Watches watches = new Watches(node.machine);
    node.requests()
        .onChange(() -> {
          watches.match(Long.MAX_VALUE);
          return false;
        });
    return watches.open(Selection.of(range), node.machine.appliedIndex() + 1, () -> {});
  }

  private boolean isReadable(History.Change change) {
    return node.read(Objects.requireNonNull(change.before()).handle()) != null;
  }
}
