package raftkv.admin.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Block;
import raftkv.archive.Mark;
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
import raftkv.state.ArchivedEntries;
import raftkv.state.KvStateMachine;
import raftkv.state.image.KvCapture;
import raftkv.state.image.NewBeginning;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.storage.snapshot.BackupBytes;

/** The state and the log of a cluster that is backed up and then restored. */
final class OldCluster {
  static final long TERM = 2;

  final KvStateMachine machine = KvStateMachine.empty();

  /** The time of the last mark. Each segment takes a second. */
  Instant now = Instant.parse("2026-12-26T14:00:00Z");

  private final List<LogEntry> unarchived = new ArrayList<>();
  private final List<Block> archived = new ArrayList<>();

  OldCluster() {
    this(new ClusterId(7, 9), 3);
  }

  OldCluster(ClusterId id, int level) {
    Settings.Member member = new Settings.Member(new NodeId(1), new Incarnation(1, 1));
    append(
        EntryKind.SETTINGS, new Settings(id, List.of(member), KvLimits.DEFAULTS.encode()).encode());
    apply(RaiseLevel.withDefaults(level, 1 << 20));
  }

  /** Becomes the cluster that a restore of the present state gives. */
  void continueAsRestored(ClusterId id, long gap) {
    Membership.Named member = new Membership.Named(new NodeId(1), new Incarnation(2, 1), false);
    NewBeginning beginning = new NewBeginning((KvCapture) machine.captureState(), entry -> true);
    machine.restore(beginning.at(index() + gap, new Membership(id, List.of(member))));
  }

  static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(UTF_8));
  }

  long index() {
    return machine.appliedIndex();
  }

  long put(String key, String value) {
    return apply(new Put(null, bytes(key), KvValue.text(value)));
  }

  /** Puts a key under a lease of one minute, which is granted if it is new. */
  long put(String key, String value, long lease) {
    if (machine.leases().get(lease) == null) {
      apply(new GrantLease(null, lease, 60_000));
    }
    TxnStep put =
        new TxnStep.Store(
            bytes(key), KvValue.text(value), false, TxnStep.LeaseChange.ATTACH, lease, false);
    return apply(new Txn(null, new TxnBranches(List.of(), List.of(put), List.of())));
  }

  /** Puts a key with a TTL of its own. */
  long putWithTtl(String key, String value, long ttlMillis) {
    TxnStep put =
        new TxnStep.Store(
            bytes(key), KvValue.text(value), false, TxnStep.LeaseChange.OWN, ttlMillis, false);
    return apply(new Txn(null, new TxnBranches(List.of(), List.of(put), List.of())));
  }

  long change(AuthChange change) {
    return apply(new AuthCommand(change));
  }

  /** Applies a command that must succeed, and returns its index. */
  long apply(KvCommand command) {
    Principal caller = machine.isAuthEnabled() ? Principal.operator("admin") : Principal.ANONYMOUS;
    Bytes answer = append(EntryKind.COMMAND, CommandCodec.encode(command, caller));
    assertThat(AnswerCodec.decode(answer)).isNotInstanceOf(KvAnswer.Refused.class);
    return index();
  }

  private Bytes append(EntryKind kind, Bytes body) {
    LogEntry entry = new EntryCodec().encode(new LogPosition(index() + 1, TERM), kind, body);
    unarchived.add(entry);
    return machine.apply(entry);
  }

  /** Adds a base backup to an archive. The entries that no segment has yet are never archived. */
  Path archiveBase(Path archive) throws IOException {
    unarchived.clear();
    try (ArchiveWriter writer = ArchiveWriter.open(archive)) {
      return backUpTo(writer.basePath(index()));
    }
  }

  /** Adds a segment with the new entries, and one mark at its end. */
  Path archiveLog(Path archive) throws IOException {
    return archiveLog(archive, machine.hash().toString());
  }

  Path archiveLog(Path archive, String hash) throws IOException {
    ByteString entries = ByteString.EMPTY;
    for (LogEntry entry : unarchived) {
      byte[] encoded = ArchivedEntries.redact(entry).encoded().toByteArray();
      entries = entries.concat(ByteString.copyFrom(encoded));
    }
    unarchived.clear();
    now = now.plusSeconds(1);
    Block block = new Block(entries, new Mark(index(), hash, now.toEpochMilli()));
    archived.add(block);
    try (ArchiveWriter writer = ArchiveWriter.open(archive)) {
      return writer.append(machine.clusterId().toString(), false, List.of(block)).path();
    }
  }

  /** Adds one segment with the blocks of all earlier ones, as a merge does. */
  Path archiveAgainAsOne(Path archive) throws IOException {
    try (ArchiveWriter writer = ArchiveWriter.open(archive)) {
      return writer.append(machine.clusterId().toString(), false, archived).path();
    }
  }

  Path backUpTo(Path file) throws IOException {
    return Files.write(file, BackupBytes.of(machine.captureState(), TERM));
  }
}
