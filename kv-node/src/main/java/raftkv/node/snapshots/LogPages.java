package raftkv.node.snapshots;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotStore;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogReader;
import raftkv.raft.NodeId;

/**
 * Answers a peer that has lost log entries. This node need not be the leader: if its log contains
 * the peer's anchor, it also contains the lost entries (Log Matching, safety rule 6.2).
 */
public final class LogPages {
  /** The size of a page. A page has at least one entry, even if that is larger. */
  public static final int PAGE_BYTES = 256 << 10;

  /** The response if the entries cannot be read now. */
  public static final LogPage UNREADABLE = new LogPage.Unanswered("cannot read its log");

  private final LogReader log;
  private final SnapshotStore snapshots;
  private final LogLoads loads;
  private final SnapshotSending sending;

  /** The peers for which a page is being read; each gets one at a time. */
  private final Set<NodeId> reading = new TreeSet<>();

  LogPages(LogReader log, SnapshotStore snapshots, LogLoads loads, SnapshotSending sending) {
    this.log = log;
    this.snapshots = snapshots;
    this.loads = loads;
    this.sending = sending;
  }

  /** Responds with entries from the log, or names a snapshot that covers them. */
  public void answer(NodeId from, LogQuestion question, Consumer<LogPage> answer) {
    SnapshotFile newest = snapshots.newest();
    LogPage page = withoutEntries(question, newest == null ? null : newest.meta().lastIncluded());
    if (page == null) {
      read(from, question, answer);
      return;
    }
    boolean isNamed = page instanceof LogPage.Compacted compacted && compacted.snapshot() != null;
    if (newest != null && isNamed && question.wantsSnapshot()) {
      sending.offer(from, newest);
    }
    answer.accept(page);
  }

  private void read(NodeId from, LogQuestion question, Consumer<LogPage> answer) {
    LogPosition anchor = question.anchor();
    List<LogEntry> cached = log.cached(question.fromIndex(), anchor.index(), PAGE_BYTES);
    if (!cached.isEmpty()) {
      answer.accept(pageOf(cached));
    } else if (reading.add(from)) {
      loads.read(
          log.span(question.fromIndex(), anchor.index()),
          PAGE_BYTES,
          entries -> {
            reading.remove(from);
            answer.accept(entries.isEmpty() || !log.holds(anchor) ? UNREADABLE : pageOf(entries));
          });
    } else {
      answer.accept(UNREADABLE);
    }
  }

  private static LogPage pageOf(List<LogEntry> entries) {
    return new LogPage.Entries(entries, entries.get(0).index() + entries.size());
  }

  /**
   * Returns why the log cannot provide the entries, or null if it can.
   *
   * @param stored the last position of the newest snapshot that this node could send, or null
   */
  private @Nullable LogPage withoutEntries(LogQuestion question, @Nullable LogPosition stored) {
    LogPosition anchor = question.anchor();
    LogPosition base = log.base();
    if (anchor.index() < base.index() || anchor.equals(base)) {
      boolean reachesAnchor = stored != null && stored.index() >= anchor.index();
      return new LogPage.Compacted(reachesAnchor ? stored : null);
    }
    if (!log.holds(anchor)) {
      return new LogPage.NoAnchor();
    }
    if (question.fromIndex() <= base.index()) {
      // This log contains the anchor, so the snapshot fits the asking node's log too.
      boolean helps = stored != null && stored.index() >= question.fromIndex();
      return new LogPage.Compacted(helps ? stored : null);
    }
    return null;
  }
}
