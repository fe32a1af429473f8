package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.state.TestLog.bytes;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.ports.StateReader;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.store.History;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Quota;
import raftkv.state.watch.Selection;
import raftkv.state.watch.Watch;
import raftkv.state.watch.Watches;

/** Watches: each change of the range once and in order, or the end of the watch. */
final class WatchesTest {
  private static final int STEPS = 10_000;
  private static final int BATCH_BYTES = 300;

  private final TestLog log =
      TestLog.with(KvLimits.DEFAULTS).unchecked().raised(ModelLimits.withHistory(30_000));
  private final Watches watches = new Watches(log.machine);
  private final List<Client> clients = new ArrayList<>();

  /** All changes since the beginning, whatever the history still has. */
  private final List<History.Change> all = new ArrayList<>();

  /** Reads only after it was notified, and checks what it gets. */
  private final class Client {
    final Selection selection;
    final long from;
    final Watch watch;
    final List<History.Change> got = new ArrayList<>();
    long through;
    boolean due;
    boolean ready = true;
    boolean compacted;

    Client(String prefix) {
      this(Selection.of(KeyRange.prefix(bytes(prefix))), log.nextIndex());
    }

    Client(Selection selection, long from) {
      this.selection = selection;
      this.from = from;
      this.watch = watches.open(selection, from, () -> due = true);
      clients.add(this);
    }

    void read(int steps) {
      if (!due) {
        return;
      }
      if (watch.isCompacted()) {
        compacted = true;
        watch.close();
      } else if (watch.hasUnread()) {
        Batch batch = watch.peek(BATCH_BYTES, new Quota(steps));
        assertThat(batch.changes())
            .allMatch(c -> c.index() > through && c.index() <= batch.through());
        assertThat(!batch.more() || selection.fragments()).isTrue();
        through = batch.more() ? through : batch.through();
        got.addAll(batch.changes());
        watch.advance(batch);
      }
      due = watch.hasUnread();
    }

    /** Everything of the range from the start on; a prefix of it if the watch has ended. */
    void check() {
      List<History.Change> expected =
          all.stream()
              .filter(change -> change.index() >= from && selection.range().contains(change.key()))
              .filter(change -> change.after() == null ? selection.deletes() : selection.puts())
              .toList();
      assertThat(got).isEqualTo(compacted ? expected.subList(0, got.size()) : expected);
    }
  }

  /**
   * Watches begin in the past, now and in the future, on keys and ranges. Their owners pause, turns
   * end anywhere, and snapshots replace the state. The history is so short that some are too slow.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void everyChangeIsReportedOnceAndInOrder(long seed) {
    Random random = new Random(seed);
    RandomCommands commands = new RandomCommands(random);
    for (int step = 0; step < 3_000; step++) {
      apply(commands.next(log));
      if (random.nextInt(20) == 0) {
        openRandomWatch(random);
      }
      if (!clients.isEmpty()) {
        clients.get(random.nextInt(clients.size())).ready = random.nextInt(3) > 0;
      }
      if (random.nextInt(300) == 0) {
        installSnapshot();
      }
      int steps = 1 << random.nextInt(11);
      watches.match(steps);
      clients.stream().filter(client -> client.ready).forEach(client -> client.read(steps));
    }
    catchUp();

    assertThat(clients).anyMatch(client -> client.compacted);
    assertThat(clients).anyMatch(client -> !client.compacted && !client.got.isEmpty());
    clients.forEach(client -> client.watch.close());
    assertThat(watches.count()).isZero();
  }

  private void openRandomWatch(Random random) {
    KeyRange range = new RandomTransactions(random).range();
    long from = log.machine.appliedIndex() - 50 + random.nextInt(70);
    int filter = random.nextInt(6);
    if (from >= log.machine.history().oldest) {
      new Client(new Selection(range, filter != 0, filter != 1, false, random.nextBoolean()), from);
    }
  }

  /** A range that begins or ends inside another must not lose its keys when the other one goes. */
  @Test
  void closingAWatchLeavesTheOthers() {
    long next = log.nextIndex();
    Client inner = new Client(Selection.of(KeyRange.between(bytes("b"), bytes("d"))), next);
    Client outer = new Client(Selection.of(KeyRange.between(bytes("a"), bytes("c"))), next);
    outer.watch.close();
    clients.remove(outer);

    put("b", 0);
    put("c", 0);
    catchUp();

    assertThat(inner.got).hasSize(2);
    assertThat(outer.due).isFalse();
  }

  @Test
  void aWatchOfTheFutureHasReportedNothingYet() {
    Client later = new Client(Selection.of(KeyRange.only(bytes("a"))), log.nextIndex() + 1);
    Client present = new Client("a");
    catchUp();

    assertThat(later.watch.isSynced()).isFalse();
    assertThat(present.watch.isSynced()).isTrue();
  }

  /** So a busy node can say how far a watch is at any moment. */
  @Test
  void reportedIndexIsKnownWhileTheStateMovesOn() {
    long now = log.machine.appliedIndex();
    Client client = new Client("a");
    put("b", 0);

    assertThat(client.watch.isSynced()).isTrue();
    assertThat(watches.matchedThrough()).isEqualTo(now);
    catchUp();
    assertThat(watches.matchedThrough()).isEqualTo(now + 1);
  }

  @Test
  void deletesLargerThanTheHistoryCancelNoWatch() {
    IntStream.range(0, 80).forEach(i -> put((i % 2 == 0 ? "a" : "b") + i, 1_000));
    List.of("", "a", "other", "quiet").forEach(Client::new);

    put("other", 1);
    delete("a");
    delete("b");
    put("other", 1);
    catchUp();

    assertThat(log.machine.history().oldest).isEqualTo(log.machine.appliedIndex());
    assertThat(clients).noneMatch(client -> client.compacted);
    watches.match(STEPS);
    put("other", 1);
    assertThat(log.machine.history().firstHeld).isEqualTo(log.machine.history().first);
  }

  @Test
  void fragmentsContinueAfterASnapshotIsInstalled() {
    IntStream.range(0, 10).forEach(i -> put("a" + i, 0));
    KeyRange range = KeyRange.prefix(bytes("a"));
    Client client = new Client(new Selection(range, true, true, false, true), log.nextIndex());
    delete("a");
    watches.match(STEPS);
    client.read(STEPS);
    assertThat(client.got).hasSize(2);

    installSnapshot();
    catchUp();

    assertThat(client.got).hasSize(10);
  }

  @Test
  void aLargeRevisionIsMatchedOverSeveralTurnsAndReportedWhole() {
    IntStream.range(0, 100).forEach(i -> put("a" + i, 0));
    Client client = new Client("a");
    delete("a");

    watches.match(20);

    assertThat(watches.isBehind()).isTrue();
    assertThat(client.watch.hasUnread()).isFalse();
    catchUp();
    assertThat(client.got).hasSize(100);
  }

  /** Sorted insertion would turn an unbalanced tree into a list. */
  @Test
  void nestedWatchesCostALogarithmicNumberOfSteps() {
    IntStream.rangeClosed(1, 4_000).forEach(length -> new Client("a".repeat(length)));
    List<Client> closed = clients.subList(1_000, 3_000);
    closed.forEach(client -> client.watch.close());
    closed.clear();
    IntStream.range(0, 10).forEach(i -> put("aab", 0));

    watches.match(10 * 30);

    assertThat(watches.isBehind()).isFalse();
    assertThat(clients).filteredOn(client -> client.due).hasSize(2);
  }

  @Test
  void stalledWatchesStopCostingWork() {
    IntStream.range(0, 500).forEach(i -> new Client(""));
    IntStream.range(0, 50).forEach(i -> put("a", 0));
    watches.match(Long.MAX_VALUE);
    IntStream.range(0, 50).forEach(i -> put("a", 0));

    watches.match(100);

    assertThat(watches.isBehind()).isFalse();
    catchUp();
    assertThat(clients).allMatch(client -> client.got.size() == 100);
  }

  /** Lets all clients read to the end, and checks them. */
  private void catchUp() {
    int turns = 0;
    do {
      assertThat(turns++).isLessThan(1_000);
      watches.match(STEPS);
      clients.forEach(client -> client.read(STEPS));
    } while (watches.isBehind() || clients.stream().anyMatch(client -> client.due));
    clients.forEach(Client::check);
  }

  private void installSnapshot() {
    StateReader reader = log.machine.reader();
    reader.take(log.snapshot());
    log.machine.restore(reader.finish());
  }

  private void put(String key, int valueBytes) {
    apply(new Put(null, bytes(key), KvValue.text("x".repeat(valueBytes))));
  }

  private void delete(String prefix) {
    TxnStep remove = new TxnStep.Remove(KeyRange.prefix(bytes(prefix)), false);
    apply(new Txn(null, new TxnBranches(List.of(), List.of(remove), List.of())));
  }

  private void apply(KvCommand command) {
    log.apply(command);
    History.View history = log.machine.history();
    for (long i = history.numberOf(log.machine.appliedIndex()); i < history.end; i++) {
      all.add(history.at(i));
    }
  }
}
