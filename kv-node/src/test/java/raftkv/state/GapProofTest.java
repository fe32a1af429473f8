package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.state.TestLog.bytes;

import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.ports.PeerMessage;
import raftkv.raft.Bytes;
import raftkv.state.image.KvCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.ByteWriter;
import raftkv.state.model.Compact;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;
import raftkv.state.model.TrimHistory;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.store.DroppedDeletes;
import raftkv.state.store.History;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Quota;
import raftkv.state.watch.Selection;
import raftkv.state.watch.Watch;
import raftkv.state.watch.Watches;

/** A watch from before the history goes on exactly if it can report everything that it missed. */
final class GapProofTest {
  private static final String COMPACTED = "compacted";

  private final TestLog log =
      TestLog.with(KvLimits.DEFAULTS)
          .unchecked()
          .raised(new ModelLimits(1L << 30, 100, 100, 1 << 20, 1 << 20));
  private final Watches watches = new Watches(log.machine);

  /** All changes since the beginning, whatever the history still has. */
  private final List<History.Change> all = new ArrayList<>();

  private final class Client {
    final Selection selection;
    final long from;
    final Watch watch;
    final List<History.Change> got = new ArrayList<>();
    boolean due;
    boolean compacted;
    boolean sawRebuilt;

    Client(Selection selection, long from) {
      this.selection = selection;
      this.from = from;
      this.watch = watches.open(selection, from, true, () -> due = true);
    }

    void read() {
      if (due && watch.isCompacted()) {
        compacted = true;
        watch.close();
      } else if (due && watch.hasUnread()) {
        Batch batch = watch.peek(1 << 20, new Quota(100));
        sawRebuilt |= batch.resumeAt() == Batch.REBUILT;
        got.addAll(batch.changes());
        watch.advance(batch);
      }
      due = watch.hasUnread();
    }

    List<String> finish() {
      do {
        watches.match(1_000);
        read();
      } while (watches.isBehind() || due);
      assertThat(watch.isSynced()).isEqualTo(!compacted);
      watch.close();
      return compacted ? List.of(COMPACTED) : got.stream().map(GapProofTest::words).toList();
    }

    List<History.Change> expected() {
      return all.stream()
          .filter(change -> change.index() >= from && selection.range().contains(change.key()))
          .filter(change -> change.after() == null ? selection.deletes() : selection.puts())
          .toList();
    }

    List<String> inDetail(List<History.Change> changes) {
      return changes.stream()
          .sorted(
              Comparator.comparingLong(History.Change::index).thenComparing(GapProofTest::words))
          .map(change ->
              "%d %s %s %s"
                  .formatted(
                      change.index(),
                      words(change),
                      change.after(),
                      selection.withPrevious() ? change.before() : ""))
          .toList();
    }
  }

  /** The table is exact here, so each watch whose range was quiet in the gap has to go on. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aWatchReportsEverythingOrEnds(long seed) {
    Random random = new Random(seed);
    List<Client> clients = new ArrayList<>();
    for (int step = 0; step < 1_500; step++) {
      changeSomething(random);
      if (random.nextInt(3) == 0) {
        long from = Math.max(3, log.nextIndex() - random.nextInt(60));
        clients.add(new Client(randomSelection(random), from));
      }
      watches.match(1 << random.nextInt(12));
      clients.stream().filter(client -> random.nextInt(4) > 0).forEach(Client::read);
    }

    for (Client client : clients) {
      client.finish();
      List<History.Change> expected = client.expected();
      assertThat(client.inDetail(client.got))
          .isEqualTo(
              client.inDetail(
                  client.compacted ? expected.subList(0, client.got.size()) : expected));
      if (client.compacted && client.selection.deletes()) {
        assertThat(expected.get(client.got.size()).index()).isLessThan(history().start);
      }
    }
    assertThat(clients).anyMatch(client -> client.compacted).anyMatch(client -> client.sawRebuilt);
  }

  private void changeSomething(Random random) {
    String key = randomKey(random);
    switch (random.nextInt(20)) {
      case 0, 1, 2 -> apply(new TrimHistory(log.nextIndex() - random.nextInt(20)));
      case 3 -> reload(true);
      case 4 -> delete(key.substring(0, 1));
      case 5, 6, 7, 8 -> delete(key);
      case 9 -> putAll(List.of(key + "b", key + "a"));
      default -> put(key);
    }
  }

  private static String randomKey(Random random) {
    return (char) ('a' + random.nextInt(20)) + "" + random.nextInt(3);
  }

  private static Selection randomSelection(Random random) {
    String key = randomKey(random);
    KeyRange range =
        random.nextBoolean()
            ? KeyRange.only(bytes(key))
            : KeyRange.prefix(bytes(key.substring(0, 1)));
    int filter = random.nextInt(8);
    return new Selection(range, filter != 0, filter != 1, random.nextInt(4) == 0, false);
  }

  @Test
  void aKeyThatCameAndWentInTheGapEndsOnlyTheWatchesOfItsRange() {
    put("quiet/a");
    long from = startGap();
    put("busy/a");
    delete("busy/a");
    dropHistory();
    put("quiet/a");

    assertThat(prefix("quiet/", from)).containsExactly("put quiet/a");
    assertThat(prefix("absent/", from)).isEmpty();
    assertThat(prefix("busy/", from)).containsExactly(COMPACTED);
    assertThat(key("busy/a", from)).containsExactly(COMPACTED);
  }

  @Test
  void aPutInTheGapIsNotHiddenByALaterChange() {
    long from = startGap();
    putAll(List.of("overwritten", "deleted"));
    dropHistory();
    put("overwritten");
    delete("deleted");

    assertThat(prefix("o", from)).containsExactly(COMPACTED);
    assertThat(prefix("d", from)).containsExactly(COMPACTED);
  }

  @Test
  void theRevisionAtWhichAWatchResumesIsRebuiltUpToItsLimit() {
    put("gone");
    long deleted = log.nextIndex();
    delete("gone");
    long from = log.nextIndex();
    putAll(IntStream.range(0, 33).mapToObj(i -> (i == 0 ? "ka" : "kb") + i).toList());
    dropHistory();

    assertThat(key("gone", deleted)).containsExactly("delete gone");
    assertThat(prefix("kb", from)).hasSize(32);
    assertThat(prefix("k", from)).containsExactly(COMPACTED);
  }

  @Test
  void aClientsCompactionEndsAllEarlierWatches() {
    put("quiet");
    long from = startGap();
    long compacted = startGap();
    dropHistory();
    apply(new Compact(null, compacted));

    assertThat(key("quiet", from)).containsExactly(COMPACTED);
    assertThat(key("quiet", compacted)).isEmpty();
  }

  @Test
  void withoutTheTableOnlyAnExistingKeyIsProvable() {
    putAll(List.of("quiet", "reborn"));
    long from = startGap();
    delete("reborn");
    dropHistory();
    put("reborn");
    reload(false);

    assertThat(key("quiet", from)).isEmpty();
    assertThat(key("reborn", from)).containsExactly(COMPACTED);
    assertThat(key("absent", from)).containsExactly(COMPACTED);
    assertThat(prefix("quiet", from)).containsExactly(COMPACTED);
  }

  /** The client may have seen versions that the backup lacks. */
  @Test
  void aWatchDoesNotCrossARestore() {
    put("quiet");
    long from = startGap();
    KvCapture backup = (KvCapture) log.machine.captureState();
    log.machine.restore(new NewBeginning(backup, entry -> true).at(1_000, backup.membership()));

    assertThat(key("quiet", from)).containsExactly(COMPACTED);
    reload(false);
    assertThat(key("quiet", from)).containsExactly(COMPACTED);
  }

  @Test
  void quietPrefixesStayProvableBetweenCrowdedOnesInABoundedTable() {
    long from = startGap();
    Random random = new Random(1);
    List<String> gone = new ArrayList<>(List.of("app/rare/1", "app/rare/3"));
    for (int i = 0; i < 5 * DroppedDeletes.MAX_RANGES; i++) {
      String folder = i % 2 == 0 ? "app/jobs/" : "app/sessions/";
      gone.add(folder + Long.toHexString(random.nextLong()) + "-".repeat(i % 200));
    }
    putAll(gone);
    delete("app/");
    dropHistory();

    assertThat(table().length()).isLessThan(PeerMessage.DroppedDeletes.MAX_BYTES);
    assertThat(history().droppedDeletes.since(from, KeyRange.ALL))
        .hasSizeLessThanOrEqualTo(DroppedDeletes.MAX_RANGES);
    assertThat(prefix("app/quiet/", from)).isEmpty();
    assertThat(key("app/rare/2", from)).isEmpty();
    assertThat(gone).allMatch(key -> key(key, from).equals(List.of(COMPACTED)));
  }

  @Test
  void aLargeDeleteUnderTwoPrefixesLeavesThoseBetweenThemProvable() {
    for (String folder : List.of("agents/", "workers/")) {
      putAll(IntStream.range(0, 10_001).mapToObj(i -> folder + i).toList());
    }
    long from = startGap();
    delete("");
    dropHistory();

    assertThat(prefix("config/", from)).isEmpty();
    assertThat(key("agents/9999", from)).containsExactly(COMPACTED);
    assertThat(key("workers/0", from)).containsExactly(COMPACTED);
  }

  @Test
  void aLaterDeleteInsideAMergedRangeDoesNotRenewIt() {
    long before = startGap();
    dropHistory();
    mergeRange("agents/", "workers/", before);
    put("locks/a");
    long from = startGap();
    delete("locks/a");
    dropHistory();

    assertThat(prefix("config/", from)).isEmpty();
    assertThat(prefix("queue/", from)).isEmpty();
    assertThat(prefix("locks/", from)).containsExactly(COMPACTED);
    assertThat(prefix("config/", before)).containsExactly(COMPACTED);
    assertThat(prefix("queue/", before)).containsExactly(COMPACTED);
  }

  @Test
  void whatIsLeftOfARangeIsNeverTakenForAnExactDelete() {
    long before = startGap();
    dropHistory();
    mergeRange("a", "b", before);
    put("a\0");
    delete("a\0");
    dropHistory();

    assertThat(key("a", before)).containsExactly(COMPACTED);
  }

  /** Adds a range to the table, as a peer that has merged its deletes would. */
  private void mergeRange(String from, String end, long index) {
    Bytes table =
        ByteWriter.encode(writer -> {
          writer.oneByte(1).eightBytes(0).eightBytes(0).eightBytes(history().start).fourBytes(1);
          KeyRange.between(bytes(from), bytes(end)).writeTo(writer);
          writer.eightBytes(index);
        });
    assertThat(history().droppedDeletes.merge(table)).isTrue();
  }

  /** Allocation stands for the work of the turn, which must not outlast an election timeout. */
  @Test
  @Tag("long")
  void aLargeDeleteIsRecordedInSpansThatHideNoKey() {
    List<String> gone = IntStream.range(0, 1 << 17).mapToObj(i -> "k" + i).toList();
    putAll(gone);
    long from = startGap();
    delete("k");
    TrimHistory trim = new TrimHistory(startGap());
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();

    long before = threads.getCurrentThreadAllocatedBytes();
    log.apply(trim);

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(300L * gone.size());
    DroppedDeletes table = history().droppedDeletes;
    assertThat(gone).noneMatch(key -> table.since(from, KeyRange.only(bytes(key))).isEmpty());
    assertThat(prefix("j", from)).isEmpty();
    assertThat(prefix("l", from)).isEmpty();
  }

  @Test
  @Tag("long")
  void aNodeTrimsInStepsAndALargerTrimRestartsTheTable() {
    long from = startGap();
    int rounds = DroppedDeletes.MAX_DELETES_AT_ONCE / DroppedDeletes.DELETES_PER_TRIM;
    for (int round = 0; round <= rounds; round++) {
      putAll(IntStream.range(0, DroppedDeletes.DELETES_PER_TRIM).mapToObj(i -> "k" + i).toList());
      delete("k");
    }
    put("other");
    long step = log.machine.limitBook().oneTrimTowards(history().newest());
    apply(new TrimHistory(step));

    assertThat(history().end - history().first)
        .isEqualTo(2L * DroppedDeletes.MAX_DELETES_AT_ONCE + 1);
    assertThat(prefix("quiet/", from)).isEmpty();
    dropHistory();
    assertThat(prefix("quiet/", from)).containsExactly(COMPACTED);
    from = startGap();
    dropHistory();
    assertThat(prefix("quiet/", from)).isEmpty();
  }

  @Test
  void aTableThatIsStaleOrMalformedProvesNothing() {
    long from = startGap();
    dropHistory();
    Bytes stale = table();
    put("k");
    delete("k");
    dropHistory();
    Bytes whole = table();
    reload(false);

    assertThat(history().droppedDeletes.merge(stale)).isFalse();
    Bytes cut = Bytes.wrap(whole.array(), 0, whole.length() - 1);
    assertThatThrownBy(() -> history().droppedDeletes.merge(cut))
        .isInstanceOf(MalformedInput.class);
    assertThat(prefix("k", from)).containsExactly(COMPACTED);
  }

  private List<String> key(String key, long from) {
    return new Client(Selection.of(KeyRange.only(bytes(key))), from).finish();
  }

  private List<String> prefix(String prefix, long from) {
    return new Client(Selection.of(KeyRange.prefix(bytes(prefix))), from).finish();
  }

  private static String words(History.Change change) {
    return (change.after() == null ? "delete " : "put ")
        + new String(change.key(), StandardCharsets.UTF_8);
  }

  /** Returns the index of a change that concerns no watch. */
  private long startGap() {
    put("zzz");
    return log.machine.appliedIndex();
  }

  private void dropHistory() {
    apply(new TrimHistory(startGap()));
  }

  private void reload(boolean withTable) {
    Bytes table = table();
    var reader = log.machine.reader();
    reader.take(log.snapshot());
    log.machine.restore(reader.finish());
    if (withTable && table != null) {
      history().droppedDeletes.merge(table);
    }
  }

  private Bytes table() {
    return history().droppedDeletes.encode();
  }

  private History.View history() {
    return log.machine.history();
  }

  private void put(String key) {
    apply(new Put(null, bytes(key), KvValue.text("at " + log.nextIndex())));
  }

  private void putAll(List<String> keys) {
    for (int first = 0; first < keys.size(); first += 128) {
      transact(
          keys.subList(first, Math.min(keys.size(), first + 128)).stream()
              .<TxnStep>map(key ->
                  new TxnStep.Store(
                      bytes(key), KvValue.text(""), false, TxnStep.LeaseChange.NONE, 0, false))
              .toList());
    }
  }

  private void delete(String prefix) {
    transact(List.of(new TxnStep.Remove(KeyRange.prefix(bytes(prefix)), false)));
  }

  private void transact(List<TxnStep> steps) {
    apply(new Txn(null, new TxnBranches(List.of(), steps, List.of())));
  }

  private void apply(KvCommand command) {
    log.apply(command);
    History.View history = history();
    for (long i = history.numberOf(log.machine.appliedIndex()); i < history.end; i++) {
      all.add(history.at(i));
    }
  }
}
