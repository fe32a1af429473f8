package raftkv.node;

import java.util.List;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TextFormat;
import raftkv.ports.StateMachine;
import raftkv.ports.Transport;
import raftkv.raft.NodeId;
import raftkv.raft.Notice;

/** Logs the events of the Raft core, and what the node waits for. Owned by the loop. */
final class NoticeLog {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long REPEAT_NANOS = 5_000_000_000L;

  /** How often an unchanged warning is repeated. */
  private static final long WARNING_NANOS = 60_000_000_000L;

  /** Longer than an election, and than the difference between the starts of a cluster's nodes. */
  private static final long OUTAGE_NANOS = 10_000_000_000L;

  private final NodeContext context;
  private final Transport transport;
  private final StateMachine machine;
  final LeaderHistory leaders;
  private long startedNanos;

  /** The entries to replay from this node's own log; a snapshot from a peer adds none. */
  private long entriesToReplay;

  private @Nullable NodeId lastLeader;

  /** When this node last knew a leader, or else started. */
  private long lastLedNanos;

  private long replayedNanos = -1;
  private boolean ready;
  private String lastWarning = "";
  private long warnedNanos;
  private long nextTimeoutLineNanos = Long.MIN_VALUE;

  /**
   * The time until which the line "no leader can ever be elected" is not repeated (safety rule
   * 5.6).
   */
  private long nextMajorityLostLineNanos = Long.MIN_VALUE;

  NoticeLog(NodeContext context, NodePorts ports) {
    this.context = context;
    this.transport = ports.transport();
    this.machine = ports.machine();
    this.leaders = new LeaderHistory(context);
  }

  /** Starts the timer that logs regularly what the node waits for. */
  void start() {
    startedNanos = context.now();
    lastLedNanos = startedNanos;
    entriesToReplay = Math.max(0, context.state.replayTarget() - machine.appliedIndex());
    context.deadlines.at(context.now() + REPEAT_NANOS, this::onRepeat);
  }

  void write(Notice notice) {
    leaders.noticed(notice);
    if (notice instanceof Notice.WaitingForMembers waiting) {
      boolean first = context.missing().isEmpty() && !waiting.missing().isEmpty();
      context.setMissing(waiting.missing());
      if (first) {
        sayWhatIsMissing();
      }
      return;
    }
    String words = NoticeText.of(notice, lastLeader);
    if (words != null && !throttle(notice)) {
      boolean isLoss =
          notice instanceof Notice.MajorityLost || notice instanceof Notice.EntriesLost;
      Level level = isLoss ? Level.WARN : Level.INFO;
      LOG.log(level, "{} node={} term={}", words, context.self(), context.raft.term());
    } else if (LOG.isDebugEnabled()) {
      LOG.debug("{} node={} term={}", notice, context.self(), context.raft.term());
    }
  }

  /**
   * Returns true for a notice that repeats a recent one, and otherwise starts its interval. Without
   * a leader, every election timeout would log the same line.
   */
  private boolean throttle(Notice notice) {
    if (notice instanceof Notice.MajorityLost) {
      boolean again = context.now() < nextMajorityLostLineNanos;
      nextMajorityLostLineNanos = again ? nextMajorityLostLineNanos : context.now() + WARNING_NANOS;
      return again;
    }
    boolean isLeaderlessTimeout =
        notice instanceof Notice.ElectionTimeout timeout && timeout.leader() == null;
    boolean repeats = isLeaderlessTimeout && context.now() < nextTimeoutLineNanos;
    if (isLeaderlessTimeout && !repeats) {
      nextTimeoutLineNanos = context.now() + REPEAT_NANOS;
    }
    return repeats;
  }

  /** Logs when the node is ready. Called once a turn. */
  void check(boolean hasServed) {
    leaders.check();
    NodeId leader = context.raft.leader();
    if (leader != null) {
      lastLeader = leader;
      lastLedNanos = context.now();
      nextMajorityLostLineNanos = Long.MIN_VALUE;
      nextTimeoutLineNanos = Long.MIN_VALUE;
      context.setMissing(List.of());
    }
    if (replayedNanos < 0 && machine.appliedIndex() >= context.state.replayTarget()) {
      replayedNanos = context.now() - startedNanos;
    }
    if (!ready
        && hasServed
        && replayedNanos >= 0
        && leader != null
        && context.state.refusal() == null) {
      sayReady(leader);
    }
  }

  private void sayReady(NodeId leader) {
    ready = true;
    LOG.info(
        "ready: leader {}, term {}, {}, replayed {} entries in {} node={}",
        leader,
        context.raft.term(),
        machine.summary(),
        TextFormat.count(entriesToReplay),
        TextFormat.seconds(replayedNanos),
        context.self());
  }

  private void onRepeat() {
    context.deadlines.at(context.now() + REPEAT_NANOS, this::onRepeat);
    sayWhatIsMissing();
  }

  private void sayWhatIsMissing() {
    if (context.raft.leader() != null
        || context.members().otherVoters().isEmpty()
        || context.state.refusal() != null
        || context.now() < nextMajorityLostLineNanos) {
      return;
    }
    List<NodeId> missing = context.missing();
    boolean isNewCluster = !missing.isEmpty();
    List<NodeId> named = isNewCluster ? missing : context.members().otherVoters();
    boolean isOutage = context.clusterId() != null && context.now() - lastLedNanos >= OUTAGE_NANOS;
    String text = NoticeText.waiting(named, transport::linkState, isNewCluster);
    boolean warns = isOutage && !isNewCluster;
    if (warns && text.equals(lastWarning) && context.now() - warnedNanos < WARNING_NANOS) {
      return;
    }
    lastWarning = warns ? text : "";
    warnedNanos = context.now();
    LOG.log(
        warns ? Level.WARN : Level.INFO,
        "{} node={} term={}",
        text,
        context.self(),
        context.raft.term());
  }
}
