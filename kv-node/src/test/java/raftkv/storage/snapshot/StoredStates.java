package raftkv.storage.snapshot;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.Settings;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;

/** A real state machine; the test chooses its last index. */
public final class StoredStates {
  static final ClusterId CLUSTER = new ClusterId(7, 9);
  static final long TERM = 3;

  public final KvStateMachine machine = KvStateMachine.empty();

  private StoredStates() {
    List<Settings.Member> members = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      members.add(new Settings.Member(new NodeId(id), new Incarnation(id, id)));
    }
    apply(EntryKind.SETTINGS, new Settings(CLUSTER, members, KvLimits.DEFAULTS.encode()).encode());
  }

  /** The state after that many puts, always the same. */
  public static StoredStates at(long index) {
    return new StoredStates().upTo(index, 20);
  }

  /** Applies puts up to that index, with values of that size. */
  StoredStates upTo(long index, int valueBytes) {
    while (machine.appliedIndex() < index) {
      long next = machine.appliedIndex() + 1;
      String value = (next + ".").repeat(1 + valueBytes / 2).substring(0, valueBytes);
      KvCommand put =
          new Put(
              RequestIdentity.of("client" + next % 3, next),
              Bytes.wrap(("key" + next % 7).getBytes(StandardCharsets.UTF_8)),
              KvValue.text(value));
      apply(EntryKind.COMMAND, CommandCodec.encode(put));
    }
    return this;
  }

  public static FileSnapshotStore.Readers readers() {
    KvStateMachine any = KvStateMachine.empty();
    return new FileSnapshotStore.Readers(any::reader, any::checker);
  }

  private void apply(EntryKind kind, Bytes body) {
    LogPosition position = new LogPosition(machine.appliedIndex() + 1, TERM);
    machine.apply(new EntryCodec().encode(position, kind, body));
  }
}
