package raftkv.ports;

import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.values.ValueCache;
import raftkv.values.ValueHandle;
import raftkv.values.ValuesNotLoaded;

/**
 * The replicated state machine. It is deterministic: the same entries give the same state, answers
 * and hash on every node. All methods are called on the loop unless they say otherwise.
 */
public interface StateMachine {
  /**
   * What the node has to know about a command before it proposes it.
   *
   * @param refusal why {@link #apply} would reject the command; null if it would not
   * @param freesSpace whether the command adds no data; then a full store or disk accepts it
   * @param answerBytes the approximate size of the answer, estimated from the present state; 0 if
   *     the answer is always small
   * @param level the lowest {@link #level} at which the command can be applied
   * @param needsValues false if {@link #valuesNeeded} is certainly empty
   * @param newLeases the most leases that the command can create
   */
  record Examined(
      @Nullable Refusal refusal,
      boolean freesSpace,
      int answerBytes,
      int level,
      boolean needsValues,
      int newLeases) {
    /** A command that needs no stored value and creates no lease. */
    public Examined(@Nullable Refusal refusal, boolean freesSpace, int answerBytes, int level) {
      this(refusal, freesSpace, answerBytes, level, false, 0);
    }

    /** A command that every level has. */
    public Examined(@Nullable Refusal refusal, boolean freesSpace, int answerBytes) {
      this(refusal, freesSpace, answerBytes, 1);
    }
  }

  /** Decodes a command before it is proposed, in the same way as {@link #apply}. */
  Examined examine(Bytes command);

  /**
   * Applies one committed entry of any kind, in index order without gaps.
   *
   * @return the answer to the command; empty for entries of other kinds
   * @throws ValuesNotLoaded before anything has changed
   */
  Bytes apply(LogEntry entry);

  /**
   * Returns the stored answer to a command. Needed when the node does not apply the command itself:
   * a snapshot has replaced the state, or a retry cannot be proposed.
   *
   * @return null if the state does not contain the answer
   */
  @Nullable Bytes answerTo(Bytes command);

  /** The index of the last applied entry; 0 before the first. */
  long appliedIndex();

  /** The hash of the state after the last applied entry. */
  StateHash hash();

  /**
   * Captures the present state in O(1).
   *
   * @throws IllegalStateException before SETTINGS is applied, because there is no membership yet
   */
  StateCapture captureState();

  /**
   * Returns a reader that builds a state from the pieces of a capture. The method and the reader
   * can be used on any thread.
   */
  StateReader reader();

  /**
   * Returns a reader that accepts exactly what {@link #reader} accepts and computes the hash, but
   * keeps no keys or values. Its image cannot be restored.
   */
  StateReader checker();

  /**
   * Replaces the whole state by the image, in O(1). The image's index may be lower than the present
   * one (safety rule 7.1).
   *
   * @param image from a {@link #reader()} of the same kind of state machine; cannot be used again
   */
  void restore(StateImage image);

  /**
   * Frees the state's memory before another is loaded. Until {@link #restore}, the state is empty
   * and its applied index is 0, but it keeps its level, limits and users.
   */
  void release();

  /** The large values in memory. */
  ValueCache valueCache();

  /** The uncached values that the entry would probably read if it were applied now. */
  List<ValueHandle> valuesLikelyRead(LogEntry entry);

  /**
   * The uncached values that {@link #apply} would need for a well-formed command now, in any of its
   * branches. Bounded in time and size like the command itself.
   */
  List<ValueHandle> valuesNeeded(Bytes command);

  /** The values that a committed entry stores under the key, in any of its branches. */
  List<Bytes> valuesWritten(LogEntry entry, Bytes key);

  /** Returns the key of a wanted value that a well-formed command may read, or null. */
  @Nullable Bytes findValueRead(Bytes command, Predicate<ValueHandle> wanted);

  /**
   * The level of the state: the version of its format, which says which commands and contents it
   * may have. Only a command that {@link #raiseCommand} returns raises it. It is a part of the
   * state, so a snapshot contains it.
   */
  int level();

  /** The newest level that this program knows. It never changes while the process runs. */
  int newestLevel();

  /** {@link FormatLevel#SERVED}, except in tests that write old data or play a later upgrade. */
  int servedLevel();

  /** Whether clients have to wait for a raise of the level (safety rule 5.9). */
  default boolean isBelowServedLevel() {
    return level() < servedLevel();
  }

  /**
   * Returns the body of the COMMAND entry that raises the state to a level, from any lower one.
   *
   * @param level above 1, up to {@link #newestLevel}
   */
  Bytes raiseCommand(int level);

  /**
   * Returns the level to which a COMMAND entry with this body raises the state, or 0. A node
   * recognises such an entry in its log before it is applied (safety rule 5.8).
   */
  int levelRaisedBy(Bytes command);

  /** The approximate heap size of the state, without data that only captures still hold. */
  long heapBytes();

  /**
   * A running total of the heap that changes of keys have allocated, with large values on disk. Its
   * growth since a capture is what the capture does not share with the state. It starts anew when
   * the state is replaced.
   */
  long allocatedBytes();

  /** Restarts {@link #retainedBytes} for a capture of the present state, in O(1). */
  void pin();

  /**
   * An upper bound, apart from a few kilobytes, for the heap that the capture of the last {@link
   * #pin} refers to and the state no longer does, with large values on disk. It is 0 after the
   * state was replaced.
   */
  long retainedBytes();

  /**
   * The part of {@link #heapBytes} that makes the store full. The rest has its own limits: the
   * history, and from level 5 on the sessions.
   */
  long dataBytes();

  /** The replicated limits; null below level 3. */
  @Nullable LimitBook limitBook();

  /**
   * Tells a copy of a write from all others.
   *
   * @param run a random number of the process that has forwarded it
   */
  record Mark(long run, int number) {}

  /** Returns the command with a mark, which changes nothing of its effect. */
  Bytes marked(Bytes command, Mark mark);

  /** Returns the mark of a command, or null. */
  @Nullable Mark markOf(Bytes command);

  boolean isAuthEnabled();

  /** The index at which the key that signs tokens was set; 0 if there is none. */
  long tokenKeyIndex();

  /** When that key was created, in milliseconds since 1970; 0 if there is none. */
  long tokenKeyCreatedMillis();

  /** Returns the command that replaces the present token key, and no later one. */
  Bytes tokenKeyCommand(RandomGenerator secure, long wallMillis);

  /** The leases, whose time the leader counts. */
  LeaseBook leaseBook();

  /** The size of the state for log lines, such as "1,204 keys". */
  String summary();

  /**
   * The total size of the live large values: those in the store, in its history, and in changes
   * that are held for watches. {@link StateCapture#valueHandles} lists the same values.
   */
  long storedValueBytes();

  /**
   * Frees the changes that have left the history and that no watch has yet to read.
   *
   * @param evenUnread whether to free the unread ones too, which cancels their watches
   * @return whether changes are still held
   */
  boolean releaseHistory(boolean evenUnread);

  /** An upper estimate of the size of a checkpoint of this state. */
  long checkpointBytes();

  /** The most that the cluster's limits let sessions take in a checkpoint. */
  default long maxSessionBytes() {
    return 0;
  }
}
