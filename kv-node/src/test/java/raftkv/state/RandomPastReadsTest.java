package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.state.TestLog.bytes;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.raft.Bytes;
import raftkv.state.model.Compact;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;
import raftkv.state.model.Rejection;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;
import raftkv.state.store.HashSum;
import raftkv.state.store.History;
import raftkv.state.store.KvView;

/** Reads of the past in a long history, against a model that keeps a map for every index. */
final class RandomPastReadsTest {
  private static final int KEYS = 600;

  /** A write counts each change since a read's index as a touched key. */
  private static final int MAX_CHANGES_IN_A_WRITE = 4_000;

  private final TestLog log =
      TestLog.with(KvLimits.DEFAULTS).unchecked().raised(ModelLimits.withHistory(1 << 30));
  private final TreeMap<Long, TreeMap<byte[], KvEntry>> model = new TreeMap<>();
  private final Random random = new Random();

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4})
  void everyKindOfReadAgreesWithTheModel(long seed) throws Rejection {
    random.setSeed(Long.getLong("random.seed", 0) + seed);
    model.put(log.machine.appliedIndex(), new TreeMap<>(Arrays::compareUnsigned));
    for (int step = 1; step <= 1_200; step++) {
      write();
      if (seed % 2 == 0 && step % 5 == 0) {
        churn(random.nextBoolean() ? "a" : "z");
      }
      if (step % 500 == 0) {
        compact(model.lastKey() - random.nextInt(400));
      }
      long age = random.nextInt(random.nextInt(4) == 0 ? 10 : model.size());
      long index = Math.max(model.firstKey(), model.lastKey() - age);
      check(index, List.of(query(), query()), step % 100 == 0 ? log.reloaded() : log.machine);
    }
  }

  /** The keys of the other changes are moved into the range, so a look at them would undo them. */
  @Test
  void aNarrowReadDoesNotLookAtTheChangesOfOtherKeys() {
    log.put("range", "old");
    long index = log.machine.appliedIndex();
    log.put("range", "new");
    KvView now = KvView.of(log.machine.now().range(RangeQuery.all(KeyRange.ALL)).entries());
    History history = History.beginningAt(index, Long.MAX_VALUE, new HashSum());
    history.add(log.machine.history().at(1));
    for (int i = 0; i < 1_000; i++) {
      byte[] key = key(i).array();
      KvEntry old = written(key, KvValue.text(""), index, null);
      long later = index + 2 + i;
      history.add(new History.Change(later, old, written(key, KvValue.text(""), later, old)));
      old.keyArray()[0] = 'r';
    }

    KeyRange range = KeyRange.prefix(bytes("r"));
    KvView past = now.rolledBack(history.current(), index, range, _ -> {});

    assertThat(past.range(RangeQuery.all(range)).entries())
        .extracting(entry -> entry.value().text())
        .containsExactly("old");
  }

  /** Creates and deletes keys on one side of the others, so that the history has many runs. */
  private void churn(String prefix) {
    long index = log.nextIndex();
    TreeMap<byte[], KvEntry> before = model.lastEntry().getValue();
    TreeMap<byte[], KvEntry> state = new TreeMap<>(before);
    List<TxnStep> steps = new ArrayList<>();
    for (int i = random.nextInt(128); i >= 0; i--) {
      KvEntry entry = written(bytes(prefix + i).array(), KvValue.text(""), index, null);
      steps.add(TxnStep.Store.of(bytes(prefix + i), entry.value()));
      state.put(entry.keyArray(), entry);
    }
    log.apply(new Txn(null, branches(steps)));
    model.put(index, state);
    model.put(log.nextIndex(), before);
    log.apply(
        new Txn(
            null, branches(List.of(new TxnStep.Remove(KeyRange.prefix(bytes(prefix)), false)))));
  }

  /** One transaction of puts and deletes, which begins with a put and changes no key twice. */
  private void write() {
    long index = log.nextIndex();
    TreeMap<byte[], KvEntry> state = new TreeMap<>(model.lastEntry().getValue());
    List<TxnStep> steps = new ArrayList<>();
    // The first keys are hot: they are deleted and created again many times.
    int number = random.nextInt(random.nextBoolean() ? 10 : KEYS);
    for (int i = random.nextInt(6); i >= 0; i--) {
      int width = 1;
      if (steps.isEmpty() || random.nextInt(3) > 0) {
        KvValue value = KvValue.text("at " + index);
        steps.add(TxnStep.Store.of(key(number), value));
        state.compute(key(number).array(), (key, old) -> written(key, value, index, old));
      } else {
        width += random.nextInt(10) == 0 ? random.nextInt(30) : 0;
        steps.add(new TxnStep.Remove(keys(number, width), false));
        state.subMap(key(number).array(), key(number + width).array()).clear();
      }
      number += width + random.nextInt(3);
    }
    assertThat(log.apply(new Txn(null, branches(steps)))).isInstanceOf(Txn.Done.class);
    model.put(index, state);
  }

  private static KvEntry written(byte[] key, KvValue value, long index, @Nullable KvEntry old) {
    KvEntry.Versions versions =
        old == null
            ? new KvEntry.Versions(index, index, 1)
            : new KvEntry.Versions(old.createIndex(), index, old.version() + 1);
    return KvEntry.of(Bytes.wrap(key), value, versions);
  }

  private void compact(long index) {
    assertThat(log.apply(new Compact(null, index))).isInstanceOf(Compact.Done.class);
    model.put(index, model.floorEntry(index).getValue());
    model.headMap(index).clear();
    assertThatThrownBy(() -> log.machine.captureView().range(query(), index - 1))
        .isInstanceOf(Rejection.class);
  }

  private RangeQuery query() {
    int number = random.nextInt(random.nextBoolean() ? 10 : KEYS);
    KeyRange range =
        switch (random.nextInt(6)) {
          case 0 -> KeyRange.only(key(number));
          case 1 -> KeyRange.between(key(number), null);
          default -> keys(number, random.nextInt(1 << random.nextInt(8)));
        };
    return new RangeQuery(
        range,
        random.nextBoolean() ? 0 : random.nextInt(20),
        new RangeQuery.Order(RangeQuery.By.KEY, random.nextBoolean()),
        RangeQuery.Filter.NONE,
        random.nextInt(4) == 0 ? RangeQuery.Content.COUNT : RangeQuery.Content.ENTRIES);
  }

  /** Reads on the loop, from a capture, in a read-only transaction, or in one that is applied. */
  private void check(long index, List<RangeQuery> queries, KvStateMachine machine)
      throws Rejection {
    TxnBranches reads =
        branches(queries.stream().<TxnStep>map(query -> new TxnStep.Read(query, index)).toList());
    int way = random.nextInt(4);
    History.View history = log.machine.history();
    if (way == 1 && history.end - history.numberOf(index) > MAX_CHANGES_IN_A_WRITE) {
      way = 0;
    }
    TxnResult.Branch together =
        switch (way) {
          case 0 -> machine.captureView().transaction(reads);
          case 1 -> ((Txn.Done) log.apply(new Txn(null, reads))).result();
          default -> null;
        };
    for (int i = 0; i < queries.size(); i++) {
      RangeQuery query = queries.get(i);
      ReadView view = way == 2 ? machine.view(Long.MAX_VALUE) : machine.captureView();
      RangeResult found =
          together == null
              ? view.range(query, index)
              : ((TxnResult.Found) together.results().get(i)).range();
      assertThat(found)
          .as("way %d, index %d, %s", way, index, query)
          .isEqualTo(Reference.range(model.floorEntry(index).getValue(), query));
    }
  }

  private static TxnBranches branches(List<TxnStep> steps) {
    return new TxnBranches(List.of(), steps, List.of());
  }

  private static KeyRange keys(int from, int count) {
    return KeyRange.between(key(from), key(from + count));
  }

  private static Bytes key(int number) {
    return bytes("k" + (1_000 + number));
  }
}
