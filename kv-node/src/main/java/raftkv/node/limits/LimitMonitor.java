package raftkv.node.limits;

import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.errors.Outcome;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.WriteRequest;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.LimitBook;
import raftkv.ports.StateMachine;
import raftkv.ports.ValueStore;
import raftkv.ports.Written;
import raftkv.raft.Bytes;

/**
 * Writes this node's own commands about limits. Every member reports its heap, and a voter drops
 * history that its disk cannot hold; the leader also drops history by age and for memory. The
 * commands are idempotent and travel like a client's writes. Owned by the loop.
 */
public final class LimitMonitor {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long CHECK_NANOS = 100_000_000L;
  private static final long TIMEOUT_NANOS = 1_000_000_000L;

  /** Near the limit, every put and delete would log a line otherwise. */
  private static final long LOG_NANOS = 10_000_000_000L;

  private final NodeContext context;
  private final StateMachine machine;
  private final ValueStore values;
  private final BiConsumer<WriteRequest, Consumer<Outcome<Written>>> writes;
  private final StoreCapacity capacity;
  private final RevisionTimes times = new RevisionTimes();

  private long nextCheckNanos = Long.MIN_VALUE;
  private long lastFullNanos;
  private boolean loggedFull;

  /** The index of the last command, which must be applied before the next is decided on. */
  private long awaitedIndex;

  private boolean inFlight;

  /** The revision of the last applied trim. It may have dropped nothing, and is not repeated. */
  private long trimmedTo;

  public LimitMonitor(
      NodeContext context,
      NodePorts ports,
      BiConsumer<WriteRequest, Consumer<Outcome<Written>>> writes) {
    this.context = context;
    this.machine = ports.machine();
    this.values = ports.values();
    this.writes = writes;
    this.capacity = new StoreCapacity(context, machine);
  }

  /** Called once a turn. */
  public void check() {
    if (context.now() < nextCheckNanos) {
      return;
    }
    logFullStore();
    LimitBook book = machine.limitBook();
    if (book == null) {
      return;
    }
    nextCheckNanos = context.now() + CHECK_NANOS;
    times.forgetBefore(book.oldestRevision());
    times.record(context.now(), book.newestRevision(), book.historyNanos());
    if (!mayWrite()) {
      return;
    }
    long heap = capacity.ownHeap();
    long oldest = book.oneTrimTowards(oldestToKeep(book));
    if (heap != Long.MAX_VALUE && book.heapOf(context.self()) != heap) {
      write(book.reportCommand(context.self(), heap), () -> {});
    } else if (oldest > book.oldestRevision() && oldest != trimmedTo) {
      write(book.trimCommand(oldest), () -> trimmedTo = oldest);
    }
  }

  private boolean mayWrite() {
    return !inFlight
        && context.raft.leader() != null
        && context.state.mayGiveResults()
        && !context.state.isStopping()
        && context.state.refusal() == null
        && machine.appliedIndex() >= Math.max(awaitedIndex, context.state.replayTarget());
  }

  private long oldestToKeep(LimitBook book) {
    if (!context.members().isVoter(context.self())) {
      // One small replica would cut short every member's history (safety rule 13.18).
      return book.oldestRevision();
    }
    long oldest = Retention.byDisk(book, values.budget().historyBytes());
    if (context.raft.isLeader()) {
      long expired = times.revisionAt(context.now() - book.historyNanos());
      oldest = Math.max(oldest, Retention.byAge(book, expired));
      oldest = Math.max(oldest, Retention.byMemory(book, machine.heapBytes()));
    }
    return oldest;
  }

  private void write(Bytes command, Runnable applied) {
    inFlight = true;
    writes.accept(
        new WriteRequest(command, true, WriteRequest.Routing.ANY, context.now() + TIMEOUT_NANOS),
        outcome -> {
          inFlight = false;
          if (outcome.isDone()) {
            awaitedIndex = Math.max(awaitedIndex, outcome.get().position().index());
            applied.run();
          }
        });
  }

  private void logFullStore() {
    boolean full = capacity.refusal() != null;
    if (full) {
      lastFullNanos = context.now();
    }
    if (full && !loggedFull) {
      loggedFull = true;
      LOG.warn(
          "the store is full: only deletes are accepted, see kv-cli limits node={}",
          context.self());
    } else if (loggedFull && context.now() - lastFullNanos >= LOG_NANOS) {
      loggedFull = false;
      LOG.info("the store is no longer full node={}", context.self());
    }
  }

  public NodeStatus.StoreStatus status() {
    return new NodeStatus.StoreStatus(
        capacity.maxIndexBytes(),
        capacity.maxLeases(),
        capacity.refusal() != null,
        times.ageNanos(context.now()));
  }
}
