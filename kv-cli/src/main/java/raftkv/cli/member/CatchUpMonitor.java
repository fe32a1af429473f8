package raftkv.cli.member;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.cli.common.options.RootCommand;
import raftkv.client.MemberCalls;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MemberChangeResult;
import raftkv.proto.kv.v1.MembersResponse;

/**
 * Follows a member after a change until it has caught up and, unless it is a replica, counts as a
 * voter. The leader does the work, so interrupting the command cancels nothing.
 */
final class CatchUpMonitor {
  private static final long POLL_NANOS = 100_000_000L;
  private static final long NOTE_GAP_NANOS = 2_000_000_000L;

  private final RootCommand context;
  private final MemberCalls calls;
  private final int nodeId;

  /** A member that stores this entry has everything up to the change. */
  private final long changeIndex;

  private long configurationIndex;
  private List<Member> members;
  private String lastNote = "";
  private long nextNoteNanos = System.nanoTime();

  CatchUpMonitor(RootCommand context, MemberCalls calls, int nodeId, MemberChangeResult change) {
    this.context = context;
    this.calls = calls;
    this.nodeId = nodeId;
    this.changeIndex = change.getConfigurationIndex();
    this.configurationIndex = change.getConfigurationIndex();
    this.members = change.getMembersList();
  }

  /** Waits, prints the report, and returns the exit code. */
  int await(RemainingTime time, ChangeReport report) {
    Optional<Member> member = member();
    while (member.isPresent() && !isDone(member.get()) && !time.isOver()) {
      showProgress(member.get());
      LockSupport.parkNanos(POLL_NANOS);
      refresh();
      member = member();
    }
    report.print(configurationIndex, members);
    if (member.isEmpty()) {
      context.note("node " + nodeId + " was removed while it was catching up");
      return ExitCode.NOT_MET;
    }
    if (!isDone(member.get())) {
      context.note(
          "timed out, but the change is committed and continues; follow it with 'kv-cli member"
              + " list'. "
              + progress(member.get()));
      return ExitCode.UNAVAILABLE;
    }
    return ExitCode.DONE;
  }

  private Optional<Member> member() {
    return MemberText.find(members, nodeId);
  }

  /** Keeps the last view if the request fails: an election does not stop the catch-up. */
  private void refresh() {
    MembersResponse list = Futures.orNull(calls.list());
    if (list != null && list.getFromLeader()) {
      configurationIndex = list.getConfigurationIndex();
      members = list.getMembersList();
    }
  }

  private boolean isDone(Member member) {
    return member.getReachable()
        && member.getMatchIndex() >= changeIndex
        && (MemberText.isReplica(member) || member.getCounts());
  }

  private void showProgress(Member member) {
    String note = progress(member);
    if (!note.equals(lastNote) && System.nanoTime() - nextNoteNanos >= 0) {
      context.note(note);
      lastNote = note;
      nextNoteNanos = System.nanoTime() + NOTE_GAP_NANOS;
    }
  }

  private String progress(Member member) {
    String node = "node " + nodeId + ": ";
    if (!member.getReachable()) {
      return node + "waiting for a connection to " + member.getEndpoint();
    }
    String waitsFor = MemberText.progress(member);
    return node
        + (waitsFor.isEmpty() ? "catching up" : waitsFor)
        + " (lag "
        + member.getLag()
        + ")";
  }
}
