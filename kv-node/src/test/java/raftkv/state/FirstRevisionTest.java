package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.state.model.Compact;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvLimits;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Rejection;
import raftkv.state.model.TrimHistory;
import raftkv.state.watch.Quota;
import raftkv.state.watch.Selection;
import raftkv.state.watch.Watch;
import raftkv.state.watch.Watches;

/** Revision 1 precedes the history, but can be read and watched while nothing is missing. */
class FirstRevisionTest {
  private static final ModelLimits LIMITS = ModelLimits.withHistory(1 << 20);

  private final TestLog log = TestLog.with(KvLimits.DEFAULTS);

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void isAvailableInANewClusterAndAfterARestart(int level) throws Rejection {
    log.raised(level, LIMITS).put("a", "1");
    log.put("a", "2");

    assertAvailable(log.machine, 2);
    assertAvailable(log.reloaded(), 2);
  }

  @Test
  void isAvailableIfAnElectionPrecededTheHistory() throws Rejection {
    log.append(EntryKind.NOOP, Bytes.EMPTY);
    log.raised(LIMITS).put("a", "1");

    assertAvailable(log.machine, 1);
  }

  @Test
  void survivesACompactionAtOne() throws Rejection {
    log.raised(LIMITS).put("a", "1");
    log.apply(new Compact(null, 1));

    assertAvailable(log.machine, 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void isGoneAfterALaterCompactionThoughThatDropsNothing(int level) {
    log.raised(level, LIMITS).put("a", "1");
    log.apply(new Compact(null, log.machine.appliedIndex()));

    assertCompacted();
  }

  @Test
  void isGoneOnceAChangeIsTrimmed() {
    log.raised(LIMITS).put("a", "1");
    log.put("a", "2");
    log.apply(new TrimHistory(log.machine.appliedIndex()));

    assertCompacted();
  }

  @Test
  void isGoneIfAKeyWasWrittenBeforeTheHistoryBegan() {
    log.put("a", "1");
    log.raised(LIMITS).put("a", "2");

    assertCompacted();
  }

  private static void assertAvailable(KvStateMachine machine, int changes) throws Rejection {
    assertThat(machine.captureView().entriesAt(1).count()).isZero();
    Watch watch = watchFromOne(machine);
    assertThat(watch.isCompacted()).isFalse();
    assertThat(watch.peek(1 << 20, new Quota(1_000)).changes()).hasSize(changes);
  }

  private void assertCompacted() {
    for (KvStateMachine machine : new KvStateMachine[] {log.machine, log.reloaded()}) {
      assertThatThrownBy(() -> machine.captureView().entriesAt(1)).isInstanceOf(Rejection.class);
      assertThat(watchFromOne(machine).isCompacted()).isTrue();
    }
  }

  private static Watch watchFromOne(KvStateMachine machine) {
    Watches watches = new Watches(machine);
    Watch watch = watches.open(Selection.of(KeyRange.ALL), 1, () -> {});
    watches.match(1_000);
    return watch;
  }
}
