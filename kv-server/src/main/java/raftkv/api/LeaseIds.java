package raftkv.api;

import java.util.concurrent.atomic.AtomicLong;
import raftkv.raft.Bytes;
import raftkv.state.model.ItemHash;

/** Chooses the ids of leases for which the client has given none: 63 bits that do not repeat. */
public final class LeaseIds {
  private static final AtomicLong CHOSEN = new AtomicLong();

  private LeaseIds() {}

  /**
   * Returns a new id.
   *
   * @param nanos the time of the call or its deadline, which tells the ids of nodes apart
   */
  public static long next(long nanos) {
    return id(new ItemHash(ItemHash.LEASE).number(nanos).number(CHOSEN.incrementAndGet()));
  }

  /**
   * Returns the id for a request with an identity. All of its copies need the same one, because the
   * id is a part of what was asked for.
   */
  public static long of(Bytes clientId, long seqNum, long sessionStart) {
    return id(new ItemHash(ItemHash.LEASE).bytes(clientId).number(seqNum).number(sessionStart));
  }

  private static long id(ItemHash hash) {
    return Math.max(1, hash.high() >>> 1);
  }
}
