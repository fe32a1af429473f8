package raftkv.service.lock;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.Compare;
import raftkv.state.model.Compare.Property;
import raftkv.state.model.Compare.Relation;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeQuery.Content;
import raftkv.state.model.RangeQuery.Filter;
import raftkv.state.model.RangeQuery.Order;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;

/**
 * The keys and transactions of locks and elections. A client's key is {@code name/lease}, with the
 * lease in hexadecimal, and the oldest key holds the lock. kv-client and etcd's client libraries
 * use the same keys, so all can share a lock. Each transaction touches at most three keys.
 */
public final class LockCommands {
  private LockCommands() {}

  /** All keys of a line. */
  public static KeyRange line(Bytes name) {
    return KeyRange.prefix(append(name, "/"));
  }

  /** The key of a lease in a line. A negative id keeps its sign, as in etcd. */
  public static Bytes key(Bytes name, long lease) {
    return append(name, "/" + Long.toString(lease, 16));
  }

  /** Whether the entry is a holder's or a waiter's: its key ends in its own lease. */
  public static boolean isLockKey(KvEntry entry) {
    String key = entry.keyText();
    // kv-client writes a negative id without a sign.
    return entry.lease() != KvEntry.NO_LEASE
        && (key.endsWith("/" + Long.toString(entry.lease(), 16))
            || key.endsWith("/" + Long.toHexString(entry.lease())));
  }

  private static Bytes append(Bytes name, String suffix) {
    byte[] more = suffix.getBytes(StandardCharsets.UTF_8);
    byte[] all = Arrays.copyOf(name.toByteArray(), name.length() + more.length);
    System.arraycopy(more, 0, all, name.length(), more.length);
    return Bytes.wrap(all);
  }

  /** Selects the holder's entry. */
  public static RangeQuery holder(Bytes name) {
    Order oldest = new Order(RangeQuery.By.CREATE_INDEX, false);
    return new RangeQuery(line(name), 1, oldest, Filter.NONE, Content.ENTRIES);
  }

  /**
   * Creates a key, or keeps the place of the existing one. See {@link #entered} for the result.
   *
   * @param value null for a lock, which accepts any existing value
   */
  static Txn enter(Bytes key, long lease, @Nullable KvValue value) {
    KeyRange own = KeyRange.only(key);
    Compare unchanged =
        value == null
            ? Compare.number(own, Property.CREATE_INDEX, Relation.NOT_EQUAL, 0)
            : Compare.value(own, Relation.EQUAL, value.bytes());
    KvValue stored = value == null ? KvValue.text("") : value;
    TxnStep read =
        new TxnStep.Read(new RangeQuery(own, 1, Order.BY_KEY, Filter.NONE, Content.KEYS), 0);
    TxnStep put = new TxnStep.Store(key, stored, false, LeaseChange.ATTACH, lease, false);
    return new Txn(null, new TxnBranches(List.of(unchanged), List.of(read), List.of(put)));
  }

  static Place entered(Bytes key, KvAnswer result) {
    return switch (((Txn.Done) result).result().results().getFirst()) {
      case TxnResult.Stored stored -> new Place(key, stored.createIndex());
      case TxnResult.Found(var range) -> Place.of(range.entries().getFirst());
      case TxnResult.Removed _, TxnResult.Branch _ ->
          throw new IllegalStateException("entering a queue puts or reads one key");
    };
  }

  /**
   * Deletes the key of an abandoned call, if one of two older keys still exists at apply. That
   * proves that the key has never been first. Otherwise a retry with the same lease may hold the
   * lock through another node, however the line looked to this one.
   *
   * @param holder stays while many waiters give up together
   * @param predecessor stays while the lock changes hands quickly
   */
  static Txn withdraw(Place own, Place holder, Place predecessor) {
    TxnStep remove = new TxnStep.Nested(ifExists(own, remove(own.key())));
    TxnStep otherwise = new TxnStep.Nested(ifExists(predecessor, remove));
    return new Txn(
        null, new TxnBranches(List.of(exists(holder)), List.of(remove), List.of(otherwise)));
  }

  /** Deletes a key unconditionally: etcd's Unlock names no revision. */
  public static Txn unlock(Bytes key) {
    return new Txn(null, new TxnBranches(List.of(), List.of(remove(key)), List.of()));
  }

  /** Deletes a leader's key, unless it was created again since. */
  public static Txn resign(Place leader) {
    return new Txn(null, ifExists(leader, remove(leader.key())));
  }

  /** Changes a leader's value. The transaction does not succeed if its key is gone. */
  public static Txn proclaim(Place leader, KvValue value) {
    TxnStep put = new TxnStep.Store(leader.key(), value, false, LeaseChange.KEEP, 0, false);
    return new Txn(null, ifExists(leader, put));
  }

  private static TxnBranches ifExists(Place place, TxnStep step) {
    return new TxnBranches(List.of(exists(place)), List.of(step), List.of());
  }

  /** A create index of 0 would match a missing key, so it becomes one that nothing matches. */
  private static Compare exists(Place place) {
    long createIndex = place.createIndex() == 0 ? -1 : place.createIndex();
    return Compare.number(
        KeyRange.only(place.key()), Property.CREATE_INDEX, Relation.EQUAL, createIndex);
  }

  private static TxnStep remove(Bytes key) {
    return new TxnStep.Remove(KeyRange.only(key), false);
  }
}
