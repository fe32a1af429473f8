package raftkv.client;

import org.jspecify.annotations.Nullable;
import raftkv.client.session.RequestId;

/**
 * Options of a write. Most programs need only {@link #DEFAULT}.
 *
 * <p>Each write has an id, so that retries take effect only once. By default the client assigns it.
 * To retry a write after your program restarts, supply your own id and persist it before the first
 * attempt:
 *
 * <pre>{@code
 * RequestId id = new RequestId("billing-7", orderNumber);
 * client.put("order/" + orderNumber, value, WriteOptions.DEFAULT.withId(id, null));
 * }</pre>
 *
 * @param routing whether a follower may forward the write to the leader
 * @param id a caller-supplied id; null to let the client assign one
 * @param sessionStart an applied index that the caller saw before it chose the client id; null if
 *     it saw none
 * @param ackSeq the stored responses up to this sequence number may be discarded; null if it sends
 *     one request at a time
 */
public record WriteOptions(
    Routing routing, @Nullable RequestId id, @Nullable Long sessionStart, @Nullable Long ackSeq) {
  /** Any node may accept the write, and the client assigns its id. */
  public static final WriteOptions DEFAULT = new WriteOptions(Routing.ANY, null, null, null);

  /** Which nodes may accept a write. */
  public enum Routing {
    /** Any node: a follower forwards it to the leader. */
    ANY,
    /** Only the leader: a follower rejects it and names the leader. */
    LEADER_ONLY
  }

  /**
   * Returns a copy with a caller-supplied id. If a write with this id was already applied, its
   * stored response is returned and nothing is written. Send one request at a time per client id,
   * with increasing sequence numbers.
   *
   * @param start an applied index that the caller saw before it chose the client id; null to use
   *     {@link RequestId#sessionStart}
   */
  public WriteOptions withId(RequestId given, @Nullable Long start) {
    return new WriteOptions(routing, given, start(given, start), null);
  }

  /**
   * Like {@link #withId}, for a client id with several requests in flight. {@link
   * raftkv.client.session.SessionWindow} allocates the numbers and the floor.
   *
   * @param start as in {@link #withId}
   * @param floor the stored responses up to this sequence number may be discarded
   */
  public WriteOptions withWindowedId(RequestId given, @Nullable Long start, long floor) {
    return new WriteOptions(routing, given, start(given, start), floor);
  }

  /** Returns a copy with another routing. */
  public WriteOptions withRouting(Routing wanted) {
    return new WriteOptions(wanted, id, sessionStart, ackSeq);
  }

  private static @Nullable Long start(RequestId id, @Nullable Long start) {
    return start == null && id.sessionStart() != 0 ? Long.valueOf(id.sessionStart()) : start;
  }
}
