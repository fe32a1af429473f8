package raftkv.simulation.node;

import java.util.List;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.EntryCodec;
import raftkv.ports.FormatLevel;
import raftkv.ports.LeaseBook;
import raftkv.ports.LimitBook;
import raftkv.ports.StateCapture;
import raftkv.ports.StateHash;
import raftkv.ports.StateImage;
import raftkv.ports.StateMachine;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.NodeId;
import raftkv.simulation.net.Program;
import raftkv.simulation.values.ValueChecker;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.values.ValueCache;
import raftkv.values.ValueHandle;
import raftkv.values.ValuesNotLoaded;

/** Reports what the production state machine applies, and can flip a bit of its memory. */
final class ObservedStateMachine implements StateMachine {

  private final KvStateMachine machine;
  private final Program program;
  private final NodeId node;
  private final PortObserver observer;
  private final ValueChecker values;
  private final HeapChecker heap;
  private boolean flipPending;

  ObservedStateMachine(
      KvStateMachine machine, Program program, NodeEnvironment environment, HeapChecker heap) {
    this.machine = machine;
    this.program = program;
    this.node = environment.id();
    this.observer = environment.observer();
    this.values = environment.values();
    this.heap = heap;
  }

  /**
   * Flips a bit of the value that the next put without an identity stores. Such a put is never a
   * duplicate, so the state is certain to be wrong from then on.
   */
  void flip() {
    flipPending = true;
  }

  /** Whether a bit will flip at a later put. */
  boolean willFlip() {
    return flipPending;
  }

  @Override
  public Examined examine(Bytes command) {
    return machine.examine(command);
  }

  @Override
  public Bytes apply(LogEntry entry) {
    boolean isNewer =
        entry.kind() == EntryKind.COMMAND && levelRaisedBy(entry.body()) > newestLevel();
    if (isNewer) {
      throw new StorageFailure(ExitCode.NEWER_FORMAT, "entry " + entry + " is of a newer version");
    }
    heap.beforeApply(machine);
    Bytes answer;
    try {
      answer = machine.apply(flipPending ? flipped(entry) : entry);
    } catch (ValuesNotLoaded paused) {
      values.applyPaused(CommandCodec.decode(entry.body()));
      throw paused;
    }
    heap.afterApply(machine);
    observer.applied(node, entry, answer, machine.hash(), machine.onlineLimits());
    return answer;
  }

  /** A flipped bit in such a value would look like damage to the log's copy. */
  private boolean isKeptInLog(Put put) {
    return FormatLevel.of(level()).storesValuesOnDisk()
        && put.value().bytes().length() >= ValueHandle.MIN_BYTES;
  }

  private LogEntry flipped(LogEntry entry) {
    if (entry.kind() != EntryKind.COMMAND
        || !(CommandCodec.decode(entry.body()) instanceof Put put)
        || put.identity() != null
        || isKeptInLog(put)
        || machine.denialOf(entry.body()) != null) {
      return entry;
    }
    flipPending = false;
    observer.flipped(node);
    String value = String.valueOf(put.value().text());
    KvValue other = KvValue.text((char) (value.charAt(0) ^ 1) + value.substring(1));
    Bytes body =
        CommandCodec.encode(new Put(null, put.key(), other), CommandCodec.callerOf(entry.body()));
    return new EntryCodec().encode(entry.position(), entry.kind(), body);
  }

  @Override
  public long appliedIndex() {
    return machine.appliedIndex();
  }

  @Override
  public StateHash hash() {
    return machine.hash();
  }

  @Override
  public StateCapture captureState() {
    return heap.capture(machine);
  }

  @Override
  public StateReader reader() {
    return machine.reader();
  }

  @Override
  public StateReader checker() {
    return machine.checker();
  }

  @Override
  public void restore(StateImage image) {
    machine.restore(image);
    observer.restored(node, machine.appliedIndex(), machine.hash());
  }

  @Override
  public @Nullable Bytes answerTo(Bytes command) {
    return machine.answerTo(command);
  }

  @Override
  public int level() {
    return machine.level();
  }

  @Override
  public int newestLevel() {
    return program.newestLevel();
  }

  @Override
  public int servedLevel() {
    return program.servedLevel();
  }

  @Override
  public Bytes raiseCommand(int level) {
    return CommandCodec.encode(new RaiseLevel(level, program.limits()));
  }

  @Override
  public int levelRaisedBy(Bytes command) {
    return machine.levelRaisedBy(command);
  }

  @Override
  public Bytes marked(Bytes command, Mark mark) {
    return machine.marked(command, mark);
  }

  @Override
  public @Nullable Mark markOf(Bytes command) {
    return machine.markOf(command);
  }

  @Override
  public long allocatedBytes() {
    return machine.allocatedBytes();
  }

  @Override
  public void pin() {
    machine.pin();
  }

  @Override
  public long retainedBytes() {
    return machine.retainedBytes();
  }

  @Override
  public long heapBytes() {
    return machine.heapBytes();
  }

  @Override
  public long dataBytes() {
    return machine.dataBytes();
  }

  @Override
  public boolean releaseHistory(boolean evenUnread) {
    return machine.releaseHistory(evenUnread);
  }

  @Override
  public long maxSessionBytes() {
    return machine.maxSessionBytes();
  }

  @Override
  public long checkpointBytes() {
    return machine.checkpointBytes();
  }

  @Override
  public long storedValueBytes() {
    return machine.storedValueBytes();
  }

  @Override
  public @Nullable LimitBook limitBook() {
    return machine.limitBook();
  }

  @Override
  public boolean isAuthEnabled() {
    return machine.isAuthEnabled();
  }

  @Override
  public long tokenKeyIndex() {
    return machine.tokenKeyIndex();
  }

  @Override
  public long tokenKeyCreatedMillis() {
    return machine.tokenKeyCreatedMillis();
  }

  @Override
  public Bytes tokenKeyCommand(RandomGenerator secure, long wallMillis) {
    return machine.tokenKeyCommand(secure, wallMillis);
  }

  @Override
  public LeaseBook leaseBook() {
    return machine.leaseBook();
  }

  @Override
  public String summary() {
    return machine.summary();
  }

  @Override
  public void release() {
    machine.release();
  }

  @Override
  public ValueCache valueCache() {
    return machine.valueCache();
  }

  @Override
  public @Nullable Bytes findValueRead(Bytes command, Predicate<ValueHandle> wanted) {
    return machine.findValueRead(command, wanted);
  }

  @Override
  public List<ValueHandle> valuesNeeded(Bytes command) {
    return machine.valuesNeeded(command);
  }

  @Override
  public List<Bytes> valuesWritten(LogEntry entry, Bytes key) {
    return machine.valuesWritten(entry, key);
  }

  @Override
  public List<ValueHandle> valuesLikelyRead(LogEntry entry) {
    return machine.valuesLikelyRead(entry);
  }
}
