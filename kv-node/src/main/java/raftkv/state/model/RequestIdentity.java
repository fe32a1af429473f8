package raftkv.state.model;

import java.nio.charset.StandardCharsets;
import raftkv.raft.Bytes;

/**
 * The client and the sequence number of a request. Copies of a request have the same identity
 * (safety rule 4.2). Created by {@link #of} and the {@code with} methods.
 *
 * @param clientId 1 to 64 bytes, unique to the client
 * @param seqNum the sequence number, from 1
 * @param ackSeq answers up to this number may be forgotten; {@link #NO_ACK} in a simple session
 * @param sessionStart an applied index that the client saw before it chose its id; 0 if none was
 *     given
 */
public record RequestIdentity(Bytes clientId, long seqNum, long ackSeq, long sessionStart) {
  /** The request has no {@code ack_seq}, so its session is simple. */
  public static final long NO_ACK = -1;

  /** The maximum size of a client id. */
  public static final int MAX_CLIENT_ID_BYTES = 64;

  private static final int GENERATED_ID_BYTES = 32;

  /** Checks the ranges. */
  public RequestIdentity {
    MalformedInput.unlessSized(clientId, MAX_CLIENT_ID_BYTES, "client_id");
    MalformedInput.unless(seqNum >= 1, "seq_num is not positive");
    MalformedInput.unless(ackSeq >= NO_ACK, "ack_seq is out of range");
    MalformedInput.unless(ackSeq < seqNum, "ack_seq is not below seq_num");
    MalformedInput.unless(sessionStart >= 0, "session_start is out of range");
  }

  /** Creates the identity of a request in a simple session. */
  public static RequestIdentity of(String clientId, long seqNum) {
    Bytes id = Bytes.wrap(clientId.getBytes(StandardCharsets.UTF_8));
    return new RequestIdentity(id, seqNum, NO_ACK, 0);
  }

  /** Returns the identity in a windowed session. */
  public RequestIdentity withAckSeq(long acknowledged) {
    MalformedInput.unless(acknowledged >= 0, "ack_seq is out of range");
    return new RequestIdentity(clientId, seqNum, acknowledged, sessionStart);
  }

  /** Returns the identity with a proof that the session was opened after the index. */
  public RequestIdentity withSessionStart(long index) {
    return new RequestIdentity(clientId, seqNum, ackSeq, index);
  }

  /** Whether the request belongs to a windowed session. */
  public boolean isWindowed() {
    return ackSeq != NO_ACK;
  }

  /** Whether the id has 32 lower-case hex digits. Apply depends on this (ADR 133). */
  public static boolean hasGeneratedForm(Bytes clientId) {
    return clientId.length() == GENERATED_ID_BYTES
        && new String(clientId.toByteArray(), StandardCharsets.ISO_8859_1)
            .chars()
            .allMatch(digit -> "0123456789abcdef".indexOf(digit) >= 0);
  }
}
