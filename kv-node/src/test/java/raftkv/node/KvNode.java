package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.Backup;
import raftkv.node.contract.HashAnswer;
import raftkv.node.contract.HashRequest;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.contract.TransferRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.EntryCodec;
import raftkv.ports.EventLoop;
import raftkv.ports.Fence;
import raftkv.ports.FormatLevel;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateReader;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.DurableState;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.NodeId;
import raftkv.service.auth.RebuildMonitor;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.storage.DataDirectory;
import raftkv.storage.FileFenceStore;
import raftkv.storage.MemoryDisk;
import raftkv.storage.NodeFiles;
import raftkv.storage.PowerCutOutcome;
import raftkv.storage.snapshot.FileSnapshotStore;
import raftkv.storage.snapshot.StoredStates;
import raftkv.storage.values.ValueFiles;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;
import raftkv.values.ValueUnavailable;

/** A node on a {@link MemoryPlatform}, with the requests and inspections that tests need. */
public final class KvNode extends MemoryPlatform {
  KvNode(KvCluster cluster, NodeId id) {
    super(cluster, id);
  }

  /** Gives the node the state that it would have if it had applied the puts of a key wrongly. */
  void diverge(String key) {
    KvStateMachine wrong = newMachine();
    for (LogEntry entry : probe.applied) {
      Bytes body = entry.body();
      if (entry.kind() == EntryKind.COMMAND
          && CommandCodec.decode(body) instanceof Put put
          && put.key().equals(ValueCluster.key(key))) {
        body = TextCommands.encode(key + "=wrong", put.identity());
      }
      wrong.apply(new EntryCodec().encode(entry.position(), entry.kind(), body));
    }
    assertThat(wrong.appliedIndex()).isEqualTo(machine.appliedIndex());
    assertThat(wrong.hash()).isNotEqualTo(machine.hash());
    StateReader reader = machine.reader();
    wrong.captureState().pieces().forEachRemaining(reader::take);
    machine.restore(reader.finish());
  }

  /** Flips a bit of a log entry on the disk. */
  void corruptEntry(long index) {
    LogEntry entry =
        storedLog().entries().toList().stream()
            .filter(one -> one.index() == index)
            .findAny()
            .orElseThrow();
    String body = new String(entry.body().toByteArray(), StandardCharsets.ISO_8859_1);
    for (String name : files(".wal")) {
      byte[] contents = disk.contents(name);
      int at = new String(contents, StandardCharsets.ISO_8859_1).indexOf(body);
      if (at >= 0) {
        contents[at] ^= 1;
        disk.damage(name, contents);
        return;
      }
    }
    throw new AssertionError("entry " + index + " is in no segment");
  }

  List<String> files(String suffix) {
    try {
      return disk.list().stream().filter(name -> name.endsWith(suffix)).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The log that the node would find after a power cut now. */
  DurableState storedLog() {
    DataDirectory copy =
        DataDirectory.open(disk.afterPowerCut(PowerCutOutcome.none()), id, this::warn);
    return NodeFiles.intact(copy, wal, KvStateMachine.empty(), this::warn).durable();
  }

  /** A store without snapshots, for tests of a log repair without a node. */
  public static SnapshotStore emptySnapshotStore(MemoryDisk disk, EventLoop loop) {
    return new FileSnapshotStore(
        new ValueFiles(disk),
        task -> loop.schedule(task, MILLI),
        Runnable::run,
        StoredStates.readers(),
        List.of(),
        warning -> {});
  }

  /** The puts and deletes that the present process has applied, as {@link TextCommands}. */
  public List<String> commands() {
    return commandsAndRaises().stream().filter(text -> !text.startsWith("level=")).toList();
  }

  List<String> commandsAndRaises() {
    return probe.applied.stream().flatMap(entry -> TextCommands.describe(entry).stream()).toList();
  }

  /** The text of a small value, or null. */
  @Nullable String value(String key) {
    KvEntry entry = machine.get(ValueCluster.key(key));
    return entry == null ? null : entry.value().text();
  }

  boolean isAtNewestLevel() {
    return machine.level() == FormatLevel.NEWEST.number();
  }

  /** The fence on the disk, or null. */
  @Nullable Fence storedFence() {
    return FileFenceStore.find(disk);
  }

  boolean isPartial() {
    return FileFenceStore.isPartial(disk);
  }

  /** Called directly after {@link #start}. Returns once the monitor has seen the node's status. */
  RebuildMonitor monitorRebuild(boolean provesMembership) {
    RebuildMonitor monitor = new RebuildMonitor(machine, durable, isPartial(), loop);
    monitor.start(requests(), provesMembership);
    status();
    return monitor;
  }

  /** Stops the node as SIGTERM does. */
  void stop() {
    Answer<Boolean> stopped = new Answer<>();
    stop(() -> stopped.accept(true));
    cluster.await(stopped);
    kill();
  }

  public NodeStatus status() {
    Answer<NodeStatus> answer = new Answer<>();
    requests().status(answer);
    return cluster.await(answer);
  }

  Answer<Outcome<Written>> submit(KvCommand command) {
    Answer<Outcome<Written>> answer = new Answer<>();
    requests()
        .write(
            new WriteRequest(
                CommandCodec.encode(command), false, WriteRequest.Routing.ANY, cluster.deadline()),
            answer);
    return answer;
  }

  /** Sends one of the {@link TextCommands}. The test reads the answer later. */
  public Answer<Outcome<Written>> write(String command) {
    return write(command, true, WriteRequest.Routing.ANY, 5_000);
  }

  public Answer<Outcome<Written>> write(
      String command, boolean identified, WriteRequest.Routing routing, long millis) {
    RequestIdentity identity = identified ? cluster.clients.begin() : null;
    Answer<Outcome<Written>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + millis * MILLI;
    requests()
        .write(
            new WriteRequest(TextCommands.encode(command, identity), identified, routing, deadline),
            outcome -> {
              if (identified && outcome.isDone()) {
                cluster.clients.end(identity);
              }
              answer.accept(outcome);
            });
    return answer;
  }

  /** Sends an encoded command, which the node may send again. */
  Answer<Outcome<Written>> command(Bytes command) {
    Answer<Outcome<Written>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 5_000 * MILLI;
    requests().write(new WriteRequest(command, true, WriteRequest.Routing.ANY, deadline), answer);
    return answer;
  }

  /** A linearizable read. The answer keeps the value that the state machine had at that moment. */
  public ReadOf read(String key) {
    return read(key, new ReadRequest.Linearizable(), 5_000);
  }

  public ReadOf read(String key, ReadRequest.Consistency consistency, long millis) {
    ReadOf read = new ReadOf(this, key);
    long deadline = cluster.time.nowNanos() + millis * MILLI;
    requests().read(new ReadRequest(consistency, deadline), read);
    return read;
  }

  Answer<Outcome<HashAnswer>> stateHash(long index, long millis) {
    Answer<Outcome<HashAnswer>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + millis * MILLI;
    requests().stateHash(new HashRequest(index, deadline), answer);
    return answer;
  }

  public Answer<Outcome<NodeId>> transfer(@Nullable NodeId target) {
    Answer<Outcome<NodeId>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 2_000 * MILLI;
    requests().transfer(new TransferRequest(target, deadline), answer);
    return answer;
  }

  Answer<Outcome<SnapshotFile>> snapshot(long millis) {
    Answer<Outcome<SnapshotFile>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + millis * MILLI;
    requests().snapshot(new SnapshotRequest(deadline), answer);
    return answer;
  }

  void checkpoint() {
    Answer<Outcome<SnapshotFile>> answer = new Answer<>();
    requests().snapshot(new SnapshotRequest(cluster.deadline()), answer);
    assertThat(cluster.await(answer).refusal()).isNull();
  }

  /** Reads a whole backup in pieces of that size. */
  byte[] backup(int pieceBytes) {
    Answer<Outcome<Backup>> answer = new Answer<>();
    requests().backup(new SnapshotRequest(cluster.deadline()), answer);
    Backup backup = cluster.await(answer).get();
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    while (all.size() < backup.file().sizeBytes()) {
      Answer<Bytes> piece = new Answer<>();
      backup.source().read(all.size(), pieceBytes, piece);
      all.writeBytes(cluster.await(piece).toByteArray());
    }
    backup.source().close();
    return all.toByteArray();
  }

  /** Whether a backup can be read to its end. */
  boolean backsUp() {
    return backupFailure().isEmpty();
  }

  Optional<Refusal> backupFailure() {
    Answer<Outcome<Backup>> answer = new Answer<>();
    requests().backup(new SnapshotRequest(cluster.deadline()), answer);
    Backup backup = cluster.await(answer).get();
    Answer<Optional<Refusal>> failure = new Answer<>();
    backup
        .source()
        .read(
            0,
            Integer.MAX_VALUE,
            bytes ->
                failure.accept(
                    bytes == null ? Optional.of(backup.source().failure()) : Optional.empty()));
    cluster.await(failure);
    backup.source().close();
    return failure.get();
  }

  ValueHandle handle(String key) {
    return Objects.requireNonNull(
        Objects.requireNonNull(machine.get(ValueCluster.key(key))).handle());
  }

  /** Flips a bit in the current value of the key. */
  ValueHandle corrupt(String key) {
    return corrupt(handle(key));
  }

  ValueHandle corrupt(ValueHandle handle) {
    byte[] contents = disk.contents(fileOf(handle));
    contents[(int) ValueLocation.offset(handle.location())] ^= 1;
    disk.damage(fileOf(handle), contents);
    return handle;
  }

  String fileOf(ValueHandle handle) {
    return directory().values().nameOf(ValueLocation.file(handle.location()));
  }

  /** Reads as a client would, which reports any damage. Returns null if that fails. */
  byte @Nullable [] read(ValueHandle handle) {
    try {
      return directory().values().read(handle);
    } catch (ValueUnavailable damaged) {
      return null;
    }
  }

  /** Whether the value is intact on disk, and takes no heap. */
  boolean stores(ValueHandle handle) {
    return handle.cached() == null && read(handle) != null;
  }
}
