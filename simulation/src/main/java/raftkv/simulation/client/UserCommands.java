package raftkv.simulation.client;

import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.Xoshiro256;
import raftkv.state.model.Access;
import raftkv.state.model.Compare;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Permission;
import raftkv.state.model.Put;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/**
 * Draws the commands and permissions of users. They share a few keys and one lease that no other
 * client changes, so that ranges overlap, touch and leave gaps.
 */
record UserCommands(RandomGenerator random) {
  private static final int KEYS = 6;
  private static final long LEASE = 9_001;

  int draw(int from, int to) {
    return (int) Xoshiro256.between(random, from, to);
  }

  private boolean coin() {
    return draw(0, 1) == 0;
  }

  private static Bytes key(int number) {
    return PlannedWrite.bytes("user/" + number);
  }

  private Bytes key() {
    return key(draw(0, KEYS - 1));
  }

  KeyRange range() {
    int from = draw(0, KEYS - 1);
    return coin() ? KeyRange.only(key(from)) : KeyRange.between(key(from), key(from + draw(1, 3)));
  }

  Permission permission() {
    int from = draw(0, KEYS - 1);
    Bytes end =
        switch (draw(0, 7)) {
          case 0 -> Bytes.EMPTY;
          case 1 -> PlannedWrite.bytes("\0");
          default -> key(from + draw(1, 3));
        };
    return new Permission(key(from), end, coin() ? Access.READ_WRITE : Access.values()[draw(0, 1)]);
  }

  /** Draws a command. The value has to be unique. */
  KvCommand command(@Nullable RequestIdentity identity, String text) {
    KvValue value = KvValue.text(text);
    return switch (draw(0, 19)) {
      case 0, 1 -> new Put(identity, key(), value);
      case 2, 3 -> new Delete(identity, key(), draw(0, 3) == 0 ? 1 : Delete.ANY);
      case 4 -> new CompareAndSet(identity, key(), new Condition.Absent(), value);
      case 5, 6, 7 -> new GrantLease(identity, LEASE, draw(5_000, 9_000));
      case 8 -> new RevokeLease(identity, LEASE);
      case 9, 10, 11, 12, 13 -> new Txn(identity, branches(value, draw(0, 2)));
      default -> new Txn(identity, new TxnBranches(List.of(), List.of(attach(value)), List.of()));
    };
  }

  /** One operation a branch, so that no key is changed twice. */
  private TxnBranches branches(KvValue value, int depth) {
    Compare exists = Compare.number(range(), Compare.Property.VERSION, Compare.Relation.GREATER, 0);
    List<TxnStep> step =
        List.of(depth == 0 ? step(value) : new TxnStep.Nested(branches(value, depth - 1)));
    return draw(0, 3) == 0
        ? new TxnBranches(List.of(exists), List.of(step(value)), step)
        : new TxnBranches(List.of(), step, List.of());
  }

  private TxnStep step(KvValue value) {
    return switch (draw(0, 3)) {
      case 0 -> new TxnStep.Read(RangeQuery.all(range()), 0);
      case 1 -> new TxnStep.Remove(range(), coin());
      case 2 -> new TxnStep.Store(key(), value, false, TxnStep.LeaseChange.NONE, 0, coin());
      default -> attach(value);
    };
  }

  private TxnStep attach(KvValue value) {
    return new TxnStep.Store(key(), value, false, TxnStep.LeaseChange.ATTACH, LEASE, false);
  }
}
