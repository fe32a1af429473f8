package raftkv.node.contract;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.SnapshotFile;
import raftkv.ports.Written;
import raftkv.raft.NodeId;

/**
 * The requests that a node answers. The node does the routing, waiting and forwarding, and keeps
 * the deadlines. The API only translates, and the simulator's clients call the same interface.
 *
 * <p>Methods are called on the loop and return at once. {@link #status}, {@link #onChange}, {@link
 * #onSuspension}, {@link #onContact} and {@link #nowNanos} can be called from any thread. Each
 * callback is called exactly once. It runs on the loop, where the state machine may be read, and
 * must neither block nor throw. If the loop's queue is full, it gets {@code OVERLOADED} before the
 * method returns.
 */
public interface Requests {
  /** Whether clients should leave this node. */
  enum Contact {
    /** The node reaches a leader, or may be about to. It can be behind. */
    PRESENT,
    /** It has not served since its start, and hears no leader that lets it serve. */
    NEVER_MADE,
    /** It has been cut off for longer than an election takes. */
    LOST,
    /** It has long made no progress, although another voter is ready. */
    STUCK
  }

  /** Writes through the cluster's leader, on this or another node. */
  void write(WriteRequest request, Consumer<Outcome<Written>> answer);

  /** Waits until this node's state machine may be read. The caller reads it inside the callback. */
  void read(ReadRequest request, Consumer<Outcome<Long>> answer);

  /** Transfers leadership and waits until another node leads. */
  void transfer(TransferRequest request, Consumer<Outcome<NodeId>> answer);

  /** Returns the time that a lease has left, or renews it. Refused if there is no such lease. */
  void lease(LeaseRequest request, Consumer<Outcome<LeaseRequest.LeaseTime>> answer);

  /** Returns the hash of this node's replicated state after an index. */
  void stateHash(HashRequest request, Consumer<Outcome<HashAnswer>> answer);

  /** Takes a snapshot of this node's state and waits until it is durable. */
  void snapshot(SnapshotRequest request, Consumer<Outcome<SnapshotFile>> answer);

  /**
   * Ends the time in which an older program can come back, on the leader only. Answers with what
   * else holds the newest level of the state back, or with an empty text.
   */
  void finishUpgrade(Consumer<Outcome<String>> answer);

  /** Opens a snapshot that contains every write that was acknowledged before this call. */
  void backup(SnapshotRequest request, Consumer<Outcome<Backup>> answer);

  /** Returns the first entries of an applied range: at least one, unless the range is empty. */
  void readLog(long afterIndex, long throughIndex, Consumer<Outcome<AppliedEntries>> answer);

  /**
   * Changes the membership through the leader, on this or another node, and waits until the change
   * is committed. Its outcome follows safety rule 3.1, and repeating it is safe.
   */
  void changeMembers(MemberRequest request, Consumer<Outcome<MemberResult>> answer);

  /** Returns the leader's view of the committed membership. The result is linearizable. */
  void listMembers(long deadlineNanos, Consumer<Outcome<MemberList>> answer);

  /**
   * Calls the listener on the loop with a refusal when this node stops serving because it is not a
   * member, and with null when it serves again (safety rule 13.17). Meanwhile the node refuses
   * requests itself; the listener ends streams, and may be called again if the reason changes. It
   * must neither block nor throw.
   */
  void onSuspension(Consumer<@Nullable Refusal> listener);

  /**
   * Calls the listener on the loop with each change of the contact, which is {@code PRESENT} at
   * first. It must neither block nor throw.
   */
  void onContact(Consumer<Contact> listener);

  /** Returns the status of this node. Never refused. */
  void status(Consumer<NodeStatus> answer);

  /**
   * Runs a task at the end of the present turn, so that the answers of one turn are sent together.
   * The task must neither block nor throw.
   */
  void whenTurnEnds(Runnable task);

  /**
   * Runs the task at the end of each turn that has changed the state machine, if its state may be
   * read then. The task returns whether it has more to do; then it runs in the next turn too. It
   * must neither block nor throw.
   */
  void onChange(BooleanSupplier task);

  /** Whether a repair has found no intact copy of some damaged value. Called on the loop. */
  default boolean hasLostValues() {
    return false;
  }

  /** Returns the data for response headers. */
  NodeHeader header();

  /** Returns the time of the loop's clock. Deadlines refer to it. */
  long nowNanos();
}
