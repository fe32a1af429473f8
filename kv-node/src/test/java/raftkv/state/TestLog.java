package raftkv.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.EntryCodec;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.Settings;
import raftkv.state.auth.Rights;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.OutcomeQuery;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;

/**
 * A state machine and the log that it applied. After each entry it compares the incremental hash
 * with the recomputed one.
 */
final class TestLog {
  static final ClusterId CLUSTER = new ClusterId(7, 9);

  final List<LogEntry> entries = new ArrayList<>();
  final List<Bytes> answers = new ArrayList<>();
  final KvStateMachine machine = KvStateMachine.empty();

  private boolean checked = true;

  /** Creates a state machine whose first entry is SETTINGS with these limits. */
  static TestLog with(KvLimits limits) {
    TestLog log = new TestLog();
    log.append(EntryKind.SETTINGS, settings(limits).encode());
    return log;
  }

  /** Raises the state to the newest level. */
  TestLog raised(ModelLimits limits) {
    return raised(FormatLevel.NEWEST.number(), limits);
  }

  TestLog raised(int level, ModelLimits limits) {
    apply(new RaiseLevel(level, limits));
    return this;
  }

  static Settings settings(KvLimits limits) {
    List<Settings.Member> members = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      members.add(new Settings.Member(new NodeId(id), new Incarnation(id, id)));
    }
    return new Settings(CLUSTER, members, limits.encode());
  }

  static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  static RequestIdentity simple(String client, long seqNum) {
    return RequestIdentity.of(client, seqNum);
  }

  static RequestIdentity windowed(String client, long seqNum, long ackSeq) {
    return RequestIdentity.of(client, seqNum).withAckSeq(ackSeq);
  }

  /** Turns the comparison of hashes off, for long runs. */
  TestLog unchecked() {
    checked = false;
    return this;
  }

  long nextIndex() {
    return entries.size() + 1L;
  }

  Bytes append(EntryKind kind, Bytes body) {
    LogEntry entry = new EntryCodec().encode(new LogPosition(nextIndex(), 2), kind, body);
    entries.add(entry);
    Bytes answer = machine.apply(entry);
    answers.add(answer);
    if (checked && !machine.hash().equals(machine.recomputeHash())) {
      throw new AssertionError("incremental hash differs after " + entry);
    }
    return answer;
  }

  KvAnswer apply(KvCommand command) {
    return AnswerCodec.decode(append(EntryKind.COMMAND, CommandCodec.encode(command)));
  }

  KvAnswer apply(Principal caller, KvCommand command) {
    return AnswerCodec.decode(append(EntryKind.COMMAND, CommandCodec.encode(command, caller)));
  }

  /**
   * Puts a text that depends only on the sequence number, so that copies of a request have the same
   * payload.
   */
  KvAnswer put(RequestIdentity request, String key) {
    return put(request, key, "value of " + request.seqNum());
  }

  KvAnswer put(RequestIdentity request, String key, String value) {
    return apply(new Put(request, bytes(key), KvValue.text(value)));
  }

  /** Encodes the same put without applying it. */
  Bytes putCommand(@Nullable RequestIdentity request, String key) {
    String value = request == null ? "" : "value of " + request.seqNum();
    return CommandCodec.encode(new Put(request, bytes(key), KvValue.text(value)));
  }

  KvAnswer put(String key, String value) {
    return apply(new Put(null, bytes(key), KvValue.text(value)));
  }

  KvAnswer cancel(RequestIdentity request) {
    return apply(new Cancel(request));
  }

  /** Returns the number of changes of a key, or 0. Shows whether a request took effect twice. */
  long version(String key) {
    KvEntry entry = machine.get(bytes(key));
    return entry == null ? 0 : entry.version();
  }

  RequestOutcome outcome(String client, long seqNum) {
    return outcome(client, seqNum, 0);
  }

  RequestOutcome outcome(String client, long seqNum, long sessionStart) {
    return machine.requestOutcome(
        new OutcomeQuery(bytes(client), seqNum, sessionStart), Rights.UNCHECKED);
  }

  Bytes snapshot() {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    machine.captureState().pieces().forEachRemaining(piece -> all.writeBytes(piece.toByteArray()));
    return Bytes.wrap(all.toByteArray());
  }

  /** Loads a snapshot of the state into a new state machine, which must have the same hash. */
  KvStateMachine reloaded() {
    KvStateMachine copy = KvStateMachine.empty();
    StateReader reader = copy.reader();
    reader.take(snapshot());
    copy.restore(reader.finish());
    assertThat(copy.hash()).isEqualTo(machine.hash()).isEqualTo(copy.recomputeHash());
    return copy;
  }
}
