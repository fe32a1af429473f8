package raftkv.node;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TextFormat;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateMachine;
import raftkv.ports.Transport;
import raftkv.raft.DiskSpace;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.MemberLevel;
import raftkv.raft.NodeId;
import raftkv.raft.Notice;
import raftkv.raft.ProposeResult;
import raftkv.raft.Ready;
import raftkv.raft.StoredLog;
import raftkv.raft.Write;

/**
 * Raises the level of the replicated state (safety rule 5.7, ADR 46).
 *
 * <pre>
 *   the state's level   the leader raises it
 *   below the served    at once, because all peers support the served level; clients wait
 *   any other           when all members have supported a newer level for the upgrade delay
 * </pre>
 *
 * <p>Programs that do not know a level are refused as soon as its raise is in the log (safety rule
 * 5.8). Owned by the loop.
 */
final class StateLevel {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  /** A leader of this release proposes the raise as soon as it can confirm a read. */
  private static final long OVERDUE_NANOS = 2_000_000_000L;

  /** An entry in the log that raises the level, and may not be applied yet. */
  private record Raise(long index, int level) {}

  private final NodeContext context;
  private final StateMachine machine;
  private final Transport transport;

  /** The raises in the log to levels above {@link #reached}. */
  private final Set<Raise> raises = new LinkedHashSet<>();

  /** The level that the links require of peers. */
  private int required = 1;

  /** The highest level that the state has had in this run. It is committed, so it never falls. */
  private int reached;

  /** Whether an operator wants the next raise without the delay. */
  private boolean isFinished;

  private long lookNanos = Long.MIN_VALUE;

  /** Since when this node has expected a raise from the leader of {@link #term}. */
  private long expectedNanos;

  private long term;

  StateLevel(NodeContext context, NodePorts ports) {
    this.context = context;
    this.machine = ports.machine();
    this.transport = ports.transport();
    this.reached = machine.level();
  }

  /** Looks for raises in the log that this run begins with. Blocks; called before the loop runs. */
  void scan(StoredLog log) {
    long last = context.raft.view().lastIndex();
    Iterator<LogEntry> entries = log.after(machine.appliedIndex()).iterator();
    for (long index = machine.appliedIndex();
        index < last && highestInLog() < machine.newestLevel();
        index++) {
      look(entries.next());
    }
  }

  /** Called before the links are opened. */
  void start() {
    updateLinks();
  }

  /** Follows the changes to the log. Called before the messages of the same turn are sent. */
  void beforeSending(Ready ready) {
    // A write has no cut for an entry that was truncated before it was written.
    for (Notice notice : ready.notices()) {
      if (notice instanceof Notice.LogTruncated cut) {
        raises.removeIf(raise -> raise.index() >= cut.fromIndex());
      }
    }
    Write write = ready.write();
    if (write != null && mayRise()) {
      if (write.reset() != null) {
        raises.clear();
      }
      write.entries().forEach(this::look);
    }
    updateLinks();
  }

  private void look(LogEntry entry) {
    if (entry.kind() != EntryKind.COMMAND) {
      return;
    }
    int level = machine.levelRaisedBy(entry.body());
    if (level > reached) {
      raises.add(new Raise(entry.index(), level));
    }
  }

  private void updateLinks() {
    if (machine.level() > reached) {
      reached = machine.level();
      raises.removeIf(raise -> raise.level() <= reached);
      isFinished = false;
      LOG.info(
          "the data has format level {}: nodes of a version that does not support it are refused {}",
          reached,
          place());
    }
    if (reached >= FormatLevel.SERVED.number()) {
      context.raft.allowOffers();
    }
    int now = highestInLog();
    if (now != required) {
      required = now;
      transport.requireLevel(now);
    }
  }

  /** The level that the state will have if the whole log commits. */
  private int highestInLog() {
    int highest = reached;
    for (Raise raise : raises) {
      highest = Math.max(highest, raise.level());
    }
    return highest;
  }

  /** Whether this program knows a newer level than the state has. */
  private boolean mayRise() {
    return machine.level() < machine.newestLevel();
  }

  /**
   * Proposes to raise the level if nothing holds it back. Called once a turn.
   *
   * @param hasCaughtUp whether a linearizable read has completed since this node started
   */
  void check(boolean hasCaughtUp) {
    updateLinks();
    checkOverdue(hasCaughtUp);
    if (!mayRise() || !context.raft.hasAppliedFirstEntry() || context.now() < lookNanos) {
      return;
    }
    lookNanos = context.now() + context.config.raft().elections().heartbeatNanos();
    if (heldBack().isEmpty()) {
      propose(machine.isBelowServedLevel() ? machine.servedLevel() : newestOfAll());
    }
  }

  /** A leader of 1.7.0 waits for all members, and then for the delay or the operator. */
  private void checkOverdue(boolean hasCaughtUp) {
    boolean expectsRaise =
        machine.isBelowServedLevel()
            && hasCaughtUp
            && highestInLog() < machine.servedLevel()
            && !context.raft.isLeader()
            && context.hasLeaderContact();
    if (!expectsRaise || term != context.raft.term()) {
      term = context.raft.term();
      expectedNanos = context.now();
    }
    boolean isOverdue = context.now() - expectedNanos >= OVERDUE_NANOS;
    if (isOverdue && !context.state.isRaiseOverdue()) {
      LOG.warn(
          "not serving: the cluster has format level {}, and this version needs {}: run kv-cli"
              + " upgrade finish, or make this node the leader {}",
          machine.level(),
          machine.servedLevel(),
          place());
    }
    context.state.setRaiseOverdue(isOverdue);
  }

  /**
   * Proposes the raise. If a later leader drops the entry, it proposes its own. It may use the
   * disk's reserve, because the deletes that would free space wait for it.
   */
  private void propose(int level) {
    ProposeResult result = context.raft.propose(machine.raiseCommand(level), DiskSpace.RESERVE);
    if (result instanceof ProposeResult.Accepted accepted) {
      raises.add(new Raise(accepted.position().index(), level));
      LOG.info("upgrading to format level {} {}", level, place());
    }
  }

  private int newestOfAll() {
    int newest = machine.newestLevel();
    for (MemberLevel member : context.raft.memberLevels()) {
      newest = Math.min(newest, member.newestLevel());
    }
    return newest;
  }

  /** Skips the delay of the next raise. Returns what else holds the level back, or nothing. */
  String finish() {
    isFinished = true;
    return heldBack();
  }

  /**
   * Why this leader does not raise the level, in a sentence. Empty if nothing holds it back, if the
   * program knows no newer level, and on other nodes.
   */
  String heldBack() {
    if (!mayRise() || !context.raft.isLeader()) {
      return "";
    }
    int next = machine.level() + 1;
    if (!context.raft.hasAppliedFirstEntry() || !context.state.mayGiveResults()) {
      return "the leader is not ready yet";
    } else if (!raises.isEmpty()) {
      return "the upgrade to level " + highestInLog() + " is not committed yet";
    } else if (machine.isBelowServedLevel()) {
      return "";
    }
    long held = Long.MAX_VALUE;
    for (MemberLevel member : context.raft.memberLevels()) {
      if (member.newestLevel() < next) {
        return obstacle(member.node(), member.newestLevel());
      }
      held = Math.min(held, member.heldNanos());
    }
    long delay = isFinished ? 0 : context.config.upgradeDelayNanos();
    return held >= delay
        ? ""
        : "all members support level "
            + newestOfAll()
            + "; the upgrade starts in "
            + TextFormat.seconds(delay - held);
  }

  private static String obstacle(NodeId node, int newestLevel) {
    return newestLevel == 0
        ? "node " + node + " does not respond, and may run an older version"
        : "node " + node + " runs a program that knows level " + newestLevel;
  }

  private String place() {
    return "node=" + context.self() + " term=" + context.raft.term();
  }
}
