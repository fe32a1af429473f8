package raftkv.api.kv;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.api.ApiServer;
import raftkv.api.CallMetrics;
import raftkv.api.PeerMetrics;
import raftkv.monitoring.health.Observation;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.StatusRequest;
import raftkv.proto.kv.v1.StatusResponse;
import raftkv.raft.NodeId;

/**
 * Calls {@code Status} on every member. Every release serves that call, and the link's connection
 * has already proved this node's identity (ADR 71).
 */
public final class StatusPoller implements Observation.Source {
  /** Short enough that {@code Health} responds within the second that kv-cli allows. */
  private static final long TIMEOUT_MILLIS = 700;

  private final ApiServer.Node node;
  private final Function<NodeId, @Nullable Channel> channels;
  private final Function<NodeId, @Nullable String> movedTo;
  private final PeerMetrics metrics;

  /**
   * Creates the poller.
   *
   * @param channels finds the channel of a link, on the loop; null if there is no link
   * @param movedTo finds where a member runs, on the loop; null if at its recorded address
   */
  public StatusPoller(
      ApiServer.Node node,
      Function<NodeId, @Nullable Channel> channels,
      Function<NodeId, @Nullable String> movedTo,
      PeerMetrics metrics) {
    this.node = node;
    this.channels = channels;
    this.movedTo = movedTo;
    this.metrics = metrics;
  }

  @Override
  public CompletableFuture<Observation> poll() {
    CompletableFuture<NodeStatus> own = new CompletableFuture<>();
    // Chained first, so that it runs on the loop, and a failure in it fails only the poll.
    CompletableFuture<Observation> observation = own.thenCompose(this::pollMembers);
    node.requests().status(own::complete);
    return observation;
  }

  private CompletableFuture<Observation> pollMembers(NodeStatus status) {
    boolean isMember = status.role() != null && !status.raft().standing().isExcluded();
    List<MemberStatus> listed = isMember ? status.members() : List.of();
    metrics.retain(listed.stream().map(MemberStatus::node).toList());
    List<CompletableFuture<Observation.Member>> members =
        listed.stream().map(member -> pollMember(status, member)).toList();
    return CompletableFuture.allOf(members.toArray(new CompletableFuture<?>[0]))
        .thenApply(done ->
            new Observation(
                status.self(),
                status.condition(),
                members.stream().map(CompletableFuture::join).toList()));
  }

  private CompletableFuture<Observation.Member> pollMember(NodeStatus own, MemberStatus member) {
    if (member.node().equals(own.self())) {
      return CompletableFuture.completedFuture(
          new Observation.Member(
              member,
              HealthMessages.report(new StatusMessages(node).of(own)),
              movedTo.apply(member.node())));
    }
    Poll poll = new Poll(member);
    Channel link = channels.apply(member.node());
    if (link == null) {
      poll.fail();
    } else {
      ClusterServiceGrpc.newStub(CallMetrics.uncounted(link))
          .withDeadlineAfter(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
          .status(StatusRequest.getDefaultInstance(), poll);
    }
    return poll.result;
  }

  /** One call to one member. */
  private final class Poll implements StreamObserver<StatusResponse> {
    final CompletableFuture<Observation.Member> result = new CompletableFuture<>();
    private final MemberStatus member;
    private final @Nullable String address;
    private final long startNanos = node.requests().nowNanos();

    Poll(MemberStatus member) {
      this.member = member;
      this.address = movedTo.apply(member.node());
    }

    /** If the link's connection has just broken, the channel may have reached another process. */
    @Override
    public void onNext(StatusResponse response) {
      if (response.getHeader().getNodeId() == member.node().value()) {
        metrics.peer(member.node()).roundTrips.record(node.requests().nowNanos() - startNanos);
        result.complete(new Observation.Member(member, HealthMessages.report(response), address));
      }
    }

    @Override
    public void onError(Throwable failure) {
      fail();
    }

    @Override
    public void onCompleted() {
      fail();
    }

    /** Does nothing if the member has responded. */
    void fail() {
      if (!result.isDone()) {
        metrics.peer(member.node()).failures.increment();
        result.complete(new Observation.Member(member, null));
      }
    }
  }
}
