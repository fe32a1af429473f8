package raftkv.client.session;

import java.util.Objects;

/**
 * The id of a write, which makes retries take effect only once.
 *
 * @param clientId unique to the session, 1 to 64 bytes
 * @param seqNum from 1
 * @param sessionStart an applied index that was seen when the client id was chosen, constant for
 *     the session; 0 if none is known. Pass the same value when querying a write's outcome, or it
 *     may be reported as expired (safety rule 4.4)
 */
public record RequestId(String clientId, long seqNum, long sessionStart) {
  /** Rejects null. */
  public RequestId {
    Objects.requireNonNull(clientId, "clientId");
  }

  /** Creates an id without a session start. */
  public RequestId(String clientId, long seqNum) {
    this(clientId, seqNum, 0);
  }

  @Override
  public String toString() {
    return clientId + "/" + seqNum;
  }
}
