package raftkv.node.integrity;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.ports.EntryCodec;
import raftkv.ports.Fence;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.Transport;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogReader;
import raftkv.raft.NodeId;

/**
 * Finds out why a fenced replica's state differs, before a snapshot replaces it (safety rule 5.12).
 * If its log equals the leader's, the state is wrong. But voters that were rolled back can use a
 * term a second time. Then the logs have different entries with the same index and term, and this
 * state is right for its log.
 *
 * <p>The entries between the last agreed hash and the fence are compared, a page at a time. The
 * leader does not say how many of them it has dropped, so each such answer halves the range:
 *
 * <pre>
 *   floor                        from               end                  fence
 *     |--------- later -----------|------ now -------|------ equal --------|
 * </pre>
 *
 * <p>Entries that either node can no longer read count as equal. Owned by the loop.
 */
public final class LogComparison {
  /** A leader that never answers must not keep this replica fenced forever. */
  private static final int MAX_FAILURES = 5;

  private final NodeContext context;
  private final LogReader log;
  private final Transport transport;
  private final Inbox inbox;
  private final ReplicaCheck replicas;
  private final BiConsumer<LogQuestion, Consumer<LogPage>> ownLog;

  /** The fence that the other fields are about. */
  private @Nullable Fence fence;

  private long from;
  private long end;

  /** The next index to compare, from {@link #from} to {@link #end}. */
  private long next;

  private int failures;
  private boolean isWaiting;

  /**
   * Creates a comparison, which does nothing until it is asked.
   *
   * @param ownLog answers a question from this node's log, on the loop
   */
  public LogComparison(
      NodeContext context,
      Transport transport,
      Inbox inbox,
      ReplicaCheck replicas,
      BiConsumer<LogQuestion, Consumer<LogPage>> ownLog) {
    this.context = context;
    this.log = LogReader.of(context.raft);
    this.transport = transport;
    this.inbox = inbox;
    this.replicas = replicas;
    this.ownLog = ownLog;
  }

  /**
   * Runs the repair once the logs are compared, or ends the node if they differ. Called regularly
   * while the node is fenced; each call resumes a comparison that was interrupted.
   */
  public void unlessForked(Runnable repair) {
    Fence raised = context.state.reportedFence();
    if (isWaiting || raised == null) {
      return;
    }
    if (!raised.equals(fence)) {
      fence = raised;
      failures = 0;
      select(log.committedNear(raised.index()).index(), Long.MAX_VALUE);
    }
    proceed(repair);
  }

  /** Selects at most that many entries, up to that index. */
  private void select(long lastIndex, long count) {
    end = lastIndex;
    from = Math.max(floor(), lastIndex - count) + 1;
    next = from;
  }

  private long floor() {
    return Math.max(replicas.agreedIndex(), log.base().index());
  }

  private void proceed(Runnable repair) {
    NodeId leader = context.raft.leader();
    if (!context.state.isFenced() || leader == null || leader.equals(context.self())) {
      return;
    }
    if (next > end || next <= floor() || failures >= MAX_FAILURES) {
      repair.run();
      return;
    }
    LogQuestion question = new LogQuestion(log.committedNear(end), next);
    isWaiting = true;
    transport.fetchLog(
        leader,
        question,
        theirs ->
            ownLog.accept(
                question,
                own -> {
                  isWaiting = false;
                  if (compare(leader, own, theirs)) {
                    proceed(repair);
                  }
                }));
  }

  /** Returns whether to go on at once. */
  private boolean compare(NodeId leader, LogPage own, LogPage theirs) {
    long count = end - from + 1;
    if (theirs instanceof LogPage.Compacted) {
      select(end, count / 2);
      return true;
    }
    if (!(own instanceof LogPage.Entries ownPage && theirs instanceof LogPage.Entries theirPage)) {
      failures++;
      return false;
    }
    LogPosition differing = firstDifference(ownPage.entries(), theirPage.entries());
    if (differing != null) {
      inbox.failed(OfferCheck.differentEntries(leader, differing));
      return false;
    }
    next = Math.min(ownPage.nextIndex(), theirPage.nextIndex());
    if (next > end) {
      select(from - 1, count);
    }
    return true;
  }

  /** An entry that was corrupted in memory is no evidence. */
  private static @Nullable LogPosition firstDifference(List<LogEntry> own, List<LogEntry> theirs) {
    for (int i = 0; i < Math.min(own.size(), theirs.size()); i++) {
      LogEntry mine = own.get(i);
      LogEntry other = theirs.get(i);
      if (mine.index() == other.index()
          && !mine.encoded().equals(other.encoded())
          && EntryCodec.isIntact(mine)
          && EntryCodec.isIntact(other)) {
        return mine.position();
      }
    }
    return null;
  }
}
