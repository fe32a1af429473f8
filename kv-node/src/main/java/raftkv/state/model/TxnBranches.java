package raftkv.state.model;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * The conditions of a transaction and its two lists of operations, of which one is performed.
 *
 * <pre>
 *   4 number of conditions, the conditions   4 number of operations, the operations   the same
 * </pre>
 *
 * @param conditions all of them have to hold for {@code then}
 * @param then performed if the conditions hold
 * @param otherwise performed if they do not
 */
public record TxnBranches(List<Compare> conditions, List<TxnStep> then, List<TxnStep> otherwise) {
  /** The depth of nested transactions. Bounds the recursion over damaged bytes. */
  public static final int MAX_DEPTH = 32;

  /** An upper bound for the result of one operation, without its entries. */
  private static final int BARE_RESULT_BYTES = 32;

  /** Copies the lists. */
  public TxnBranches {
    conditions = List.copyOf(conditions);
    then = List.copyOf(then);
    otherwise = List.copyOf(otherwise);
  }

  static TxnBranches read(ByteReader reader) {
    reader.enter(MAX_DEPTH);
    List<Compare> conditions = new ArrayList<>();
    for (int left = reader.count(); left > 0; left--) {
      conditions.add(Compare.read(reader));
    }
    TxnBranches branches = new TxnBranches(conditions, steps(reader), steps(reader));
    reader.leave();
    return branches;
  }

  private static List<TxnStep> steps(ByteReader reader) {
    List<TxnStep> steps = new ArrayList<>();
    for (int left = reader.count(); left > 0; left--) {
      steps.add(TxnStep.read(reader));
    }
    return steps;
  }

  void writeTo(ByteWriter writer) {
    writer.fourBytes(conditions.size());
    conditions.forEach(condition -> condition.writeTo(writer));
    writer.fourBytes(then.size());
    then.forEach(step -> step.writeTo(writer));
    writer.fourBytes(otherwise.size());
    otherwise.forEach(step -> step.writeTo(writer));
  }

  void addTo(ItemHash fingerprint) {
    fingerprint.number(conditions.size());
    conditions.forEach(condition -> condition.addTo(fingerprint));
    fingerprint.number(then.size());
    then.forEach(step -> step.addTo(fingerprint));
    fingerprint.number(otherwise.size());
    otherwise.forEach(step -> step.addTo(fingerprint));
  }

  /** Performs the chosen branch. All conditions, nested ones too, look at the state before. */
  public TxnResult.Branch applyTo(TxnEntries entries) throws Rejection {
    boolean holds = true;
    for (Compare condition : conditions) {
      holds = holds && entries.holdsBefore(condition);
    }
    List<TxnResult> results = new ArrayList<>();
    for (TxnStep step : holds ? then : otherwise) {
      results.add(step.applyTo(entries));
    }
    return new TxnResult.Branch(holds, results);
  }

  /** An estimate of the answer's size from the present entries; 0 if it is always small. */
  long answerBytes(Entries entries) {
    long ofThen = 0;
    for (TxnStep step : then) {
      ofThen += answerBytes(step, entries);
    }
    long ofOtherwise = 0;
    for (TxnStep step : otherwise) {
      ofOtherwise += answerBytes(step, entries);
    }
    return Math.max(ofThen, ofOtherwise);
  }

  private static long answerBytes(TxnStep step, Entries entries) {
    if (step instanceof TxnStep.Nested nested) {
      return nested.branches().answerBytes(entries);
    }
    KeyRange read = rangeReturned(step);
    if (read == null) {
      return 0;
    }
    if (!read.isOneKey() || (step instanceof TxnStep.Read past && past.atIndex() != 0)) {
      return Txn.MAX_ANSWER_BYTES;
    }
    KvEntry current = entries.get(Bytes.wrap(read.from()));
    return current == null ? 0 : current.sizeBytes();
  }

  private static @Nullable KeyRange rangeReturned(TxnStep step) {
    if (step instanceof TxnStep.Store store && store.withPrevious()) {
      return KeyRange.only(store.key());
    } else if (step instanceof TxnStep.Remove remove && remove.withPrevious()) {
      return remove.range();
    }
    return step instanceof TxnStep.Read read && read.query().content() != RangeQuery.Content.COUNT
        ? read.query().range()
        : null;
  }

  /** Reports every range whose stored values a condition or an operation may read. */
  void rangesRead(ObjLongConsumer<KeyRange> ranges) {
    for (Compare condition : conditions) {
      if (condition.property() == Compare.Property.VALUE) {
        ranges.accept(condition.range(), 0);
      }
    }
    then.forEach(step -> rangesRead(step, ranges));
    otherwise.forEach(step -> rangesRead(step, ranges));
  }

  private static void rangesRead(TxnStep step, ObjLongConsumer<KeyRange> ranges) {
    KeyRange returned = rangeReturned(step);
    if (returned != null) {
      ranges.accept(returned, step instanceof TxnStep.Read read ? read.atIndex() : 0);
    } else if (step instanceof TxnStep.Store store && store.keepsValue()) {
      ranges.accept(KeyRange.only(store.key()), 0);
    } else if (step instanceof TxnStep.Nested nested) {
      nested.branches().rangesRead(ranges);
    }
  }

  /** Adds the reads of both branches that decide something, and optionally those of the result. */
  void addReadsAtApply(boolean withResult, List<TxnStep.Read> reads) {
    for (Compare condition : conditions) {
      if (condition.property() == Compare.Property.VALUE) {
        reads.add(readAll(condition.range(), 0));
      }
    }
    then.forEach(step -> addReadsAtApply(step, withResult, reads));
    otherwise.forEach(step -> addReadsAtApply(step, withResult, reads));
  }

  private static void addReadsAtApply(TxnStep step, boolean withResult, List<TxnStep.Read> reads) {
    KeyRange returned = rangeReturned(step);
    switch (step) {
      case TxnStep.Nested(var branches) -> branches.addReadsAtApply(withResult, reads);
      case TxnStep.Store store when store.keepsValue() ->
          reads.add(readAll(KeyRange.only(store.key()), 0));
      case TxnStep.Read read -> {
        if (returned != null && read.query().order().by() == RangeQuery.By.VALUE) {
          reads.add(readAll(returned, read.atIndex()));
        } else if (withResult && read.query().content() == RangeQuery.Content.ENTRIES) {
          reads.add(read);
        }
      }
      case TxnStep.Store _, TxnStep.Remove _ -> {
        if (withResult && returned != null) {
          reads.add(readAll(returned, 0));
        }
      }
    }
  }

  private static TxnStep.Read readAll(KeyRange range, long atIndex) {
    return new TxnStep.Read(RangeQuery.all(range), atIndex);
  }

  /** The values that either branch stores under the key. */
  List<Bytes> valuesWritten(Bytes key) {
    List<Bytes> values = new ArrayList<>();
    for (TxnStep step : Stream.concat(then.stream(), otherwise.stream()).toList()) {
      if (step instanceof TxnStep.Nested nested) {
        values.addAll(nested.branches().valuesWritten(key));
      } else if (step instanceof TxnStep.Store store && store.key().equals(key)) {
        values.add(store.value().bytes());
      }
    }
    return values;
  }

  /**
   * The smallest range that encloses the keys of all operations and compared ranges. Single keys
   * that are compared count only if there are no operations. Null if no key is named.
   */
  public @Nullable KeyRange span() {
    KeyRange span = span(otherwise, span(then, null));
    boolean onlyCompares = span == null;
    for (Compare condition : conditions) {
      if (onlyCompares || !condition.range().isOneKey()) {
        span = span(span, condition.range());
      }
    }
    return span;
  }

  private static @Nullable KeyRange span(List<TxnStep> steps, @Nullable KeyRange earlier) {
    KeyRange span = earlier;
    for (TxnStep step : steps) {
      KeyRange keys =
          switch (step) {
            case TxnStep.Store store -> KeyRange.only(store.key());
            case TxnStep.Remove(var range, _) -> range;
            case TxnStep.Read(var query, _) -> query.range();
            case TxnStep.Nested(var branches) -> branches.span();
          };
      span = span(span, keys);
    }
    return span;
  }

  private static @Nullable KeyRange span(@Nullable KeyRange one, @Nullable KeyRange other) {
    if (one == null || other == null) {
      return one == null ? other : one;
    }
    return one.span(other);
  }

  /** Whether a condition or a result may need a stored value. */
  public boolean readsValues() {
    List<KeyRange> ranges = new ArrayList<>();
    rangesRead((range, revision) -> ranges.add(range));
    return !ranges.isEmpty();
  }

  /** Whether the result may exceed {@link Txn#MAX_ANSWER_BYTES} even if it has no entries. */
  public boolean hasManyResults() {
    return operationCount() > Txn.MAX_ANSWER_BYTES / BARE_RESULT_BYTES;
  }

  /** The operations of both branches, with nested ones. */
  private int operationCount() {
    return operationCount(then) + operationCount(otherwise);
  }

  private static int operationCount(List<TxnStep> steps) {
    int count = steps.size();
    for (TxnStep step : steps) {
      count += step instanceof TxnStep.Nested nested ? nested.branches().operationCount() : 0;
    }
    return count;
  }

  /** Whether an operation of either branch can change something. */
  public boolean canWrite() {
    return then.stream().anyMatch(TxnBranches::canWrite)
        || otherwise.stream().anyMatch(TxnBranches::canWrite);
  }

  private static boolean canWrite(TxnStep step) {
    return step instanceof TxnStep.Nested nested
        ? nested.branches().canWrite()
        : !(step instanceof TxnStep.Read);
  }

  /** Whether no operation can store anything, so that the state does not grow. */
  boolean onlyRemoves() {
    return then.stream().allMatch(TxnBranches::onlyRemoves)
        && otherwise.stream().allMatch(TxnBranches::onlyRemoves);
  }

  /** The most leases that either branch creates. */
  int newLeases() {
    return Math.max(newLeases(then), newLeases(otherwise));
  }

  private static int newLeases(List<TxnStep> steps) {
    int count = 0;
    for (TxnStep step : steps) {
      if (step instanceof TxnStep.Nested nested) {
        count += nested.branches().newLeases();
      } else if (step instanceof TxnStep.Store put && put.lease() == TxnStep.LeaseChange.OWN) {
        count++;
      }
    }
    return count;
  }

  private static boolean onlyRemoves(TxnStep step) {
    return step instanceof TxnStep.Nested nested
        ? nested.branches().onlyRemoves()
        : !(step instanceof TxnStep.Store);
  }
}
