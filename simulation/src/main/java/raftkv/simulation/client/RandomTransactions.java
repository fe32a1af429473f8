package raftkv.simulation.client;

import java.util.ArrayList;
import java.util.List;
import raftkv.raft.Bytes;
import raftkv.state.model.Compare;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvValue;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Draws transactions over ten keys and a few leases, so that they meet. */
final class RandomTransactions {
  static final String PREFIX = "x/";

  /** The ids of the leases, which nobody renews. */
  static final int FIRST_LEASE = 101;

  static final int LEASES = 4;

  private static final int KEYS = 10;
  private static final int MAX_DEPTH = 2;

  private final SimClient client;

  RandomTransactions(SimClient client) {
    this.client = client;
  }

  TxnBranches branches() {
    return branches(0, true);
  }

  /** A transaction that only reads. */
  TxnBranches reads() {
    return branches(0, false);
  }

  private TxnBranches branches(int depth, boolean writes) {
    List<Compare> conditions = new ArrayList<>();
    for (int i = draw(0, 2); i > 0; i--) {
      conditions.add(condition());
    }
    return new TxnBranches(conditions, steps(depth, writes), steps(depth, writes));
  }

  private List<TxnStep> steps(int depth, boolean writes) {
    List<TxnStep> steps = new ArrayList<>();
    for (int i = draw(0, 3); i > 0; i--) {
      steps.add(step(depth, writes));
    }
    return steps;
  }

  private TxnStep step(int depth, boolean writes) {
    int draw = draw(1, 100);
    if (draw <= 25 && depth < MAX_DEPTH) {
      return new TxnStep.Nested(branches(depth + 1, writes));
    } else if (draw <= 40 || !writes) {
      return new TxnStep.Read(query(), 0);
    } else if (draw <= 50) {
      return new TxnStep.Remove(draw(0, 1) == 0 ? KeyRange.only(key()) : range(), draw % 2 == 0);
    }
    return store();
  }

  private TxnStep store() {
    TxnStep.LeaseChange[] changes = TxnStep.LeaseChange.values();
    TxnStep.LeaseChange lease = changes[draw(0, changes.length - 1)];
    long number =
        switch (lease) {
          case NONE, KEEP -> 0;
          case ATTACH -> lease();
          case OWN -> draw(500, 4_000);
        };
    int spaces = draw(1, 12) == 1 ? 2_500 : draw(0, 20);
    KvValue value = KvValue.text(client.maybeLarge(client.nextRequest() + " ".repeat(spaces)));
    return new TxnStep.Store(key(), value, draw(1, 5) == 1, lease, number, draw(0, 1) == 0);
  }

  private Compare condition() {
    Compare.Relation[] relations = Compare.Relation.values();
    Compare.Relation relation = relations[draw(0, relations.length - 1)];
    KeyRange range = draw(0, 2) == 0 ? range() : KeyRange.only(key());
    long index = client.shared().answers().acknowledgedIndex();
    return switch (draw(0, 4)) {
      case 0 -> Compare.value(range, relation, PlannedWrite.bytes(draw(1, 9) + ""));
      case 1 -> Compare.number(range, Compare.Property.LEASE, relation, draw(0, 1) * lease());
      case 2 -> Compare.number(range, Compare.Property.CREATE_INDEX, relation, draw(0, 1) * index);
      case 3 -> Compare.number(range, Compare.Property.MOD_INDEX, relation, index - draw(0, 20));
      default -> Compare.number(range, Compare.Property.VERSION, relation, draw(0, 3));
    };
  }

  RangeQuery query() {
    RangeQuery.By[] by = RangeQuery.By.values();
    RangeQuery.Content[] contents = RangeQuery.Content.values();
    RangeQuery.Order order = new RangeQuery.Order(by[draw(0, by.length - 1)], draw(0, 1) == 0);
    long index = Math.max(1, client.shared().answers().acknowledgedIndex() - draw(0, 200));
    RangeQuery.Filter filter =
        switch (draw(0, 5)) {
          case 0 -> new RangeQuery.Filter(index, 0, 0, 0);
          case 1 -> new RangeQuery.Filter(0, 0, 0, index);
          default -> RangeQuery.Filter.NONE;
        };
    RangeQuery.Content content = contents[draw(0, contents.length - 1)];
    return new RangeQuery(range(), draw(0, 6), order, filter, content);
  }

  private KeyRange range() {
    return switch (draw(0, 3)) {
      case 0 -> KeyRange.only(key());
      case 1 -> KeyRange.between(key(), key());
      default -> KeyRange.prefix(PlannedWrite.bytes(PREFIX));
    };
  }

  Bytes key() {
    return PlannedWrite.bytes(PREFIX + draw(0, KEYS - 1));
  }

  long lease() {
    return draw(FIRST_LEASE, FIRST_LEASE + LEASES - 1);
  }

  private int draw(int from, int to) {
    return (int) client.draw(from, to);
  }
}
