package raftkv.node.members;

import java.util.function.Consumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.MemberList;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.node.contract.TransferRequest;
import raftkv.node.requests.RequestRouters;
import raftkv.node.snapshots.SnapshotSending;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.raft.Bytes;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;

/** The entry points of this package for the rest of the node. Owned by the loop. */
public final class Members {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  public final ConfigurationUpdates updates;

  private final NodeContext context;
  private final Consumer<NodeFailure> failures;
  private final MemberReport report;
  private final MemberRouter router;
  private final TransferRouter transfers;
  private final Joiner joiner;
  private final SoleFounder soleFounder;
  private final Suspension suspension;
  private final ForeignDataCheck foreignData;

  public Members(
      NodeContext context,
      NodePorts ports,
      Inbox inbox,
      RequestRouters routers,
      SnapshotSending snapshots) {
    ChangePlanner planner = new ChangePlanner(context, ports);
    this.context = context;
    this.failures = ports.failures();
    this.updates = new ConfigurationUpdates(context, ports.transport());
    this.report = new MemberReport(context.self(), ports.transport(), snapshots);
    this.router = new MemberRouter(context, ports.transport(), routers.reads, planner, report);
    this.transfers = new TransferRouter(context, ports.transport(), routers.transfers, report);
    this.joiner = new Joiner(context, ports);
    this.soleFounder = new SoleFounder(context, ports.transport());
    this.suspension = new Suspension(context, inbox, joiner);
    this.foreignData = new ForeignDataCheck(context, ports.transport());
  }

  /** Called once the transport has started. */
  public void start() {
    joiner.start();
    suspension.start();
    foreignData.start();
  }

  /** Starts or stops serving if this node's standing has changed. */
  public void checkStanding() {
    suspension.check();
  }

  /** See {@link Requests#onSuspension}. Can be called from any thread. */
  public void onSuspension(Consumer<@Nullable Refusal> listener) {
    suspension.subscribe(listener);
  }

  /** The members as this node sees them. */
  public MemberList localView(NodeView view) {
    return report.list(view);
  }

  /** Whether this node, started without data, would form a cluster beside its present one. */
  public boolean wouldFormSecondCluster() {
    return soleFounder.wouldFormSecondCluster();
  }

  public void change(MemberRequest request, Consumer<Outcome<MemberResult>> answer) {
    Operation change = new Operation.Change(request.change(), request.expectedIndex());
    router.begin(new MemberCall(change, request.deadlineNanos(), false, answer));
  }

  public void transfer(TransferRequest request, Consumer<Outcome<NodeId>> answer) {
    transfers.begin(request, answer);
  }

  public void list(long deadlineNanos, Consumer<Outcome<MemberList>> answer) {
    Consumer<Outcome<MemberResult>> listed =
        outcome ->
            answer.accept(
                outcome.refusal() == null
                    ? Outcome.of(outcome.get().list())
                    : Outcome.refused(outcome.refusal()));
    router.begin(new MemberCall(new Operation.ListMembers(), deadlineNanos, false, listed));
  }

  /** Serves a request that a member has forwarded. */
  public void onForwarded(NodeId from, Bytes message, Consumer<Outcome<Bytes>> answer) {
    MemberCodec.Request request = MemberCodec.decodeRequest(message);
    Consumer<Outcome<MemberResult>> reply =
        outcome -> answer.accept(Outcome.of(MemberCodec.encode(outcome)));
    if (request == null) {
      reply.accept(Outcome.refused(MemberRefusals.unreadable()));
    } else if (!context.members().isMember(from)) {
      answer.accept(Outcome.refused(Refusal.notReady("node " + from + " is not a member")));
    } else if (request.operation() instanceof Operation.Transfer transfer) {
      transfers.onForwarded(new TransferRequest(transfer.target(), deadlineOf(request)), reply);
    } else {
      router.begin(new MemberCall(request.operation(), deadlineOf(request), true, reply));
    }
  }

  /** Serves a node that may ask for nothing but to join under its own id (safety rule 13.16). */
  public void onJoin(NodeId from, Bytes message, Consumer<Outcome<Bytes>> answer) {
    MemberCodec.Request request = MemberCodec.decodeRequest(message);
    Consumer<Outcome<MemberResult>> reply =
        outcome -> {
          JoinResponse response =
              new JoinResponse(context.raft.commitIndex() > 0, outcome.refusal());
          answer.accept(Outcome.of(MemberCodec.encode(response)));
        };
    if (request == null) {
      reply.accept(Outcome.refused(MemberRefusals.unreadable()));
    } else if (!(request.operation() instanceof Operation.Join join && join.node().equals(from))) {
      reply.accept(
          Outcome.refused(Refusal.invalid("a node may only ask to join under its own id")));
    } else if (from.equals(context.self()) && joiner.dependsOnOneAddress()) {
      answer.accept(Outcome.refused(Refusal.notReady(Joiner.LEADS_HERE)));
    } else if (context.raft.leader() == null) {
      // The joiner retries by itself, and a founder is waiting to learn whether a cluster exists.
      reply.accept(Outcome.refused(Refusal.noLeader()));
    } else {
      router.begin(new MemberCall(join, deadlineOf(request), false, reply));
    }
  }

  private long deadlineOf(MemberCodec.Request request) {
    return context.now() + Math.clamp(request.remainingNanos(), 0, RequestDeadline.MAX_NANOS);
  }

  /** A node that is not among this node's founders has shown a cluster id. */
  public void onClusterSeen(NodeId from) {
    joiner.onClusterSeen("node " + from);
  }

  /** Ends the process, because the cluster is connected to another one with the same data. */
  public void onRefusedAsCopy(String reason) {
    LOG.error("{} node={} exit={}", reason, context.self(), ExitCode.IDENTITY.code());
    failures.accept(new NodeFailure(ExitCode.IDENTITY, reason, null));
  }

  /** A peer knows that the committed entry at that index removed this node's id. */
  public void onRemovalReported(long index) {
    context.raft.removalReported(index);
  }

  /** Called after each applied entry. */
  public void onApplied(LogPosition position) {
    router.onApplied(position);
  }

  /** Called when this node stops serving because it is not a member. */
  public void onSuspended(Refusal refusal) {
    router.onSuspended(refusal);
  }

  /** Answers all requests because the process ends. */
  public void endAll(Refusal refusal) {
    router.endAll(refusal);
  }
}
