package raftkv.raft;

import java.util.List;
import java.util.SortedMap;

/**
 * Checks one Ready against the rules for changing the members (safety rules 13.3 to 13.10). Without
 * these checks, most violations would show only after a rare sequence of further faults.
 */
final class MemberCheck {
  private final RaftNode core;
  private final Ready ready;
  private final SortedMap<Long, LogEntry> committed;

  /** Prepares the check. The map has the entries that are committed anywhere in the cluster. */
  MemberCheck(RaftNode core, Ready ready, SortedMap<Long, LogEntry> committed) {
    this.core = core;
    this.ready = ready;
    this.committed = committed;
  }

  /** The CONFIG and ADMIT entries that the Ready writes. */
  static List<LogEntry> changesIn(Ready ready) {
    Write write = ready.write();
    return write == null
        ? List.of()
        : write.entries().stream().filter(MemberCheck::isChange).toList();
  }

  private static boolean isChange(LogEntry entry) {
    return entry.kind() == EntryKind.CONFIG || entry.kind() == EntryKind.ADMIT;
  }

  void check() {
    if (core.isLeader()) {
      Check.that(isVoter(core.self()), "a leader never removes itself");
      changesIn(ready).forEach(this::checkProposal);
    }
    ready.messages().forEach(this::checkMessage);
  }

  private void checkProposal(LogEntry change) {
    // A deposed leader may not know that a later term has committed entries since.
    SortedMap<Long, LogEntry> known = committed.headMap(core.commitIndex() + 1);
    Check.that(
        !known.isEmpty() && known.get(known.lastKey()).term() == change.term(),
        "an entry of its term is committed before " + change);
    for (long index = core.commitIndex() + 1; index < change.index(); index++) {
      Check.that(!isChange(core.log().entry(index)), "no change is pending before " + change);
    }
  }

  private void checkMessage(Envelope envelope) {
    RaftMessage message = envelope.message();
    if (message instanceof RaftMessage.AppendEntries append && !isVoter(envelope.to())) {
      Check.that(
          append.entries().stream().allMatch(entry -> committed.containsKey(entry.index())),
          "only voters receive uncommitted entries");
    } else if (message instanceof RaftMessage.PreVote
        || message instanceof RaftMessage.RequestVote) {
      Check.that(isVoter(core.self()) && core.removedAt() == 0, "only voters campaign");
    }
  }

  private boolean isVoter(NodeId node) {
    return core.configuration().voters().contains(node);
  }
}
