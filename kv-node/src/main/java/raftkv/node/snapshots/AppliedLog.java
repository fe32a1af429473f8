package raftkv.node.snapshots;

import java.util.List;
import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.AppliedEntries;
import raftkv.node.contract.HashRequest;
import raftkv.node.requests.HashQueries;
import raftkv.node.turn.NodeContext;
import raftkv.ports.StateHash;
import raftkv.raft.LogEntry;
import raftkv.raft.LogReader;

/**
 * Reads applied entries for continuous backups. A reader retains nothing: if it falls behind, its
 * entries are compacted like all others. Owned by the loop.
 */
public final class AppliedLog {
  /** A page is no larger, unless it is a single entry. */
  private static final int PAGE_BYTES = 1 << 20;

  private final NodeContext context;
  private final LogReader log;
  private final LogLoads loads;
  private final HashQueries hashes;

  AppliedLog(NodeContext context, LogLoads loads, HashQueries hashes) {
    this.context = context;
    this.log = LogReader.of(context.raft);
    this.loads = loads;
    this.hashes = hashes;
  }

  /** Responds with the first page of a range. */
  public void read(long afterIndex, long throughIndex, Consumer<Outcome<AppliedEntries>> answer) {
    if (context.state.refusal() != null || throughIndex > context.raft.view().appliedIndex()) {
      answer.accept(Outcome.refused(Refusal.notReady("cannot read its log now")));
    } else if (afterIndex == throughIndex) {
      respond(List.of(), afterIndex, answer);
    } else if (afterIndex < log.base().index()) {
      onRead(List.of(), afterIndex, answer);
    } else {
      List<LogEntry> cached = log.cached(afterIndex + 1, throughIndex, PAGE_BYTES);
      if (cached.isEmpty()) {
        long stored = Math.min(throughIndex, context.raft.view().durableIndex());
        loads.read(
            log.span(afterIndex + 1, Math.max(stored, afterIndex + 1)),
            PAGE_BYTES,
            entries -> onRead(entries, afterIndex, answer));
      } else {
        onRead(cached, afterIndex, answer);
      }
    }
  }

  private void onRead(
      List<LogEntry> entries, long afterIndex, Consumer<Outcome<AppliedEntries>> answer) {
    long base = log.base().index();
    if (!entries.isEmpty()) {
      respond(entries, afterIndex + entries.size(), answer);
    } else if (afterIndex < base) {
      answer.accept(Outcome.refused(Refusal.logCompacted(base + 1)));
    } else {
      answer.accept(Outcome.refused(Refusal.notReady("cannot read its log now")));
    }
  }

  private void respond(
      List<LogEntry> entries, long lastIndex, Consumer<Outcome<AppliedEntries>> answer) {
    hashes.begin(
        new HashRequest(lastIndex, context.now()),
        known -> {
          StateHash hash = known.isDone() ? known.get().hash() : null;
          boolean continues = lastIndex >= log.base().index();
          answer.accept(Outcome.of(new AppliedEntries(entries, hash, continues)));
        });
  }
}
