package raftkv.state.lease;

import raftkv.ports.FormatLevel;
import raftkv.ports.LeaseBook;
import raftkv.state.model.ByteReader;
import raftkv.state.model.GrantLease;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvEntry;
import raftkv.state.model.MalformedInput;

/**
 * A lease without its keys. Immutable; for any thread.
 *
 * @param ttlMillis the time without a keep-alive after which it ends
 * @param grantIndex the log index of its grant
 * @param leftMillis the time that was left when the leader last stored it; {@code ttlMillis} if the
 *     holder has not been silent
 * @param storedAtMillis the sum of all ticks when {@code leftMillis} was stored; 0 below level 3
 * @param ofOneKey whether it was created with a single key, and goes when that key leaves it
 */
public record Lease(
    long id,
    long ttlMillis,
    long grantIndex,
    long leftMillis,
    long storedAtMillis,
    boolean ofOneKey) {

  /** Checks the ranges. */
  public Lease {
    MalformedInput.unless(id != KvEntry.NO_LEASE, "the id of a lease is 0");
    boolean timed = ttlMillis >= 1 && ttlMillis <= GrantLease.MAX_TTL_MILLIS;
    MalformedInput.unless(timed, "the time of a lease is out of range");
    MalformedInput.unless(grantIndex >= 1, "the index of a grant is not positive");
    boolean within = leftMillis >= 0 && leftMillis <= ttlMillis;
    MalformedInput.unless(within, "more is left of a lease than its time");
    MalformedInput.unless(storedAtMillis >= 0, "a lease was stored at a negative time");
  }

  /** A new lease, with its full TTL. */
  public static Lease granted(long id, long ttlMillis, long index, boolean ofOneKey) {
    return new Lease(id, ttlMillis, index, ttlMillis, 0, ofOneKey);
  }

  /** Reads a lease from a captured state (docs/internals/storage-format.md). */
  public static Lease read(ByteReader reader, int level) {
    return new Lease(
        reader.eightBytes(),
        reader.eightBytes(),
        reader.eightBytes(),
        reader.eightBytes(),
        FormatLevel.of(level).hasLeaseTicks() ? reader.eightBytes() : 0,
        reader.flag("of one key"));
  }

  boolean isSilent() {
    return leftMillis < ttlMillis;
  }

  /** The lease as a new leader would see it, given the sum of all ticks. */
  LeaseBook.Lease facts(long tickedMillis) {
    long elapsed = isSilent() ? tickedMillis - storedAtMillis : 0;
    return new LeaseBook.Lease(id, grantIndex, ttlMillis, Math.max(0, leftMillis - elapsed));
  }

  Lease withLeft(long millis, long tickedMillis) {
    long left = Math.max(0, Math.min(millis, ttlMillis));
    return new Lease(id, ttlMillis, grantIndex, left, tickedMillis, ofOneKey);
  }

  /** The part of the state hash that covers the lease. */
  public ItemHash hash() {
    ItemHash hash =
        new ItemHash(ItemHash.LEASE)
            .number(id)
            .number(ttlMillis)
            .number(grantIndex)
            .number(leftMillis)
            .number(ofOneKey ? 1 : 0);
    // A lease of level 2 keeps its hash, so raising the level rehashes nothing.
    return storedAtMillis == 0 ? hash : hash.number(storedAtMillis);
  }
}
