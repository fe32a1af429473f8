package raftkv.node.requests;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.raft.Bytes;

/**
 * Keeps the leader from proposing a command that needs an unreadable value. Once it is committed, a
 * command whose value no member has stops apply on all of them (safety rule 12.5).
 */
public interface ValueCheck {
  /** Returns the refusal of a command that may read a value known to be damaged, or null. */
  @Nullable Refusal refusalOf(Bytes command);

  /** Begins to load the values that a command needs. Returns null if all are in memory. */
  @Nullable Load load(Bytes command);

  /** The load for one write. A turn follows when it ends. */
  interface Load {
    boolean isPending();

    /** Why the load has failed, or null. */
    @Nullable Refusal refusal();

    /** Called when the write has been answered. */
    void cancel();
  }
}
