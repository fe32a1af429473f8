package raftkv.simulation.check;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.DurableState;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.VoterIdentity;
import raftkv.raft.Write;
import raftkv.simulation.findings.Violations;

/**
 * The log of each node: what it has written, and what is durable. Checks Log Matching: entries with
 * the same index and term are equal on all nodes, and so are the terms of the entries before them.
 */
final class NodeLogs {
  private static final String CHECKER = "log matching";

  /** The log of one node. */
  static final class NodeLog {
    LogCopy written = new LogCopy();
    LogCopy durable = new LogCopy();
    final ArrayDeque<Write> pending = new ArrayDeque<>();

    /** A peer's snapshot that may have replaced the others, but is not reported durable yet. */
    @Nullable LogPosition pendingSnapshot;

    /** The configurations in the written log, which {@link ConfigurationChecker} maintains. */
    final ConfigurationHistory configurations = new ConfigurationHistory();

    /** Entries that the node has received and not written yet. */
    final Set<LogPosition> heard = new HashSet<>();

    /** The durable logs that the node had before: on lost volumes, or as another incarnation. */
    final List<LogCopy> lost = new ArrayList<>();

    /** What was durable on the volume that was kept last. Not every lost volume is kept. */
    LogCopy formerVolume = new LogCopy();

    /** Writes that were pending when that volume was kept. */
    List<Write> formerPending = List.of();

    /** Replaces the log by what a process found at its start. */
    void adopt(DurableState found) {
      LogCopy copy = new LogCopy();
      copy.found(found.base(), found.entries(), found.hardState());
      SnapshotMeta snapshot = found.snapshot();
      copy.snapshot(snapshot == null ? LogPosition.ZERO : snapshot.lastIncluded());
      durable = copy;
      written = durable.copy();
      pending.clear();
      pendingSnapshot = null;
      heard.clear();
    }
  }

  private record Written(long term, long prevTerm, Bytes encoded) {}

  private final Violations violations;
  private final NodeLog[] nodes;
  private final int founders;

  /** By index, then one item a term. */
  private final List<List<Written>> texts = new ArrayList<>();

  private long truncations;

  NodeLogs(Violations violations, int nodeCount, int founders) {
    this.founders = founders;
    this.violations = violations;
    this.nodes = new NodeLog[nodeCount + 1];
    Arrays.setAll(nodes, i -> new NodeLog());
  }

  NodeLog of(NodeId node) {
    return nodes[node.value()];
  }

  /** How often a log was truncated. */
  long truncations() {
    return truncations;
  }

  void appended(NodeId node, Write write) {
    NodeLog log = of(node);
    if (write.cutAt() > 0 && write.cutAt() <= log.written.lastIndex()) {
      truncations++;
    }
    log.written.write(write);
    log.pending.add(write);
    for (LogEntry entry : write.entries()) {
      checkText(entry, log.written.termAt(entry.index() - 1));
    }
  }

  /** The node takes that append in before it begins to write what it brought. */
  void delivered(NodeId node, RaftMessage.AppendEntries append) {
    Set<LogPosition> heard = of(node).heard;
    heard.removeIf(of(node).written::holds);
    append.entries().forEach(entry -> heard.add(entry.position()));
  }

  private void checkText(LogEntry entry, long prevTerm) {
    while (texts.size() <= entry.index()) {
      texts.add(new ArrayList<>(1));
    }
    List<Written> texts = this.texts.get((int) entry.index());
    for (Written before : texts) {
      if (before.term == entry.term()) {
        if (!before.encoded.equals(entry.encoded())) {
          throw violations.violated(CHECKER, "two different entries at " + entry);
        }
        if (before.prevTerm != prevTerm && prevTerm != LogCopy.NONE) {
          throw violations.violated(
              CHECKER,
              "in front of " + entry + " stand terms " + before.prevTerm + " and " + prevTerm);
        }
        return;
      }
    }
    texts.add(new Written(entry.term(), prevTerm, entry.encoded()));
  }

  /** The encoding of the first entry that was written with this index and term, or null. */
  @Nullable Bytes textOf(LogEntry entry) {
    if (entry.index() < texts.size()) {
      for (Written written : texts.get((int) entry.index())) {
        if (written.term == entry.term()) {
          return written.encoded;
        }
      }
    }
    return null;
  }

  /** Whether an equal entry was written before. */
  boolean isWritten(LogEntry entry) {
    Bytes text = textOf(entry);
    return text != null && text.equals(entry.encoded());
  }

  void persisted(NodeId node, long ticket) {
    NodeLog log = of(node);
    while (!log.pending.isEmpty() && log.pending.element().ticket() <= ticket) {
      log.durable.write(log.pending.remove());
    }
  }

  /**
   * The node has stored a snapshot. One from a peer replaces all others, also newer ones: the node
   * may have written those from a wrong state.
   */
  void snapshotDurable(NodeId node, LogPosition end, boolean received) {
    of(node).pendingSnapshot = null;
    for (LogCopy copy : List.of(of(node).durable, of(node).written)) {
      if (received) {
        copy.replaceSnapshots(end);
      } else {
        copy.snapshot(end);
      }
    }
  }

  /** The node's volume may come back as it is now. */
  void volumeCopied(NodeId node) {
    NodeLog log = of(node);
    log.formerVolume = log.durable.copy();
    log.formerPending = List.copyOf(log.pending);
  }

  /** The node begins without the log that it had. */
  void wiped(NodeId node) {
    NodeLog log = of(node);
    log.lost.add(log.durable);
    log.written = new LogCopy();
    log.durable = new LogCopy();
    log.pending.clear();
    log.configurations.clear();
  }

  /** Replaces the node's volume by the one that was kept last. */
  void remounted(NodeId node) {
    NodeLog log = of(node);
    LogCopy back = log.formerVolume.copy();
    List<Write> backPending = log.formerPending;
    wiped(node);
    log.durable = back;
    log.written = back.copy();
    log.pending.addAll(backPending);
  }

  /** Whether the node holds the entry durably, or held it on a lost volume. */
  boolean hasHeld(NodeId node, LogPosition position) {
    return hasHeld(node, position, identity -> !identity.incarnation().isNone());
  }

  /** Likewise, under an identity that satisfies the condition. */
  boolean hasHeld(NodeId node, LogPosition position, Predicate<VoterIdentity> condition) {
    Predicate<LogCopy> holds =
        log -> log.holds(position) && condition.test(log.hardState().identity());
    return holds.test(of(node).durable) || of(node).lost.stream().anyMatch(holds);
  }

  /** Checks that a node that sends lost entries to a peer has the anchor (safety rule 6.2). */
  void checkHolds(NodeId node, LogPosition anchor) {
    NodeLog log = of(node);
    boolean holds =
        log.written.holds(anchor) || log.durable.holds(anchor) || log.heard.contains(anchor);
    if (!holds) {
      throw violations.violated(
          CHECKER, "node " + node + " gives text out of a log without " + anchor);
    }
  }

  /** Nodes 1 to this number form the cluster. */
  int founders() {
    return founders;
  }

  int nodeCount() {
    return nodes.length - 1;
  }
}
