package raftkv.node.snapshots;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.LogStore;
import raftkv.raft.LogEntry;
import raftkv.raft.LogReader;
import raftkv.raft.LogSpan;

/**
 * Loads entries that have left the core's cache, and handles damage that a load finds. An applied
 * entry is needed only by peers: a snapshot replaces it. Without an unapplied one this node cannot
 * continue: it exits, and the next start repairs its log. Owned by the loop.
 */
public final class LogLoads {
  private static final int LOAD_BYTES = 1 << 20;
  private static final long RETRY_NANOS = 100_000_000L;

  private final NodeContext context;
  private final NodePorts ports;
  private final Inbox inbox;
  private final LogRetention retention;
  private final Snapshotter snapshotter;

  LogLoads(
      NodeContext context,
      NodePorts ports,
      Inbox inbox,
      LogRetention retention,
      Snapshotter snapshotter) {
    this.context = context;
    this.ports = ports;
    this.inbox = inbox;
    this.retention = retention;
    this.snapshotter = snapshotter;
  }

  /** Performs a load for the core. A failure is reported late, because the core retries at once. */
  public void load(LogSpan span) {
    read(
        span,
        LOAD_BYTES,
        entries -> {
          if (entries.isEmpty()) {
            context.deadlines.at(
                context.clock() + RETRY_NANOS, () -> context.raft.loaded(span, entries));
          } else {
            context.raft.loaded(span, entries);
          }
        });
  }

  /**
   * Reads the next applied entries in a range, only to find damage. Skips what a snapshot covers.
   *
   * @param next called on the loop with the index at which to continue, or 0 at the end
   */
  public void verify(long fromIndex, long throughIndex, int maxBytes, LongConsumer next) {
    long covered = Math.max(retention.newestIndex(), context.raft.logBase().index());
    long from = Math.max(fromIndex, covered + 1);
    long through = Math.min(throughIndex, context.raft.view().durableIndex());
    if (from > through) {
      next.accept(0);
    } else {
      LogSpan span = LogReader.of(context.raft).span(from, through);
      Consumer<List<LogEntry>> done =
          entries -> next.accept(entries.isEmpty() ? 0 : from + entries.size());
      ports
          .log()
          .loadDirect(span, maxBytes, loaded -> inbox.onLoop(() -> onLoaded(span, loaded, done)));
    }
  }

  /** Calls {@code done} on the loop with a prefix of the span, which is empty after a failure. */
  void read(LogSpan span, int maxBytes, Consumer<List<LogEntry>> done) {
    ports.log().load(span, maxBytes, loaded -> inbox.onLoop(() -> onLoaded(span, loaded, done)));
  }

  private void onLoaded(LogSpan span, LogStore.Loaded loaded, Consumer<List<LogEntry>> done) {
    StorageFailure failure = loaded.failure();
    // Compaction may have deleted the segment during the read.
    boolean isInLog = LogReader.of(context.raft).holds(span.first());
    if (failure != null && failure.exitCode() == ExitCode.DAMAGED && isInLog) {
      if (span.firstIndex() > context.raft.view().appliedIndex()) {
        inbox.failed(failure);
      } else if (retention.onDamaged(span.firstIndex(), failure)
          && span.firstIndex() > retention.newestIndex()) {
        snapshotter.onDamage();
      }
    }
    done.accept(loaded.entries());
    context.wake();
  }
}
