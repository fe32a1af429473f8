package raftkv.state;

import static raftkv.state.TestLog.bytes;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.Compact;
import raftkv.state.model.Compare;
import raftkv.state.model.EndLeases;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.LeaseTick;
import raftkv.state.model.LeaseTimes;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Random commands of level 2. Keys and leases are few, so that they meet. */
final class RandomTransactions {
  private final Random random;

  RandomTransactions(Random random) {
    this.random = random;
  }

  KvCommand command(@Nullable RequestIdentity request, TestLog log) {
    long lease = 1L + random.nextInt(6);
    long index = Math.max(1, log.nextIndex() - random.nextInt(40));
    return switch (random.nextInt(12)) {
      case 0, 1 -> new GrantLease(request, lease, 1_000);
      case 2 -> new RevokeLease(request, lease);
      case 3 -> new EndLeases(List.of(new EndLeases.Ended(lease, grantIndex(lease, log))));
      case 4 -> times(lease, log);
      case 5 -> new Compact(request, index);
      default -> new Txn(request, branches(3));
    };
  }

  private KvCommand times(long lease, TestLog log) {
    LeaseTimes times =
        new LeaseTimes(List.of(new LeaseTimes.Left(lease, grantIndex(lease, log), 500)));
    return log.machine.level() >= 3 ? new LeaseTick(70, times) : times;
  }

  /** Sometimes the index of an earlier grant. */
  private long grantIndex(long lease, TestLog log) {
    var found = log.machine.leases().get(lease);
    return found == null || random.nextInt(4) == 0 ? 1 : found.grantIndex();
  }

  TxnBranches branches(int depth) {
    List<Compare> conditions = new ArrayList<>();
    for (int i = random.nextInt(3); i > 0; i--) {
      conditions.add(condition());
    }
    return new TxnBranches(conditions, steps(depth), steps(depth));
  }

  private List<TxnStep> steps(int depth) {
    List<TxnStep> steps = new ArrayList<>();
    for (int i = random.nextInt(4); i > 0; i--) {
      steps.add(step(depth));
    }
    return steps;
  }

  private TxnStep step(int depth) {
    return switch (random.nextInt(depth > 0 ? 8 : 7)) {
      case 0 -> new TxnStep.Remove(range(), random.nextBoolean());
      case 1 -> new TxnStep.Read(query(), 0);
      case 7 -> new TxnStep.Nested(branches(depth - 1));
      default -> store();
    };
  }

  private TxnStep store() {
    KvValue value = KvValue.text("value".repeat(random.nextInt(8)));
    boolean keepsValue = random.nextInt(5) == 0;
    TxnStep.LeaseChange lease =
        TxnStep.LeaseChange.values()[random.nextInt(TxnStep.LeaseChange.values().length)];
    long number =
        switch (lease) {
          case NONE, KEEP -> 0;
          case ATTACH -> 1 + random.nextInt(6);
          case OWN -> 700;
        };
    return new TxnStep.Store(key(), value, keepsValue, lease, number, random.nextBoolean());
  }

  private Compare condition() {
    Compare.Relation relation = Compare.Relation.values()[random.nextInt(4)];
    KeyRange range = random.nextInt(3) == 0 ? range() : KeyRange.only(key());
    return switch (random.nextInt(4)) {
      case 0 -> Compare.value(range, relation, bytes("value".repeat(random.nextInt(4))));
      case 1 -> Compare.number(range, Compare.Property.LEASE, relation, random.nextInt(6));
      default -> Compare.number(range, Compare.Property.VERSION, relation, random.nextInt(3));
    };
  }

  RangeQuery query() {
    RangeQuery.Order order =
        new RangeQuery.Order(RangeQuery.By.values()[random.nextInt(5)], random.nextBoolean());
    RangeQuery.Content content = RangeQuery.Content.values()[random.nextInt(3)];
    RangeQuery.Filter filter =
        random.nextInt(4) > 0
            ? RangeQuery.Filter.NONE
            : new RangeQuery.Filter(random.nextInt(300), 0, 0, random.nextInt(900));
    return new RangeQuery(range(), random.nextInt(6), order, filter, content);
  }

  KeyRange range() {
    return switch (random.nextInt(4)) {
      case 0 -> KeyRange.only(key());
      case 1 -> KeyRange.prefix(bytes("key" + random.nextInt(5)));
      case 2 -> KeyRange.between(key(), random.nextInt(5) == 0 ? null : key());
      default -> KeyRange.prefix(bytes(random.nextBoolean() ? "key" : ""));
    };
  }

  private Bytes key() {
    return bytes("key" + random.nextInt(40));
  }
}
