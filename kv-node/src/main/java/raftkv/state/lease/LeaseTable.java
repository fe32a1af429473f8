package raftkv.state.lease;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.LeaseBook;
import raftkv.ports.MemoryPlan;
import raftkv.raft.Check;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Leases;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Rejection;
import raftkv.state.store.CapturedTable;
import raftkv.state.store.HashSum;

/**
 * All leases and their keys. Part of the replicated state: no clock is read here (safety rule
 * 10.1). An entry names its lease, so the keys follow from the entries and are not captured. Owned
 * by the loop.
 */
public final class LeaseTable implements Leases {
  private static final long KEY_HEAP_BYTES = 48;

  /** A {@link Lease} and its place in the table. */
  private static final long CAPTURED_LEASE_BYTES = 64;

  private final HashSum hash;
  private final CapturedTable<Lease> table = new CapturedTable<>();

  /** A tree: it can be scanned across turns, and never stops to rehash. */
  private final NavigableMap<Long, Slot> byId = new TreeMap<>();

  /** Deletes the entry of a key when its lease ends. */
  private Consumer<byte[]> deletion = key -> {};

  private @Nullable ModelLimits limits;
  private LeaseBook.@Nullable Listener listener;
  private long keys;
  private int silentCount;

  /** The sum of all ticks. It advances only while there is a leader, at most as fast as time. */
  private long tickedMillis;

  public LeaseTable(HashSum hash) {
    this(hash, 0);
  }

  /** Continues with the ticks of a snapshot, whose hash is already in the sum. */
  public LeaseTable(HashSum hash, long tickedMillis) {
    this.tickedMillis = tickedMillis;
    this.hash = hash;
  }

  /** Sets what deletes the entry of a key. */
  public void deleteBy(Consumer<byte[]> deletionOfKey) {
    deletion = deletionOfKey;
  }

  /** Sets who is told of new leases and of those that are gone. */
  public void follow(LeaseBook.@Nullable Listener follower) {
    listener = follower;
  }

  /** Sets the limits. Without them there are no leases. */
  public void limit(ModelLimits agreed) {
    limits = agreed;
  }

  /**
   * Adds a lease from a snapshot, whose hash is already in the sum. Its keys are attached later.
   */
  public boolean admit(Lease lease) {
    silentCount += lease.isSilent() ? 1 : 0;
    return byId.put(lease.id(), new Slot(lease, table.add(lease))) == null;
  }

  @Override
  public void grant(long lease, long ttlMillis, long index) throws Rejection {
    checkRoom(1);
    if (byId.containsKey(lease)) {
      throw new Rejection(Rejection.Reason.LEASE_EXISTS, lease);
    }
    add(Lease.granted(lease, ttlMillis, index, false));
  }

  /** Throws if there is no room for more leases. */
  public void checkRoom(int more) throws Rejection {
    int max = limits().maxLeases();
    if (byId.size() + more > max) {
      throw new Rejection(Rejection.Reason.TOO_MANY_LEASES, max);
    }
  }

  /** Adds a new lease. */
  public void add(Lease lease) {
    boolean isNew = admit(lease);
    Check.that(isNew, "the id of a lease is new");
    hash.add(lease.hash());
    if (listener != null) {
      listener.granted(facts(lease));
    }
  }

  /** Returns an id that no lease has, which follows from the index and the number. */
  public long freeId(long index, int number) {
    long id = (((index << 12) + number) * 0x9E3779B97F4A7C15L) >>> 1;
    while (id == KvEntry.NO_LEASE || byId.containsKey(id)) {
      id = (id + 1) & Long.MAX_VALUE;
    }
    return id;
  }

  @Override
  public long revoke(long lease) throws Rejection {
    Slot slot = byId.get(lease);
    if (slot == null) {
      throw new Rejection(Rejection.Reason.LEASE_NOT_FOUND, lease);
    }
    return remove(slot);
  }

  @Override
  public long end(long lease, long grantIndex) {
    Slot slot = ofGrant(lease, grantIndex);
    return slot == null ? 0 : remove(slot);
  }

  @Override
  public void left(long lease, long grantIndex, long millis) {
    Slot slot = ofGrant(lease, grantIndex);
    if (slot != null) {
      hash.subtract(slot.lease.hash());
      silentCount -= slot.lease.isSilent() ? 1 : 0;
      slot.lease = slot.lease.withLeft(millis, tickedMillis);
      silentCount += slot.lease.isSilent() ? 1 : 0;
      hash.add(slot.lease.hash());
      table.replace(slot.place, slot.lease);
    }
  }

  @Override
  public void tick(long elapsedMillis) {
    hashOfTicks(tickedMillis).ifPresent(hash::subtract);
    tickedMillis += elapsedMillis;
    hashOfTicks(tickedMillis).ifPresent(hash::add);
  }

  /** The part of the state hash that covers the ticks. There is none before the first tick. */
  public static Optional<ItemHash> hashOfTicks(long tickedMillis) {
    return tickedMillis == 0
        ? Optional.empty()
        : Optional.of(new ItemHash(ItemHash.LEASE_TICKS).number(tickedMillis));
  }

  public long tickedMillis() {
    return tickedMillis;
  }

  @Override
  public int silentCount() {
    return silentCount;
  }

  /** The lease with the time that a new leader would give it. */
  public LeaseBook.Lease facts(Lease lease) {
    return lease.facts(tickedMillis);
  }

  private @Nullable Slot ofGrant(long lease, long grantIndex) {
    Slot slot = byId.get(lease);
    return slot != null && slot.lease.grantIndex() == grantIndex ? slot : null;
  }

  /** Removes the lease first, so that its keys do not leave it one by one. */
  private long remove(Slot slot) {
    forget(slot);
    slot.keys().forEach(deletion);
    return slot.size();
  }

  private void forget(Slot slot) {
    byId.remove(slot.lease.id());
    table.remove(slot.place);
    keys -= slot.size();
    silentCount -= slot.lease.isSilent() ? 1 : 0;
    hash.subtract(slot.lease.hash());
    if (listener != null) {
      listener.gone(slot.lease.id());
    }
  }

  /**
   * Whether the lease that an entry names exists, and did when the entry was written. At level 2, a
   * second key under a lease of one key outlives it, and the id may then be granted again.
   */
  public boolean owns(KvEntry entry) {
    Lease lease = entry.lease() == KvEntry.NO_LEASE ? null : get(entry.lease());
    return lease != null && lease.grantIndex() <= entry.modIndex();
  }

  /** Attaches the key of a new entry to its lease. */
  public void attach(KvEntry entry) {
    Slot slot = Check.present(byId.get(entry.lease()), "the lease of an entry exists");
    if (slot.add(entry.keyArray())) {
      keys++;
    }
  }

  /** Takes the key of an entry off its lease. A lease of one key then goes. */
  public void detach(KvEntry entry) {
    Slot slot = byId.get(entry.lease());
    if (slot != null && slot.remove(entry.keyArray())) {
      keys--;
      if (slot.lease.ofOneKey()) {
        forget(slot);
      }
    }
  }

  /** The lease with the id, or null. */
  public @Nullable Lease get(long id) {
    Slot slot = byId.get(id);
    return slot == null ? null : slot.lease;
  }

  /** The keys of a lease in their order, as an immutable list; empty if there is no such lease. */
  public List<byte[]> keysOf(long id) {
    Slot slot = byId.get(id);
    return slot == null ? List.of() : slot.keys();
  }

  /** Returns the smallest key of a lease that is not below {@code from}, or null. */
  public byte @Nullable [] firstKeyFrom(long id, byte[] from) {
    Slot slot = byId.get(id);
    return slot == null ? null : slot.ceiling(from);
  }

  /** The number of keys of a lease. */
  public int keyCount(long id) {
    Slot slot = byId.get(id);
    return slot == null ? 0 : slot.size();
  }

  /** Up to {@code limit} leases by ascending id, starting at {@code fromId}. */
  public List<Lease> page(long fromId, int limit) {
    List<Lease> page = new ArrayList<>();
    Iterator<Slot> slots = byId.tailMap(fromId).values().iterator();
    while (page.size() < limit && slots.hasNext()) {
      page.add(slots.next().lease);
    }
    return page;
  }

  /** The number of leases above which apply rejects a grant; 0 at level 1. */
  public int maxCount() {
    return limits == null ? 0 : limits.maxLeases();
  }

  public int count() {
    return byId.size();
  }

  /** The approximate heap that leases and their keys take. */
  public long heapBytes() {
    return heapBytes(byId.size(), keys);
  }

  /** The same for a table with that many leases and attached keys. */
  public static long heapBytes(long leases, long attachedKeys) {
    return leases * MemoryPlan.LEASE_BYTES + attachedKeys * KEY_HEAP_BYTES;
  }

  /** The part of {@link #heapBytes} that a capture refers to. */
  public long capturedBytes() {
    return byId.size() * CAPTURED_LEASE_BYTES;
  }

  /** Captures all leases in O(1). */
  public CapturedTable.View<Lease> capture() {
    return table.capture();
  }

  /** Adds the recomputed hashes of all leases to the sum. */
  public void addTo(HashSum sum) {
    byId.values().forEach(slot -> sum.add(slot.lease.hash()));
    hashOfTicks(tickedMillis).ifPresent(sum::add);
  }

  private ModelLimits limits() {
    return Check.present(limits, "leases need level 2");
  }
}
