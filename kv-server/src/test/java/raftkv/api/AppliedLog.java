package raftkv.api;

import java.util.ArrayList;
import java.util.List;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.AppliedEntries;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.EntryCodec;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.Settings;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;

/** Applies the writes of a test to a state machine, as a cluster of one node does. */
final class AppliedLog {
  private final KvStateMachine machine;
  private final List<LogEntry> entries = new ArrayList<>();

  boolean hasLeader = true;
  long compactedIndex;

  /** Applies SETTINGS to the empty state machine. */
  AppliedLog(KvStateMachine machine) {
    this.machine = machine;
    Settings.Member member = new Settings.Member(new NodeId(2), new Incarnation(1, 1));
    Bytes limits = KvLimits.DEFAULTS.encode();
    apply(EntryKind.SETTINGS, new Settings(new ClusterId(1, 2), List.of(member), limits).encode());
  }

  /** Applies a command that no client sends. */
  void apply(KvCommand command) {
    apply(EntryKind.COMMAND, CommandCodec.encode(command));
  }

  Outcome<Written> write(WriteRequest request) {
    Refusal refusal = machine.examine(request.command()).refusal();
    return refusal == null
        ? Outcome.of(apply(EntryKind.COMMAND, request.command()))
        : Outcome.refused(refusal);
  }

  private Written apply(EntryKind kind, Bytes body) {
    LogPosition position = new LogPosition(machine.appliedIndex() + 1, 5);
    LogEntry entry = new EntryCodec().encode(position, kind, body);
    entries.add(entry);
    return new Written(position, machine.apply(entry), false);
  }

  /** Pages have at most two entries, and no hash. */
  Outcome<AppliedEntries> page(long afterIndex, long throughIndex) {
    if (afterIndex < Math.min(throughIndex, compactedIndex)) {
      return Outcome.refused(Refusal.logCompacted(compactedIndex + 1));
    }
    int end = (int) Math.min(throughIndex, afterIndex + 2);
    return Outcome.of(
        new AppliedEntries(
            List.copyOf(entries.subList((int) afterIndex, end)),
            null,
            afterIndex >= compactedIndex));
  }

  /** A read of an index that does not come is refused at once. */
  Outcome<Long> read(ReadRequest request) {
    if (!hasLeader && request.consistency() instanceof ReadRequest.Linearizable) {
      return Outcome.refused(Refusal.noLeader());
    }
    long applied = machine.appliedIndex();
    return request.consistency() instanceof ReadRequest.Stale stale && stale.minIndex() > applied
        ? Outcome.refused(Refusal.futureIndex(stale.minIndex(), applied))
        : Outcome.of(applied);
  }
}
