package raftkv.simulation.check;

import raftkv.raft.Admission;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.NodeId;
import raftkv.raft.VoterIdentity;
import raftkv.raft.Write;
import raftkv.simulation.findings.Violations;

/**
 * Checks admissions (safety rule 5.4): a leader admits an incarnation only once it has caught up,
 * and a node does not claim to be admitted before the ADMIT entry is committed.
 */
final class AdmissionChecker {
  private static final String CHECKER = "admission";

  /** How many entries may be committed while a node catches up with the last ones. */
  private static final long LAP = 200;

  private final Violations violations;
  private final NodeLogs logs;
  private final CommitChecker commits;

  AdmissionChecker(Violations violations, NodeLogs logs, CommitChecker commits) {
    this.violations = violations;
    this.logs = logs;
    this.commits = commits;
  }

  void appended(NodeId node, Write write) {
    for (LogEntry entry : write.entries()) {
      if (entry.kind() == EntryKind.ADMIT && entry.term() == write.hardState().term()) {
        check(node, entry, Admission.decode(entry.body()));
      }
    }
  }

  private void check(NodeId writer, LogEntry entry, Admission admission) {
    boolean proposes = logs.textOf(entry) == null;
    long reach = logs.of(admission.node()).durable.reach();
    if (proposes && reach + LAP < commits.highest()) {
      throw violations.violated(
          CHECKER,
          writer
              + " admits "
              + admission.node()
              + ", which has the log up to "
              + reach
              + ", committed is "
              + commits.highest());
    }
  }

  void said(NodeId node, VoterIdentity said) {
    if (said.admitted()
        && !logs.of(node).configurations.isAdmitted(node, said, commits.highest())) {
      throw violations.violated(CHECKER, "node " + node + " says that it is admitted: " + said);
    }
  }
}
