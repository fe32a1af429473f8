package raftkv.storage;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Disk;
import raftkv.ports.EntryCodec;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateHash;
import raftkv.ports.ValueStore;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.HardState;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.Settings;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.Write;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Compact;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.storage.values.FileValueStore;
import raftkv.storage.values.ValueFiles;
import raftkv.values.ValueHandle;

/** A {@link StoredNode} that applies its log, with small files and no value cache. */
final class ValueNode {
  static final int FILE_BYTES = 4 << 10;
  static final HardState VOTE = new HardState(1, null, new Incarnation(1, 1), false);

  final StoredNode node;
  final KvStateMachine machine;
  final ValueFiles files;
  final ValueStore values;
  private long ticket;

  /** Starts from the disk, and replays the whole log. */
  ValueNode(Disk disk) {
    node = new StoredNode(disk);
    machine = node.machine;
    files = node.directory.values();
    files.configure(FILE_BYTES, 2);
    values = new FileValueStore(files, Runnable::run, Runnable::run);
    if (node.first != null && node.first.reset() != null) {
      write(node.first.reset(), List.of());
    }
    for (LogEntry entry : node.durable.entries()) {
      if (entry.index() > machine.appliedIndex()) {
        apply(entry);
      }
    }
  }

  /** Starts a node of a new cluster at that level. */
  static ValueNode formed(Disk disk, int level) {
    ValueNode node = new ValueNode(disk);
    node.commit(settings());
    node.commit(raise(level));
    return node;
  }

  static LogEntry settings() {
    List<Settings.Member> members = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      members.add(new Settings.Member(new NodeId(id), new Incarnation(id, id)));
    }
    Settings settings = new Settings(new ClusterId(7, 9), members, KvLimits.DEFAULTS.encode());
    return new EntryCodec().encode(new LogPosition(1, 1), EntryKind.SETTINGS, settings.encode());
  }

  static KvCommand raise(int level) {
    return new RaiseLevel(level, ModelLimits.withHistory(2_000));
  }

  static Bytes key(int number) {
    return KvValue.text("key" + number).bytes();
  }

  static KvValue value(long seed, int length) {
    byte[] value = new byte[length];
    new Random(seed).nextBytes(value);
    return KvValue.bytes(value);
  }

  LogEntry next(KvCommand command) {
    return next(EntryKind.COMMAND, CommandCodec.encode(command));
  }

  LogEntry next(EntryKind kind, Bytes body) {
    return new EntryCodec().encode(new LogPosition(machine.appliedIndex() + 1, 1), kind, body);
  }

  /** Stores a value that is derived from its log index. */
  void put(int key, int length) {
    commit(new Put(null, key(key), value(machine.appliedIndex() + 1, length)));
  }

  void commit(KvCommand command) {
    commit(next(command));
  }

  void commit(LogEntry entry) {
    write(null, List.of(entry));
    apply(entry);
  }

  private void write(@Nullable SnapshotMeta reset, List<LogEntry> entries) {
    node.wal.append(new Write(++ticket, VOTE, reset, 0, entries, 0));
    node.run();
  }

  private void apply(LogEntry entry) {
    values.loader().execute(() -> machine.apply(entry));
    machine.valueCache().place(node.wal::locate);
    machine.valueCache().trim(0);
  }

  void dropHistory() {
    commit(new Compact(null, machine.history().newest()));
  }

  /** Writes a checkpoint, and drops the log before it. */
  SnapshotStore.Saved checkpoint() {
    List<SnapshotStore.Saved> saved = new ArrayList<>();
    node.snapshots.save(machine.captureState(), 1, saved::add);
    node.run();
    if (saved.get(0) instanceof SnapshotStore.Saved.Durable) {
      node.wal.compact(machine.appliedIndex());
      node.run();
    }
    for (ValueHandle stored = values.pollStored(); stored != null; stored = values.pollStored()) {
      stored.evict();
    }
    return saved.get(0);
  }

  /** Reads a source to its end, or as far as it can be sent. */
  byte[] drain(SnapshotSource source) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    int before;
    do {
      before = all.size();
      source.read(
          before,
          7_001,
          piece -> all.writeBytes(piece == null ? new byte[0] : piece.toByteArray()));
      node.run();
    } while (all.size() > before);
    source.close();
    node.run();
    return all.toByteArray();
  }

  byte[] stream() {
    return drain(node.snapshots.open(node.snapshots.newest()));
  }

  SnapshotStore.Received install(SnapshotFile offered, byte[] stream) {
    List<SnapshotStore.Received> received = new ArrayList<>();
    SnapshotStore.Incoming incoming = node.snapshots.receive(offered, machine.captureState());
    incoming.take(Bytes.wrap(stream), () -> {});
    incoming.finish(received::add);
    node.run();
    if (received.get(0) instanceof SnapshotStore.Received.Durable durable) {
      machine.release();
      node.snapshots.load(durable.file(), machine::restore, node::failed);
      write(offered.meta(), List.of());
      node.wal.compact(machine.appliedIndex());
      node.run();
    }
    return received.get(0);
  }

  /** Reads every current and past value from disk, and returns the hash of what was read. */
  StateHash readAll() {
    List<StateHash> hash = new ArrayList<>();
    if (machine.appliedIndex() > 0) {
      machine.captureState().valueHandles().forEachRemaining(batch -> batch.forEach(files::read));
    }
    values.loader().execute(() -> hash.add(machine.recomputeHash()));
    return hash.get(0);
  }
}
