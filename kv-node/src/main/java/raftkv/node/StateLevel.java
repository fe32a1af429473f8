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
 * The level of the replicated state, while nodes are replaced one at a time by a newer program. The
 * leader raises it when every member's program knows the new level (safety rule 5.7). Programs that
 * do not know it are refused from the moment at which the entry that raises it is in the log
 * (safety rule 5.8). Owned by the loop.
 */
final class StateLevel {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  /** In this time, the members of a new cluster tell its leader which levels they know. */
  private static final long NEW_CLUSTER_NANOS = 5_000_000_000L;

  /** For this long, a leader that began without data may still skip the delay of a raise. */
  private static final long EARLY_WRITES_NANOS = 10_000_000_000L;

  private static final long NO_DATA = Long.MAX_VALUE;

  /** An entry in the log that raises the level, and may not be applied yet. */
  private record Raise(long index, int level) {}

  private final NodeContext context;
  private final StateMachine machine;
  private final Transport transport;

  /** The raises in the log to levels above {@link #reached}. */
  private final Set<Raise> raises = new LinkedHashSet<>();

  /**
   * The first term that may have written data, which an earlier version would need after a
   * rollback. It is 0 for data in a snapshot.
   */
  private long firstDataTerm = NO_DATA;

  /** The level that the links require of peers. */
  private int required = 1;

  /** The highest level that the state has had in this run. It is committed, so it never falls. */
  private int reached;

  /** Whether an operator wants the next raise without the delay. */
  private boolean isFinished;

  private long lookNanos = Long.MIN_VALUE;

  /** The current term, and since when this node knows its leader. */
  private long term;

  private long ledNanos;

  /** Whether this node, as leader, has seen a member that runs an older program. */
  private boolean sawOlderProgram;

  StateLevel(NodeContext context, NodePorts ports) {
    this.context = context;
    this.machine = ports.machine();
    this.transport = ports.transport();
    this.reached = machine.level();
  }

  /** Looks for raises in the log that this run begins with. Blocks; called before the loop runs. */
  void scan(StoredLog log) {
    firstDataTerm = machine.appliedIndex() > 0 ? 0 : NO_DATA;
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
        firstDataTerm = 0;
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
    } else if (level == 0) {
      firstDataTerm = Math.min(firstDataTerm, entry.term());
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
    if (FormatLevel.of(reached).allowsOffers()) {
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

  /** Proposes to raise the level if nothing holds it back. Called once a turn. */
  void check() {
    updateLinks();
    if (mayRise() && (context.raft.leader() == null || term != context.raft.term())) {
      term = context.raft.term();
      ledNanos = context.now();
    }
    context.setLevelRises(rises());
    if (!mayRise() || !context.raft.isLeader() || context.now() < lookNanos) {
      return;
    }
    lookNanos = context.now() + context.config.raft().elections().heartbeatNanos();
    for (MemberLevel member : context.raft.memberLevels()) {
      sawOlderProgram |= member.newestLevel() > 0 && member.newestLevel() < machine.newestLevel();
    }
    if (heldBack().isEmpty()) {
      propose(newestOfAll());
    }
  }

  /**
   * Whether a newer level comes at once, so that requests that need it wait: the raise is on its
   * way through the log, or the cluster is new.
   */
  private boolean rises() {
    if (!mayRise()) {
      return false;
    }
    if (!raises.isEmpty()) {
      return true;
    }
    return firstDataTerm == NO_DATA
        && context.now() - ledNanos < NEW_CLUSTER_NANOS
        && context.raft.memberLevels().stream()
            .noneMatch(member -> member.newestLevel() == machine.level());
  }

  /** Proposes the raise. If a later leader drops the entry, it proposes its own. */
  private void propose(int level) {
    ProposeResult result = context.raft.propose(machine.raiseCommand(level));
    if (result instanceof ProposeResult.Accepted accepted) {
      raises.add(new Raise(accepted.position().index(), level));
      LOG.info("upgrading to format level {}: all members support it {}", level, place());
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
    }
    long held = Long.MAX_VALUE;
    for (MemberLevel member : context.raft.memberLevels()) {
      if (member.newestLevel() < next) {
        return obstacle(member.node(), member.newestLevel());
      }
      held = Math.min(held, member.heldNanos());
    }
    long delay = isNewCluster() || isFinished ? 0 : context.config.upgradeDelayNanos();
    return held >= delay
        ? ""
        : "all members support level "
            + newestOfAll()
            + "; the upgrade starts in "
            + TextFormat.seconds(delay - held);
  }

  /**
   * Whether there is nothing to roll back to: the cluster has no data, or only writes that reached
   * this leader just before it could propose the raise.
   */
  private boolean isNewCluster() {
    return firstDataTerm == NO_DATA
        || (firstDataTerm == term
            && !sawOlderProgram
            && context.now() - ledNanos < EARLY_WRITES_NANOS);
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
