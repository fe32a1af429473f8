package raftkv.simulation.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.CopyFailure;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.NodeHeader;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.raft.Bytes;
import raftkv.raft.Xoshiro256;
import raftkv.service.Allowance;
import raftkv.service.Draft;
import raftkv.service.KvService;
import raftkv.service.OutboundBudget;
import raftkv.service.Responder;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.Permit;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Principal;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/**
 * The network between clients and nodes: delivers calls and answers, or loses them. Requests enter
 * a node through the production {@link KvService}. Endpoint 0 is node 1, and so on.
 */
public final class ClientNetwork {
  static final Principal OPERATOR = Principal.operator("operator");

  private static final int WHOLE = 1_000;
  private static final int CONNECTIONS_PER_NODE = 3;

  private final Timeline timeline;
  private final RandomGenerator random;
  private final List<SimNode> nodes;
  private final List<Call> open = new ArrayList<>();
  private final Map<Integer, Connection> connections = new TreeMap<>();
  private Principal defaultCaller = Principal.ANONYMOUS;
  private int calls;
  private int lossRate;

  /** A network to those nodes that loses nothing. */
  public ClientNetwork(Timeline timeline, RandomGenerator random, List<SimNode> nodes) {
    this.timeline = timeline;
    this.random = random;
    this.nodes = nodes;
  }

  /** Sets how many of 1,000 calls, and of 1,000 answers, are lost. */
  public void lossRate(int rate) {
    lossRate = rate;
  }

  /** Sets the caller of all requests that name none. */
  void callAs(Principal caller) {
    defaultCaller = caller;
  }

  Principal defaultCaller() {
    return defaultCaller;
  }

  int count() {
    return nodes.size();
  }

  static String address(int node) {
    return "node" + node + ":" + (9_000 + node);
  }

  /** Handles the end of a process: its open calls fail. */
  public void processEnded(SimNode node) {
    for (Call call : List.copyOf(open)) {
      if (call.node == node && call.served != null) {
        timeline.after(travelNanos(), () -> call.end(lost()));
      }
    }
  }

  private static Reply lost() {
    return new Reply.Failed(null, CopyFailure.lost("no answer"));
  }

  /**
   * Sends a write. There is exactly one reply, at the latest at the timeout. From level 3 on, a
   * write without an identity is acknowledged as in etcd's API.
   */
  void write(int endpoint, Bytes encoded, long timeoutNanos, Consumer<Reply> to) {
    write(defaultCaller, endpoint, encoded, timeoutNanos, to);
  }

  void write(Principal caller, int endpoint, Bytes encoded, long timeoutNanos, Consumer<Reply> to) {
    KvCommand command = CommandCodec.decode(encoded);
    // A raise stands for one that a leader proposes, which has no caller.
    Principal sender = command instanceof RaiseLevel ? Principal.ANONYMOUS : caller;
    Call call = new Call(nodes.get(endpoint), to, timeoutNanos).by(sender);
    boolean likeEtcd = command.identity() == null && call.node.level() >= 3;
    if (likeEtcd && command instanceof Txn txn && !setsTtl(txn.branches())) {
      call.deliver(served ->
          served.service.transact(
              txn.branches(),
              served.answerBy(),
              served,
              done -> Serialized.draft(done).map(served::answered)));
      return;
    }
    call.deliver(served ->
        served.service.write(
            command,
            WriteRequest.Routing.ANY,
            likeEtcd ? KvService.Acknowledge.APPLIED_HERE : KvService.Acknowledge.COMMITTED,
            served.answerBy(),
            served,
            served::answered));
  }

  /** etcd's API has no such put, and the model needs the lease id from the result in the log. */
  private static boolean setsTtl(TxnBranches branches) {
    return Stream.concat(branches.then().stream(), branches.otherwise().stream())
        .anyMatch(step ->
            step instanceof TxnStep.Nested nested
                ? setsTtl(nested.branches())
                : step instanceof TxnStep.Store store && store.lease() == TxnStep.LeaseChange.OWN);
  }

  /** Sends a point read. */
  void read(
      int endpoint,
      ReadRequest.Consistency consistency,
      KvService.Lookup<Object> lookup,
      long timeoutNanos,
      Consumer<Reply> to) {
    new Call(nodes.get(endpoint), to, timeoutNanos)
        .deliver(served ->
            served.service.read(
                new ReadRequest(consistency, served.answerBy()),
                Permit.PUBLIC,
                served,
                machine -> served.answered(lookup.read(machine))));
  }

  /** Sends a read of keys, which may run on the read worker. Its header is the number of leases. */
  <A> void scan(
      int endpoint,
      ReadRequest.Consistency consistency,
      boolean needsHistory,
      KvService.Scan<Integer, Draft<A>> scan,
      long timeoutNanos,
      Consumer<Reply> to) {
    SimNode node = nodes.get(endpoint);
    new Call(node, to, timeoutNanos)
        .deliver(served -> {
          ReadRequest request = new ReadRequest(consistency, served.answerBy());
          served.service.fetch(
              needsHistory ? request.withHistory() : request,
              Permit.PUBLIC,
              served,
              () -> served.answered(node.machine().leases().count()),
              (view, header) -> scan.read(view, (Integer) header.result()).map(header::with));
        });
  }

  /** Sends a user's read of a range. The result is the number of keys. */
  void readRange(
      Principal caller,
      int endpoint,
      ReadRequest.Consistency consistency,
      KeyRange range,
      Consumer<Reply> to) {
    new Call(nodes.get(endpoint), to, Timeline.SECOND)
        .by(caller)
        .deliver(served ->
            served.service.scan(
                new ReadRequest(consistency, served.answerBy()),
                Permit.read(range),
                served,
                () -> served.answered(0L),
                (view, header) -> header.with(view.range(RangeQuery.all(range), 0).count())));
  }

  /** Renews a lease. The result is its time. */
  void renew(int endpoint, long lease, long timeoutNanos, Consumer<Reply> to) {
    new Call(nodes.get(endpoint), to, timeoutNanos)
        .deliver(served ->
            served.service.lease(
                new LeaseRequest(lease, true, served.answerBy()), served, served::answered));
  }

  /** Renews a lease through one node until that succeeds. Gives up if the lease has ended. */
  public void renewAtLast(int endpoint, long lease, Runnable success) {
    renew(
        endpoint,
        lease,
        Timeline.SECOND,
        reply -> {
          if (reply instanceof Reply.Answered) {
            success.run();
          } else if (reply instanceof Reply.Failed(_, var why)
              && !why.reason().equals("LEASE_NOT_FOUND")) {
            timeline.after(10 * Timeline.MILLI, () -> renewAtLast(endpoint, lease, success));
          }
        });
  }

  /** Asks for the node's status: its leader and its applied index. */
  void status(int endpoint, long timeoutNanos, Consumer<Reply> to) {
    Call call = new Call(nodes.get(endpoint), to, timeoutNanos);
    call.deliver(
        served -> served.requests.status(status -> served.succeed(served.answered(status))));
  }

  private long travelNanos() {
    return Xoshiro256.between(random, 100 * Timeline.MICRO, 600 * Timeline.MICRO);
  }

  private boolean loses() {
    return lossRate > 0 && Long.remainderUnsigned(random.nextLong(), WHOLE) < lossRate;
  }

  /** A connection to the process that has this budget. */
  private record Connection(OutboundBudget budget, OutboundBudget.Share share) {}

  /** Calls take turns on a few connections, so they compete both for a share and for the budget. */
  private OutboundBudget.Share nextConnection(SimNode node) {
    OutboundBudget budget = Objects.requireNonNull(node.budget());
    int slot = node.id().value() * CONNECTIONS_PER_NODE + calls++ % CONNECTIONS_PER_NODE;
    Connection connection = connections.get(slot);
    if (connection == null || connection.budget != budget) {
      connection = new Connection(budget, budget.connect());
      connections.put(slot, connection);
    }
    return connection.share;
  }

  /**
   * The node's side of a call. Its response holds outbound memory until the call ends, so a lost
   * response acts like a client that does not read.
   */
  private final class Served implements Responder<Reply.Answered> {
    final Requests requests;
    final KvService service;
    private final Call call;
    private final Allowance allowance;

    Served(Call call, Requests requests) {
      this.call = call;
      this.requests = requests;
      this.service = Objects.requireNonNull(call.node.layer()).service();
      this.allowance = nextConnection(call.node).open(() -> call.answer(lost()));
    }

    long answerBy() {
      return RequestDeadline.answerBy(
          requests.nowNanos(), call.deadlineNanos - timeline.nowNanos());
    }

    Reply.Answered answered(Object result) {
      NodeHeader header = requests.header();
      long index = result instanceof KvAnswer.Result write ? write.index() : header.appliedIndex();
      return new Reply.Answered(Reply.sighting(header), result, index);
    }

    /** The other simulated clients use kv-client's rules. */
    @Override
    public boolean tracksAttempts(RequestIdentity identity) {
      return !RetryingClient.owns(identity);
    }

    @Override
    public long sizeOf(Reply.Answered response) {
      if (response.result() instanceof KvAnswer answer) {
        return AnswerCodec.encode(answer).length();
      }
      return response.result() instanceof Reply.Sized sized ? sized.sizeBytes() : 0;
    }

    @Override
    public Credentials credentials() {
      return Credentials.of(call.caller);
    }

    @Override
    public Allowance allowance() {
      return allowance;
    }

    @Override
    public void succeed(Reply.Answered response) {
      call.answer(response);
    }

    @Override
    public void refuse(Refusal refusal) {
      call.answer(Reply.refused(refusal, requests.header()));
    }

    /** Production contains such a failure; here it fails the seed. */
    @Override
    public void fail(RuntimeException failure) {
      throw failure;
    }
  }

  /** A call that has no reply yet. */
  private final class Call {
    final SimNode node;
    private final Consumer<Reply> to;
    private final long deadlineNanos;
    private final Timeline.Event deadline;
    private Principal caller = defaultCaller;
    private @Nullable Served served;
    private boolean ended;

    Call(SimNode node, Consumer<Reply> to, long timeoutNanos) {
      this.node = node;
      this.to = to;
      this.deadlineNanos = timeline.nowNanos() + timeoutNanos;
      this.deadline = timeline.after(timeoutNanos, () -> end(lost()));
      open.add(this);
    }

    Call by(Principal other) {
      caller = other;
      return this;
    }

    void deliver(Consumer<Served> task) {
      if (!loses()) {
        timeline.after(travelNanos(), () -> arrive(task));
      }
    }

    private void arrive(Consumer<Served> task) {
      Requests requests = node.requests();
      if (ended) {
        return;
      }
      if (requests == null) {
        Reply refused = new Reply.Failed(null, CopyFailure.notSent("connection refused"));
        timeline.after(travelNanos(), () -> end(refused));
        return;
      }
      served = new Served(this, requests);
      task.accept(served);
    }

    /** Sends the answer back. Called on the node's loop. */
    void answer(Reply reply) {
      SimEventLoop loop = node.loop();
      if (loop == null) {
        return;
      }
      loop.onOutwardCall();
      if (loop.isAlive() && !loses()) {
        timeline.after(travelNanos(), () -> end(reply));
      }
    }

    void end(Reply reply) {
      if (!ended) {
        ended = true;
        deadline.cancel();
        open.remove(this);
        if (served != null) {
          served.allowance.close();
        }
        to.accept(reply);
      }
    }
  }
}
