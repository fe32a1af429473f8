package raftkv.service;

import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.EventLoop;
import raftkv.ports.Refusal;
import raftkv.ports.ValueHandle;
import raftkv.ports.ValueStore;
import raftkv.ports.Worker;
import raftkv.state.KvStateMachine;
import raftkv.state.ReadView;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Rejection;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;

/** Serves writes, reads and lease requests for one caller at a time. Called on the loop. */
public final class KvService {
  /** The level that every state has. */
  public static final int ANY_LEVEL = 1;

  /** The level of history, transactions, leases and watches. */
  public static final int HISTORY_LEVEL = 2;

  /** The units of {@link ReadView} work per turn in production: a millisecond or two. */
  public static final long READ_WORK_PER_TURN = 4_096;

  /** When a write is acknowledged. */
  public enum Acknowledge {
    /** As soon as its result is known. */
    COMMITTED,
    /** Once this node has applied it too, so that its later responses name no lower revision. */
    APPLIED_HERE
  }

  /** A cheap read of the state machine, on the loop. It may be repeated. */
  public interface Lookup<A> {
    /** Builds the response. It shares keys and values with the state instead of copying them. */
    A read(KvStateMachine machine) throws Rejection;
  }

  /** A read of any size. It may be repeated, and may run on the read worker. */
  public interface Scan<H, A> {
    /** Builds the response from its arguments alone. */
    A read(ReadView view, H header) throws Rejection;
  }

  /**
   * What reads run on.
   *
   * @param worker runs the reads that exceed {@code workPerTurn}
   */
  public record Reads(ValueStore values, Worker worker, long workPerTurn) {}

  private final Requests requests;
  private final KvStateMachine machine;
  private final OutboundBudget budget;
  private final ReadScheduler scheduler;
  private long lastTicket;

  /** Creates the service of a node. */
  public KvService(
      Requests requests,
      KvStateMachine machine,
      EventLoop loop,
      OutboundBudget budget,
      Reads reads) {
    this.requests = requests;
    this.machine = machine;
    this.budget = budget;
    Worker worker = reads.values.reading(reads.worker);
    ValueLoader loader = new ValueLoader(loop, reads.values, worker, machine.valueCache());
    this.scheduler = new ReadScheduler(requests, loop, worker, loader, reads.workPerTurn);
  }

  public ValueLoader loader() {
    return scheduler.loader;
  }

  public OutboundBudget budget() {
    return budget;
  }

  /** The thread that serializes large messages. It can read values from disk. */
  public Worker readWorker() {
    return scheduler.worker;
  }

  /**
   * Replicates a command. One that is expected to return values first waits for the memory of its
   * response, because its result cannot be computed a second time.
   */
  public <A> void write(
      KvCommand command,
      WriteRequest.Routing routing,
      Acknowledge acknowledge,
      long deadlineNanos,
      Responder<A> responder,
      Function<KvAnswer, A> response) {
    Exchange<A> exchange = exchange(responder);
    exchange.run(
        () ->
            start(
                command,
                routing,
                acknowledge,
                deadlineNanos,
                exchange,
                result -> Draft.of(response.apply(result))));
  }

  /**
   * Replicates a transaction without identity, and acknowledges it once it is applied here. From
   * level 3 on, only the outbound budget limits its result, and only this node loads its values.
   */
  public <A> void transact(
      TxnBranches branches,
      long deadlineNanos,
      Responder<A> responder,
      Function<Txn.Done, Draft<A>> response) {
    Exchange<A> exchange = exchange(responder);
    exchange.run(
        () ->
            start(
                new Txn(null, branches, ticketFor(branches)),
                WriteRequest.Routing.ANY,
                Acknowledge.APPLIED_HERE,
                deadlineNanos,
                exchange,
                result -> response.apply((Txn.Done) result)));
  }

  /** The node's id sets a ticket apart from those of its peers, and the clock from earlier runs. */
  private long ticketFor(TxnBranches branches) {
    if (machine.level() < ValueHandle.FIRST_LEVEL || !branches.readsValues()) {
      return Txn.NO_TICKET;
    }
    lastTicket = Math.max(lastTicket + 1, requests.nowNanos());
    return lastTicket << Byte.SIZE | requests.header().node().value();
  }

  private <A> void start(
      KvCommand command,
      WriteRequest.Routing routing,
      Acknowledge acknowledge,
      long deadlineNanos,
      Exchange<A> exchange,
      Function<KvAnswer, Draft<A>> response) {
    WriteRequest request =
        new WriteRequest(
            CommandCodec.encode(command), command.identity() != null, routing, deadlineNanos);
    long ticket = command instanceof Txn txn ? txn.ticket() : Txn.NO_TICKET;
    new PendingWrite<>(scheduler, machine, request, acknowledge, ticket, exchange, response)
        .start(Math.min(machine.expectedResultBytes(command), budget.limits().maxResponseBytes()));
  }

  /** Looks something up once the state has the requested consistency and at least this level. */
  public <A> void read(ReadRequest request, int level, Responder<A> responder, Lookup<A> lookup) {
    read(request, level, exchange(responder), lookup);
  }

  private <A> void read(ReadRequest request, int level, Exchange<A> exchange, Lookup<A> lookup) {
    whenReadable(
        request,
        level,
        exchange,
        () -> {
          A response = lookup.read(machine);
          long bytes = exchange.responder.sizeOf(response);
          if (exchange.reserve(
              bytes, () -> read(repeated(request, requests.nowNanos()), level, exchange, lookup))) {
            exchange.responder.succeed(response);
          }
        });
  }

  /**
   * Reads keys once the state has the requested consistency and at least this level.
   *
   * @param header called on the loop at the moment of which the view shows the state
   */
  public <H, A> void scan(
      ReadRequest request, int level, Responder<A> responder, Supplier<H> header, Scan<H, A> scan) {
    fetch(request, level, responder, header, (view, at) -> Draft.of(scan.read(view, at)));
  }

  /** As {@link #scan}, for a response that contains values. */
  public <H, A> void fetch(
      ReadRequest request,
      int level,
      Responder<A> responder,
      Supplier<H> header,
      Scan<H, Draft<A>> scan) {
    Exchange<A> exchange = exchange(responder);
    PendingScan<H, A> pending =
        new PendingScan<>(scheduler, machine, request, exchange, header, scan, 0);
    whenReadable(request, level, exchange, pending::tryOnLoop);
  }

  /** Runs the action once the state may be read. The responder gets only a refusal or failure. */
  public void whenReadable(
      ReadRequest request, int level, Responder<?> responder, Runnable action) {
    whenReadable(request, level, exchange(responder), action::run);
  }

  private void whenReadable(
      ReadRequest request, int level, Exchange<?> exchange, Exchange.Step step) {
    requests.read(
        request,
        outcome -> exchange.proceed(outcome, () -> requireLevel(request, level, exchange, step)));
  }

  /**
   * A node that has just started may not have applied the entry that raised the level, so only a
   * linearizable read proves that the level is too low.
   */
  private void requireLevel(
      ReadRequest request, int level, Exchange<?> exchange, Exchange.Step step) throws Rejection {
    if (machine.level() >= level) {
      step.run();
    } else if (request.consistency() instanceof ReadRequest.Linearizable) {
      exchange.responder.refuse(Refusal.levelTooLow());
    } else {
      whenReadable(linearizable(request.deadlineNanos()), level, exchange, step);
    }
  }

  /** Asks the leader for the remaining time of a lease, or renews it. For small responses only. */
  public <A> void lease(
      LeaseRequest request, Responder<A> responder, Function<LeaseRequest.LeaseTime, A> response) {
    whenLeaseKnown(request, responder, time -> responder.succeed(response.apply(time)));
  }

  /**
   * As {@link #lease}, for a request that continues. The responder gets only a refusal or failure.
   */
  public void whenLeaseKnown(
      LeaseRequest request, Responder<?> responder, Consumer<LeaseRequest.LeaseTime> action) {
    Exchange<?> exchange = exchange(responder);
    requests.lease(
        request,
        outcome -> {
          Runnable finish = () -> exchange.proceed(outcome, () -> action.accept(outcome.get()));
          if (outcome.isRefusedFor(Refusal.Reason.LEASE_NOT_FOUND)
              && machine.level() < HISTORY_LEVEL) {
            whenReadable(linearizable(request.deadlineNanos()), HISTORY_LEVEL, responder, finish);
          } else {
            finish.run();
          }
        });
  }

  /** Wraps the callback of any other request to the node, so that it fails only this request. */
  public <T> Consumer<T> contain(Responder<?> responder, Consumer<T> callback) {
    return value -> exchange(responder).run(() -> callback.accept(value));
  }

  private <A> Exchange<A> exchange(Responder<A> responder) {
    return new Exchange<>(responder, budget.limits());
  }

  static ReadRequest linearizable(long deadlineNanos) {
    return new ReadRequest(new ReadRequest.Linearizable(), deadlineNanos);
  }

  /**
   * The request that resumes a read after a wait. A linearizable read was confirmed already, so any
   * later state will do; but the node may have been fenced since.
   */
  static ReadRequest repeated(ReadRequest request, long nowNanos) {
    ReadRequest.Stale consistency =
        request.consistency() instanceof ReadRequest.Stale stale
            ? stale
            : new ReadRequest.Stale(0, 0);
    return new ReadRequest(consistency, nowNanos + RequestDeadline.DEFAULT_NANOS);
  }
}
