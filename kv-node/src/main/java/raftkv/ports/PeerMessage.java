package raftkv.ports;

import java.util.List;
import raftkv.raft.Bytes;
import raftkv.raft.Envelope;
import raftkv.values.ValueHandle;
import raftkv.values.ValueVersion;

/** A message on the stream between two nodes. */
public sealed interface PeerMessage {
  /**
   * A message of the Raft core.
   *
   * @param isVoterReady on an append, its reply, or the reply to a pre-vote: whether the sender
   *     knows a ready voter other than the receiver (ADR 118)
   */
  record Core(Envelope envelope, boolean isVoterReady) implements PeerMessage {
    public Core(Envelope envelope) {
      this(envelope, false);
    }
  }

  /** "My state hash after this index is ...". The receiver compares it with its own. */
  record Digest(long index, StateHash hash) implements PeerMessage {}

  /** "What is your state hash after this index?" The answer is a {@link Digest}, or none. */
  record DigestWanted(long index) implements PeerMessage {}

  /** Asks the leader for the time of a lease, and perhaps renews it. */
  record LeaseAsked(long question, long lease, boolean renew) implements PeerMessage {}

  /** The leader's answer. The times are 0 if there is no such lease. */
  record LeaseAnswer(long question, boolean exists, long ttlMillis, long leftMillis)
      implements PeerMessage {}

  /**
   * "My state is wrong: send me a snapshot that covers at least this index" (safety rule 7.1).
   * Repeated until a snapshot arrives.
   */
  record SnapshotWanted(long minIndex) implements PeerMessage {}

  /** The sender's encoded {@link TokenExpiries}. */
  record TokensInUse(Bytes table) implements PeerMessage {}

  /** The sender's table of the deletes that history has dropped. */
  record DroppedDeletes(Bytes table) implements PeerMessage {
    public static final int MAX_BYTES = 1 << 20;
  }

  /** Requests values whose copies on the sender's disk are damaged (ADR 60). Only from level 3. */
  record ValueRequest(long id, List<ValueVersion> versions) implements PeerMessage {
    /**
     * A request is complete once its keys and values have this size, so a response fits a frame.
     */
    public static final int BATCH_BYTES = 512 << 10;

    public static final int MAX_VERSIONS = BATCH_BYTES / ValueHandle.MIN_BYTES;
  }

  /** The requested values in order; empty where the sender has no intact copy. */
  record ValueResponse(long id, List<Bytes> values) implements PeerMessage {}
}
