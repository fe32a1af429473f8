package raftkv.state.sessions;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * The place of a session in its ring and in the table. The session is copied when it changes after
 * a capture; its slot stays the same. Owned by the loop.
 */
public final class SessionSlot {
  /** The place of a session that is read but not stored in a table. */
  public static final int NOWHERE = -1;

  final Bytes clientId;

  /** The place in the table of sessions. */
  final int place;

  /** The current version of the session. */
  public Session session;

  /** The links of the ring. */
  @Nullable SessionSlot before;

  @Nullable SessionSlot after;

  public SessionSlot(Session session, int place) {
    this.clientId = session.clientId;
    this.session = session;
    this.place = place;
  }
}
