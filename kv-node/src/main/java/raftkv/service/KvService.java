package raftkv.service;

import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.ReadRequest.Stale;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.EventLoop;
import raftkv.ports.MemoryPlan;
import raftkv.ports.ValueStore;
import raftkv.ports.Worker;
import raftkv.raft.Bytes;
import raftkv.service.activity.Activity;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.Permit;
import raftkv.state.KvStateMachine;
import raftkv.state.ReadView;
import raftkv.state.model.Access;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Rejection;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnRules;

/** Serves writes, reads and lease requests for one caller at a time. Called on the loop. */
public final class KvService {
  /** The units of {@link ReadView} work per turn in production: a millisecond or two. */
  public static final long READ_WORK_PER_TURN = 4_096;

  /** The widest write window: about 3,000 small puts, 8 MiB, or 16,000 keys. */
  public static final long WRITE_WINDOW_COST = 1 << 17;

  /** The size of commands that one unit of cost admits. */
  private static final int BYTES_PER_COST = 64;

  /** The heap of the largest read that waits for the node without being charged. */
  private static final long MAX_UNPARKED_BYTES = MemoryPlan.WAITING_REQUEST_BYTES + 512;

  /** How long a request waits for the state that can verify its caller. */
  private static final long CATCH_UP_NANOS = 2_000_000_000L;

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

  /** Turns the result of a read-only transaction into a response. It may run on the read worker. */
  public interface TxnResponse<H, A> {
    /** Builds the response from its arguments alone. */
    Draft<A> of(TxnResult.Branch result, H header) throws Rejection;
  }

  /**
   * What reads run on.
   *
   * @param worker runs the reads that exceed {@code workPerTurn}
   * @param queuedLoads the number of reads that may wait for values from the disk
   */
  public record Reads(ValueStore values, Worker worker, long workPerTurn, int queuedLoads) {}

  /**
   * The limits of the {@link WriteWindow}.
   *
   * @param maxCost the cost of the writes in flight. The last write may exceed it
   * @param maxWaitingBytes the heap of waiting writes. A client's first one may use an eighth more
   */
  public record Writes(long maxCost, long maxWaitingBytes) {
    /** The production limits. The writes in flight take at most 1/64 of the heap. */
    public static Writes forHeap(long heapBytes) {
      long cost = Math.min(WRITE_WINDOW_COST, heapBytes / 64 / BYTES_PER_COST);
      return new Writes(cost, MemoryPlan.queuedWrites(heapBytes));
    }
  }

  private final Requests requests;
  private final KvStateMachine machine;
  private final OutboundBudget budget;
  private final ReadScheduler scheduler;
  private final WatchStarts watchStarts;
  private final WriteWindow window;
  private final Activity activity;
  private long lastTicket;

  /** Creates the service of a node. */
  public KvService(
      Requests requests,
      KvStateMachine machine,
      EventLoop loop,
      OutboundBudget budget,
      Reads reads,
      Writes writes) {
    this.requests = requests;
    this.machine = machine;
    this.budget = budget;
    this.activity = new Activity(loop);
    this.watchStarts = new WatchStarts(machine);
    this.window = new WriteWindow(requests, loop, watchStarts, writes);
    Worker worker = reads.values.reading(reads.worker);
    ValueLoader loader =
        new ValueLoader(loop, reads.values, worker, machine.valueCache(), reads.queuedLoads);
    this.scheduler = new ReadScheduler(requests, loop, worker, loader, reads.workPerTurn);
  }

  public ValueLoader loader() {
    return scheduler.loader;
  }

  public OutboundBudget budget() {
    return budget;
  }

  public Activity activity() {
    return activity;
  }

  public WatchStarts watchStarts() {
    return watchStarts;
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
    exchange.run(() ->
        start(
            command,
            routing,
            acknowledge,
            deadlineNanos,
            exchange,
            result -> Draft.of(response.apply(result))));
  }

  /**
   * Replicates a transaction without identity, and acknowledges it once it is applied here. Only
   * the outbound budget limits its result, and only this node loads its values.
   */
  public <A> void transact(
      TxnBranches branches,
      long deadlineNanos,
      Responder<A> responder,
      Function<Txn.Done, Draft<A>> response) {
    Exchange<A> exchange = exchange(responder);
    exchange.run(() ->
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
    boolean mayBeWithheld = branches.readsValues() || branches.hasManyResults();
    if (!mayBeWithheld) {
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
    exchange.measure(Activity.Operation.WRITE);
    exchange.setCommand(command);
    exchange.setIdentity(command.identity());
    boolean identified = command.identity() != null;
    Consumer<KvCommand> propose =
        decoded -> {
          Bytes encoded =
              CommandCodec.encode(decoded, exchange.responder.credentials().principal(machine));
          exchange.setEncoded(encoded);
          WriteRequest request =
              new WriteRequest(
                  encoded, identified, routing, deadlineNanos, exchange.responder::isAbandoned);
          long ticket = decoded instanceof Txn txn ? txn.ticket() : Txn.NO_TICKET;
          new PendingWrite<>(scheduler, machine, request, acknowledge, ticket, exchange, response)
              .start(decoded, window);
        };
    // Rights are checked at apply. An earlier copy may have been applied (safety rule 14.4).
    Refusal.Fate fate = identified ? Refusal.Fate.UNKNOWN : Refusal.Fate.NOT_APPLIED;
    Credentials caller = exchange.responder.credentials();
    if (caller.isAheadOf(machine) || Permit.USER.refusalOf(caller, machine) != null) {
      Supplier<KvCommand> waiting = encoded(command, exchange);
      recheck(Permit.USER, fate, deadlineNanos, exchange, () -> propose.accept(waiting.get()));
    } else {
      propose.accept(command);
    }
  }

  /** Holds a command in encoded form while its request waits (ADR 87). */
  private static Supplier<KvCommand> encoded(KvCommand command, Exchange<?> exchange) {
    Bytes encoded = CommandCodec.encode(command);
    exchange.setEncoded(encoded);
    return () -> CommandCodec.decode(encoded);
  }

  /**
   * Runs the action if the caller qualifies, usually at once. This node may lag, so it refuses only
   * after a linearizable read. The responder gets only a refusal or failure.
   */
  public void whenPermitted(
      Permit permit, long deadlineNanos, Responder<?> responder, Runnable action) {
    Credentials caller = responder.credentials();
    if (caller.needNewerState(machine) || permit.refusalOf(caller, machine) != null) {
      recheck(permit, Refusal.Fate.NOT_APPLIED, deadlineNanos, exchange(responder), action);
    } else {
      action.run();
    }
  }

  private void recheck(
      Permit permit, Refusal.Fate fate, long deadlineNanos, Exchange<?> exchange, Runnable action) {
    catchUp(
        requests,
        deadlineNanos,
        exchange,
        () -> {
          Refusal refusal = permit.enforce(exchange.responder.credentials(), machine);
          if (refusal == null) {
            action.run();
          } else {
            exchange.refuse(refusal.withFate(fate));
          }
        });
  }

  /** Waits briefly for a linearizable state. The request's memory is accounted for meanwhile. */
  static void catchUp(
      Requests requests, long deadlineNanos, Exchange<?> exchange, Exchange.Step step) {
    tryToCatchUp(requests, deadlineNanos, exchange, outcome -> exchange.proceed(outcome, step));
  }

  private static void tryToCatchUp(
      Requests requests, long deadlineNanos, Exchange<?> exchange, Consumer<Outcome<Long>> next) {
    if (exchange.park()) {
      requests.read(
          linearizable(Math.min(deadlineNanos, requests.nowNanos() + CATCH_UP_NANOS)),
          outcome -> {
            exchange.release();
            exchange.run(() -> next.accept(outcome));
          });
    }
  }

  /**
   * Looks something up once the state has the requested consistency. Like all reads, it checks the
   * permit in the state that answers.
   */
  public <A> void read(
      ReadRequest request, Permit permit, Responder<A> responder, Lookup<A> lookup) {
    Exchange<A> exchange = reading(permit, responder);
    if (exchange.admitRead()) {
      read(request, permit, exchange, lookup);
    }
  }

  private <A> void read(
      ReadRequest request, Permit permit, Exchange<A> exchange, Lookup<A> lookup) {
    whenReadable(
        request,
        permit,
        exchange,
        () -> {
          if (!exchange.permits(permit, machine)) {
            return;
          }
          A response = lookup.read(machine);
          long bytes = exchange.responder.sizeOf(response);
          if (exchange.reserve(
              bytes,
              () -> read(repeated(request, requests.nowNanos()), permit, exchange, lookup))) {
            exchange.succeed(response, bytes);
          }
        });
  }

  /**
   * Reads keys once the state has the requested consistency.
   *
   * @param header called on the loop at the moment of which the view shows the state
   */
  public <H, A> void scan(
      ReadRequest request,
      Permit permit,
      Responder<A> responder,
      Supplier<H> header,
      Scan<H, A> scan) {
    fetch(request, permit, responder, header, (view, at) -> Draft.of(scan.read(view, at)));
  }

  /** As {@link #scan}, for a response that contains values. */
  public <H, A> void fetch(
      ReadRequest request,
      Permit permit,
      Responder<A> responder,
      Supplier<H> header,
      Scan<H, Draft<A>> scan) {
    Exchange<A> exchange = reading(permit, responder);
    if (!exchange.admitRead()) {
      return;
    }
    PendingScan<H, A> pending =
        new PendingScan<>(scheduler, machine, request, permit, exchange, header, scan, 0);
    whenReadable(request, permit, exchange, pending::tryOnLoop);
  }

  /** As {@link #fetch}, for a transaction that cannot write. */
  public <H, A> void evaluate(
      ReadRequest request,
      TxnBranches branches,
      Responder<A> responder,
      Supplier<H> header,
      TxnResponse<H, A> response) {
    Exchange<A> exchange = exchange(responder);
    exchange.measure(Activity.Operation.READ);
    exchange.setRange(branches.span());
    if (!exchange.admitRead()) {
      return;
    }
    Supplier<KvCommand> txn = encoded(new Txn(null, branches), exchange);
    Supplier<TxnBranches> decoded = () -> ((Txn) txn.get()).branches();
    Permit permit = (caller, state) -> caller.rights(state).requireReadOnly(decoded.get());
    Scan<H, Draft<A>> scan = (view, at) -> response.of(view.transaction(decoded.get()), at);
    PendingScan<H, A> pending =
        new PendingScan<>(scheduler, machine, request, permit, exchange, header, scan, 0);
    // This node may lag, so only a current state can refuse.
    boolean mayBeTooLong = TxnRules.refusalOf(branches, machine.limits()) != null;
    whenReadable(
        mayBeTooLong ? linearizable(request.deadlineNanos()) : request.withHistory(),
        permit,
        exchange,
        () -> {
          if (mayBeTooLong) {
            TxnRules.checkReadOnly(decoded.get(), machine.limits());
          }
          pending.tryOnLoop();
        });
  }

  /** Runs the action once the state may be read. The responder gets only a refusal or failure. */
  public void whenReadable(ReadRequest request, Responder<?> responder, Runnable action) {
    whenReadable(request, Permit.PUBLIC, exchange(responder), action::run);
  }

  /** The node limits only the number of the reads that wait in it, so large ones are parked. */
  private void whenReadable(
      ReadRequest request, Permit permit, Exchange<?> exchange, Exchange.Step step) {
    Consumer<Outcome<Long>> next =
        outcome -> exchange.proceed(outcome, () -> onReadable(request, permit, exchange, step));
    if (exchange.heapBytes() <= MAX_UNPARKED_BYTES) {
      requests.read(request, next);
    } else if (exchange.park()) {
      requests.read(request, exchange.untilClosed(next));
    }
  }

  /**
   * A restarted node has replayed its log by now, so it needs no quorum for a stale read. But a
   * state that may lag turns a caller away only if no newer one can be had.
   */
  private void onReadable(
      ReadRequest request, Permit permit, Exchange<?> exchange, Exchange.Step step)
      throws Rejection {
    Credentials caller = exchange.responder.credentials();
    boolean isStale = request.consistency() instanceof Stale;
    if (isStale && caller.needNewerState(machine)) {
      catchUp(requests, request.deadlineNanos(), exchange, step);
    } else if (isStale && permit.refusalOf(caller, machine) != null) {
      tryToCatchUp(
          requests,
          request.deadlineNanos(),
          exchange,
          outcome -> {
            if (exchange.permits(permit, machine)) {
              exchange.proceed(outcome, step);
            }
          });
    } else {
      step.run();
    }
  }

  /** Asks the leader for the remaining time of a lease, or renews it. For small responses only. */
  public <A> void lease(
      LeaseRequest request, Responder<A> responder, Function<LeaseRequest.LeaseTime, A> response) {
    activity.count(Activity.Operation.OTHER, responder.credentials(), null, 0, 0);
    whenLeaseKnown(request, false, responder, time -> responder.succeed(response.apply(time)));
  }

  /**
   * As {@link #lease}, for a request that continues. The responder gets only a refusal or failure.
   *
   * @param withState see {@link #askForLease}
   */
  public void whenLeaseKnown(
      LeaseRequest request,
      boolean withState,
      Responder<?> responder,
      Consumer<LeaseRequest.LeaseTime> action) {
    Permit permit = request.renew() ? Permit.lease(request.lease(), Access.WRITE) : Permit.USER;
    whenPermitted(
        permit,
        request.deadlineNanos(),
        responder,
        () -> askLeader(request, withState, responder, action));
  }

  /**
   * Sends a lease request to the leader, without checking the caller.
   *
   * @param withState whether a linearizable read runs at the same time. After a success, a stale
   *     read then shows the current keys of the lease
   */
  public void askForLease(
      LeaseRequest request, boolean withState, Consumer<Outcome<LeaseRequest.LeaseTime>> answer) {
    if (withState) {
      TimeAndState both = new TimeAndState(answer);
      requests.read(linearizable(request.deadlineNanos()), both::onState);
      requests.lease(request, both::onTime);
    } else {
      requests.lease(request, answer);
    }
  }

  /** Passes on the time of a lease once a read has ended too, or the refusal of either. */
  private static final class TimeAndState {
    private final Consumer<Outcome<LeaseRequest.LeaseTime>> answer;
    private @Nullable Outcome<LeaseRequest.LeaseTime> time;
    private @Nullable Outcome<Long> state;

    TimeAndState(Consumer<Outcome<LeaseRequest.LeaseTime>> answer) {
      this.answer = answer;
    }

    void onTime(Outcome<LeaseRequest.LeaseTime> outcome) {
      time = outcome;
      answerIfComplete();
    }

    void onState(Outcome<Long> outcome) {
      state = outcome;
      answerIfComplete();
    }

    private void answerIfComplete() {
      if (time != null && state != null) {
        Refusal unreadable = state.refusal();
        answer.accept(time.isDone() && unreadable != null ? Outcome.refused(unreadable) : time);
      }
    }
  }

  private void askLeader(
      LeaseRequest request,
      boolean withState,
      Responder<?> responder,
      Consumer<LeaseRequest.LeaseTime> action) {
    Exchange<?> exchange = exchange(responder);
    askForLease(
        request,
        withState,
        outcome -> exchange.proceed(outcome, () -> action.accept(outcome.get())));
  }

  /** Wraps the callback of any other request to the node, so that it fails only this request. */
  public <T> Consumer<T> contain(Responder<?> responder, Consumer<T> callback) {
    return value -> exchange(responder).run(() -> callback.accept(value));
  }

  private <A> Exchange<A> exchange(Responder<A> responder) {
    return new Exchange<>(responder, budget.limits(), activity);
  }

  private <A> Exchange<A> reading(Permit permit, Responder<A> responder) {
    Exchange<A> exchange = exchange(responder);
    exchange.measure(Activity.Operation.READ);
    exchange.setRange(permit.keys());
    return exchange;
  }

  /** The read that waits until this node has applied a committed entry. */
  static ReadRequest applied(long index, long deadlineNanos) {
    return new ReadRequest(new Stale(index, 0), deadlineNanos);
  }

  static ReadRequest linearizable(long deadlineNanos) {
    return new ReadRequest(new ReadRequest.Linearizable(), deadlineNanos);
  }

  /**
   * The request that resumes a read after a wait. A linearizable read was confirmed already, so any
   * later state will do; but the node may have been fenced since.
   */
  static ReadRequest repeated(ReadRequest request, long nowNanos) {
    Stale consistency = request.consistency() instanceof Stale stale ? stale : new Stale(0, 0);
    return new ReadRequest(consistency, nowNanos + RequestDeadline.DEFAULT_NANOS);
  }
}
