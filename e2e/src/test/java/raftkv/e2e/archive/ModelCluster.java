package raftkv.e2e.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Settings;
import raftkv.state.KvStateMachine;
import raftkv.state.image.KvCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.storage.snapshot.BackupBytes;

/** A cluster's log with its true times. The real state machine supplies the hashes and bases. */
final class ModelCluster {
  private static final long TERM = 2;
  private static final int KEYS = 16;
  private static final NodeId NODE = new NodeId(1);
  private static final Incarnation DATA = new Incarnation(1, 1);

  private final Supplier<KvStateMachine> origin;
  private final Map<String, String> originKeys;
  private final KvStateMachine machine;
  private final long firstIndex;
  private final String firstHash;
  private final List<Write> writes = new ArrayList<>();

  private record Write(String value, long millis, ByteString entry, String hash) {}

  private ModelCluster(Supplier<KvStateMachine> origin, Map<String, String> originKeys) {
    this.origin = origin;
    this.originKeys = originKeys;
    this.machine = origin.get();
    this.firstIndex = machine.appliedIndex();
    this.firstHash = machine.hash().toString();
  }

  static ModelCluster founded() {
    return new ModelCluster(
        () -> {
          KvStateMachine machine = KvStateMachine.empty();
          List<Settings.Member> members = List.of(new Settings.Member(NODE, DATA));
          Settings settings =
              new Settings(new ClusterId(7, 1), members, KvLimits.DEFAULTS.encode());
          apply(machine, EntryKind.SETTINGS, settings.encode());
          RaiseLevel level = RaiseLevel.withDefaults(3, 1 << 20);
          apply(machine, EntryKind.COMMAND, CommandCodec.encode(level, Principal.ANONYMOUS));
          return machine;
        },
        Map.of());
  }

  /** A cluster that is restored from this one's present state, and starts at an index. */
  ModelCluster restored(long start, ClusterId id) {
    long end = lastIndex();
    Membership members = new Membership(id, List.of(new Membership.Named(NODE, DATA, false)));
    return new ModelCluster(
        () -> {
          KvStateMachine restored = twinUntil(end).machine;
          NewBeginning beginning = new NewBeginning((KvCapture) restored.captureState(), e -> true);
          restored.release();
          restored.restore(beginning.at(start, members));
          return restored;
        },
        keysAt(end));
  }

  /** A cluster with the same id, and the same log up to an index. */
  ModelCluster twinUntil(long index) {
    ModelCluster twin = new ModelCluster(origin, originKeys);
    for (Write write : writes.subList(0, (int) (index - firstIndex))) {
      twin.write(write.value(), write.millis());
    }
    return twin;
  }

  void write(String value, long millis) {
    Bytes key = Bytes.wrap(keyOf(lastIndex() + 1).getBytes(UTF_8));
    Bytes put = CommandCodec.encode(new Put(null, key, KvValue.text(value)), Principal.ANONYMOUS);
    ByteString entry = ByteString.copyFrom(apply(machine, EntryKind.COMMAND, put).toByteArray());
    writes.add(new Write(value, millis, entry, machine.hash().toString()));
  }

  private static Bytes apply(KvStateMachine machine, EntryKind kind, Bytes body) {
    LogPosition position = new LogPosition(machine.appliedIndex() + 1, TERM);
    LogEntry entry = new EntryCodec().encode(position, kind, body);
    machine.apply(entry);
    return entry.encoded();
  }

  private static String keyOf(long index) {
    return "k" + index % KEYS;
  }

  private Write at(long index) {
    return writes.get((int) (index - firstIndex - 1));
  }

  String id() {
    return String.valueOf(machine.clusterId());
  }

  long firstIndex() {
    return firstIndex;
  }

  long lastIndex() {
    return firstIndex + writes.size();
  }

  ByteString entryAt(long index) {
    return at(index).entry();
  }

  String hashAt(long index) {
    return index == firstIndex ? firstHash : at(index).hash();
  }

  /** When an index was written; 0 for the first, and the end of time for one that was not. */
  long millisAt(long index) {
    return index <= firstIndex ? 0 : index > lastIndex() ? Long.MAX_VALUE : at(index).millis();
  }

  /** The expected keys, worked out without the state machine. */
  Map<String, String> keysAt(long index) {
    Map<String, String> keys = new TreeMap<>(originKeys);
    for (long i = Math.max(firstIndex, index - KEYS) + 1; i <= index; i++) {
      keys.put(keyOf(i), at(i).value());
    }
    return keys;
  }

  byte[] backup() {
    return BackupBytes.of(machine.captureState(), TERM);
  }
}
