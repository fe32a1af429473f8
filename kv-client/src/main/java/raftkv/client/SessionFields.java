package raftkv.client;

import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.RequestId;

/**
 * The fields of a write's message that identify it (safety rule 4.2). Servers do not compare them
 * when they compare the contents of two requests.
 *
 * @param clientId empty for a request without identity
 * @param ackSeq null in a simple session, which has one request at a time
 * @param sessionStart null if none is known
 * @param isOwn whether this client chose the identity, and so knows of every attempt (safety rule
 *     3.3)
 */
record SessionFields(
    String clientId,
    long seqNum,
    @Nullable Long ackSeq,
    @Nullable Long sessionStart,
    boolean isOwn) {
  /** Of a request without identity. */
  static final SessionFields NONE = new SessionFields("", 0, null, null, false);

  /** The identity that the caller chose; {@link #NONE} if the client has to choose one. */
  static SessionFields of(WriteOptions options) {
    RequestId id = options.id();
    return id == null
        ? NONE
        : new SessionFields(
            id.clientId(), id.seqNum(), options.ackSeq(), options.sessionStart(), false);
  }

  /**
   * Sets these fields in a request. It takes the setters because the generated builders share no
   * type that has them, and protobuf's reflection would load all descriptors at startup.
   */
  void copyTo(
      Consumer<String> setClientId,
      LongConsumer setSeqNum,
      LongConsumer setAckSeq,
      LongConsumer setSessionStart,
      Consumer<Boolean> setTracksAttempts) {
    setClientId.accept(clientId);
    setSeqNum.accept(seqNum);
    setTracksAttempts.accept(isOwn);
    if (ackSeq != null) {
      setAckSeq.accept(ackSeq);
    }
    if (sessionStart != null) {
      setSessionStart.accept(sessionStart);
    }
  }

  /** The same identity for the user; null if there is none. */
  @Nullable RequestId requestId() {
    Long start = sessionStart;
    return clientId.isEmpty() ? null : new RequestId(clientId, seqNum, start == null ? 0 : start);
  }
}
