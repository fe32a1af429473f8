package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.state.TestLog.bytes;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.state.model.Compact;
import raftkv.state.model.Delete;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.Rejection;
import raftkv.state.store.EntrySource;
import raftkv.state.store.History;
import raftkv.state.store.KvView;

/** The history of the entries: reads of the past, its bounds, and the changes of each index. */
final class HistoryTest {
  /** Room for some hundred changes. */
  private static final ModelLimits SHORT = ModelLimits.withHistory(50_000);

  private final TestLog log = TestLog.with(KvLimits.DEFAULTS);

  /**
   * The reference keeps a copy of all entries for each index. The parameter is the seed. Random
   * ranges of random earlier indexes have to agree with it.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aReadOfThePastSeesExactlyTheStateAfterItsIndex(long seed) throws Rejection {
    log.raised(SHORT);
    Random random = new Random(seed);
    RandomCommands commands = new RandomCommands(random);
    RandomTransactions ranges = new RandomTransactions(random);
    List<TreeMap<byte[], KvEntry>> states = new ArrayList<>();
    states.add(copy());
    states.add(copy());
    states.add(copy());

    int compared = 0;
    for (int step = 0; step < 1_500; step++) {
      log.apply(commands.next(log));
      states.add(copy());
      int index = (int) Math.max(2, log.machine.appliedIndex() - random.nextInt(300));
      RangeQuery query = ranges.query();
      if (index >= log.machine.history().oldest) {
        assertThat(log.machine.view(Long.MAX_VALUE).range(query, index))
            .as("index %d, %s", index, query)
            .isEqualTo(Reference.range(states.get(index), query));
        if (step % 4 == 0) {
          assertThat(read(index).range(query)).isEqualTo(Reference.range(states.get(index), query));
        }
        compared++;
      } else {
        assertThatThrownBy(() -> read(index)).isInstanceOf(Rejection.class);
      }
    }
    assertThat(compared).isGreaterThan(300);
  }

  private EntrySource read(long index) throws Rejection {
    return log.machine.view(Long.MAX_VALUE).entriesAt(index);
  }

  private TreeMap<byte[], KvEntry> copy() {
    TreeMap<byte[], KvEntry> all = new TreeMap<>(Arrays::compareUnsigned);
    log.machine
        .now()
        .range(RangeQuery.all(KeyRange.prefix(bytes(""))))
        .entries()
        .forEach(entry -> all.put(entry.keyArray(), entry));
    return all;
  }

  /** The oldest go first, the newest index stays even if it is too large. */
  @Test
  void theNewestChangeStaysHoweverLargeItIs() {
    log.raised(ModelLimits.withHistory(100));
    log.put("a", "x".repeat(1_000));
    log.put("a", "y".repeat(1_000));
    log.put("a", "z");

    History.View history = log.machine.history();
    assertThat(history.end - history.first).isEqualTo(1);
    assertThat(history.oldest).isEqualTo(log.machine.appliedIndex());
    assertThat(history.at(history.first).before().value().text()).startsWith("y");
  }

  @Test
  void aClientCompactsOnlyForward() {
    log.raised(SHORT);
    for (int i = 0; i < 10; i++) {
      log.put("a", "value" + i);
    }
    long newest = log.machine.appliedIndex();

    assertThat(log.apply(new Compact(null, newest - 4))).isInstanceOf(Compact.Done.class);
    assertThat(rejection(new Compact(null, newest - 4))).isEqualTo(Rejection.Reason.COMPACTED);
    assertThat(rejection(new Compact(null, newest + 1))).isEqualTo(Rejection.Reason.FUTURE_INDEX);
    assertThat(log.machine.history().oldest).isEqualTo(newest - 4);
    assertThatThrownBy(() -> read(newest - 5)).isInstanceOf(Rejection.class);
  }

  /** What fell out by size is no error for a client that compacts it. */
  @Test
  void whatWasDroppedForSpaceCanStillBeCompacted() {
    log.raised(ModelLimits.withHistory(100));
    for (int i = 0; i < 10; i++) {
      log.put("a", "value" + i);
    }

    assertThat(log.apply(new Compact(null, 4))).isInstanceOf(Compact.Done.class);
    assertThat(log.machine.history().oldest).isEqualTo(log.machine.appliedIndex() - 1);
  }

  /** A lease grant takes a log index but changes no key. Level 2 cannot record that. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void compactionKeepsTheIndexAfterTheLastDroppedChangeWatchable(int level) {
    log.raised(level, SHORT);
    log.put("a", "1");
    long dropped = log.machine.appliedIndex();
    log.apply(new GrantLease(null, 7, 60_000));
    log.put("a", "2");
    log.apply(new Compact(null, dropped + 2));

    assertThat(log.machine.history().completeFrom).isEqualTo(dropped + 1);
    History.View reloaded = log.reloaded().history();
    assertThat(reloaded.completeFrom).isEqualTo(level == 2 ? dropped + 2 : dropped + 1);
    assertThat(reloaded.oldest).isEqualTo(dropped + 2);
  }

  @Test
  void heldChangesAreBoundedAndNoPartOfTheState() {
    TestLog other = TestLog.with(KvLimits.DEFAULTS).raised(SHORT);
    log.raised(SHORT).machine.history().hold.extendTo(0);
    for (TestLog each : List.of(log, other)) {
      for (int i = 0; i < 100; i++) {
        each.put("a", "x".repeat(10_000));
      }
      each.apply(new Compact(null, each.machine.appliedIndex()));
    }

    History.View history = log.machine.history();
    assertThat(history.end - history.first).isEqualTo(1);
    assertThat(history.end - history.firstHeld).isEqualTo(4);
    assertThat(log.snapshot()).isEqualTo(other.snapshot());

    history.hold.clear();
    log.put("b", "");
    assertThat(log.machine.history().firstHeld).isEqualTo(history.first);
  }

  private Rejection.Reason rejection(Compact command) {
    return ((KvAnswer.Rejected) log.apply(command)).reason();
  }

  @Test
  void aNarrowReadOfADistantPastPaysOnlyForItsOwnChanges() throws Rejection {
    log.unchecked().raised(ModelLimits.withHistory(1L << 30));
    IntStream.range(0, 100).forEach(i -> log.put("own/" + i, "old"));
    long index = log.machine.appliedIndex();
    IntStream.range(0, 100).forEach(i -> log.put("own/" + i, "new"));
    IntStream.range(0, 6_300).forEach(i -> log.put("other/" + i, ""));
    RangeQuery own = RangeQuery.all(KeyRange.prefix(bytes("own/")));
    // Finding the changed keys, and undoing their changes.
    long rollBack = 100 + 100 * KvView.UNITS_PER_UNDO;

    assertThatThrownBy(() -> log.machine.view(rollBack - 1).entriesAt(index, own.range()))
        .isInstanceOf(ReadView.TooMuchWork.class);
    assertThat(log.machine.view(2 * rollBack).range(own, index).entries())
        .hasSize(100)
        .allMatch(entry -> entry.modIndex() <= index);
  }

  /** The other keys are on both sides, and are older than the read. */
  @Test
  void theWorkOfAPastReadHardlyGrowsWithOtherKeysDeletes() throws Rejection {
    log.unchecked().raised(ModelLimits.withHistory(1L << 30));
    IntStream.range(0, 100_000).forEach(i -> log.put((i % 2 == 0 ? "a" : "z") + i, ""));
    IntStream.range(0, 20).forEach(i -> log.put("own/" + i, "old"));
    long index = log.machine.appliedIndex();
    for (int i = 0; i < 100_000; i++) {
      log.apply(new Delete(null, bytes((i % 2 == 0 ? "a" : "z") + i)));
      if (i % 10_000 == 0) {
        log.put("own/" + i / 10_000, "new");
        log.apply(new Delete(null, bytes("own/" + (10 + i / 10_000))));
      }
    }
    RangeQuery own = RangeQuery.all(KeyRange.prefix(bytes("own/")));

    assertThat(log.machine.view(10).get(bytes("own/1").array(), index)).isNotNull();
    assertThat(log.machine.view(200).get(bytes("own/11").array(), index)).isNotNull();
    assertThat(log.machine.view(700).get(bytes("absent").array(), index)).isNull();
    ReadView view = log.machine.view(2_000);
    assertThat(view.range(own, index).entries()).hasSize(20).allMatch(it -> it.modIndex() <= index);
    assertThat(view.range(own, index - 1).entries()).as("a second range").hasSize(19);
  }

  /** More changes than a turn undoes, read by more readers than are remembered. */
  @Test
  void manyReadersOfADistantPastAllComeToAnEnd() throws Rejection {
    log.unchecked().raised(ModelLimits.withHistory(1L << 30));
    for (int i = 0; i < 12_000; i++) {
      log.put("key" + i, "");
    }
    for (long index = 10; index < 30; index++) {
      long distant = index;
      assertThatThrownBy(() -> log.machine.view(4_096).entriesAt(distant))
          .isInstanceOf(ReadView.TooMuchWork.class);
      ReadView captured = log.machine.captureView();
      log.put("later" + index, "");
      assertThat(captured.entriesAt(index).count()).isEqualTo(index - 2);
      assertThat(log.machine.view(0).entriesAt(index).count()).as("cached").isEqualTo(index - 2);
    }
    assertThat(log.machine.keyCount()).isEqualTo(12_020);
  }
}
