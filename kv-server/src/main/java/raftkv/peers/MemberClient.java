package raftkv.peers;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.Probe;
import raftkv.proto.raft.v1.ForwardMemberRequest;
import raftkv.proto.raft.v1.ForwardMemberResponse;
import raftkv.proto.raft.v1.JoinRequest;
import raftkv.proto.raft.v1.JoinResponse;
import raftkv.proto.raft.v1.MemberReply;
import raftkv.proto.raft.v1.ProbeRequest;
import raftkv.proto.raft.v1.ProbeResponse;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;

/**
 * Makes the calls of membership changes. A probe or join goes to an address, over a connection of
 * its own; a forwarded request uses the link. Each call is answered once, on the loop, which owns
 * this object.
 */
final class MemberClient {
  /** The most probes and joins in flight. Further ones fail at once. */
  static final int MAX_CONNECTIONS = 32;

  private final LinkContext context;
  private final List<ManagedChannel> open = new ArrayList<>();
  private boolean closed;

  /** How a call has ended; the response is null unless it succeeded. */
  private record Reply<A>(Status status, @Nullable A response) {
    String failure() {
      return status.getCode() == Status.Code.DEADLINE_EXCEEDED
          ? "no answer"
          : LinkFailure.words(status);
    }
  }

  private record Call<Q, A>(MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {}

  MemberClient(LinkContext context) {
    this.context = context;
  }

  void probe(NodeAddress address, Consumer<Probe> answer) {
    long timeoutNanos = 2 * context.settings().limits().connectNanos();
    callAddress(
        address,
        call(RaftPeerGrpc.getProbeMethod(), ProbeRequest.getDefaultInstance(), timeoutNanos),
        context.netty().tlsModes(),
        reply -> answer.accept(probeOf(reply)));
  }

  private static Probe probeOf(Reply<ProbeResponse> reply) {
    ProbeResponse response = reply.response();
    if (response == null) {
      return new Probe.Unanswered(reply.failure());
    }
    try {
      return new Probe.Answered(
          MessageReader.node(response.getNode(), "node"),
          WireBytes.clusterId(response.getClusterId()),
          WireBytes.incarnation(response.getIncarnation()),
          response.getHeapBytes(),
          response.getNewestLevel());
    } catch (BadPeerMessage bad) {
      return new Probe.Unanswered("bad response: " + bad.getMessage());
    }
  }

  void join(NodeAddress address, Bytes body, long timeoutNanos, Consumer<Outcome<Bytes>> answer) {
    JoinRequest request =
        JoinRequest.newBuilder()
            .setSender(context.settings().self().value())
            .setBody(WireBytes.wrap(body))
            .build();
    callAddress(
        address,
        call(RaftPeerGrpc.getJoinMethod(), request, timeoutNanos),
        context.netty().tlsModes(),
        reply -> {
          JoinResponse response = reply.response();
          answer.accept(response == null ? refused(reply.failure()) : outcome(response.getReply()));
        });
  }

  void forward(PeerLink link, Bytes body, long timeoutNanos, Consumer<Outcome<Bytes>> answer) {
    ManagedChannel channel = link.channel();
    NodeId to = link.peer();
    if (channel == null) {
      Outcome<Bytes> unsent = refused("no link to node " + to + ": " + link.state());
      context.loop().execute(() -> answer.accept(unsent));
      return;
    }
    ForwardMemberRequest request =
        ForwardMemberRequest.newBuilder()
            .setClusterId(WireBytes.ofClusterId(context.handshake().clusterId()))
            .setSender(context.settings().self().value())
            .setReceiver(to.value())
            .setBody(WireBytes.wrap(body))
            .build();
    start(
        channel,
        call(RaftPeerGrpc.getForwardMemberMethod(), request, timeoutNanos),
        reply -> answer.accept(forwardOutcome(reply.response())));
  }

  private static Outcome<Bytes> forwardOutcome(@Nullable ForwardMemberResponse response) {
    return response == null
        ? Outcome.refused(Refusal.unknown(Refusal.Cause.LINK_LOST, false))
        : outcome(response.getReply());
  }

  private static Outcome<Bytes> outcome(MemberReply reply) {
    return reply.hasBody()
        ? Outcome.of(WireBytes.unwrap(reply.getBody()))
        : refused(reply.getRefusal());
  }

  static Outcome<Bytes> refused(String sentence) {
    return Outcome.refused(
        new Refusal(Refusal.Reason.NOT_READY, Refusal.Fate.NOT_APPLIED, sentence));
  }

  private <Q, A> Call<Q, A> call(MethodDescriptor<Q, A> method, Q request, long timeoutNanos) {
    return new Call<>(method, request, context.loop().nowNanos() + timeoutNanos);
  }

  /** Tries each of the TLS modes until one connects. Probes and joins are safe to repeat. */
  private <Q, A> void callAddress(
      NodeAddress address, Call<Q, A> call, List<Boolean> tlsModes, Consumer<Reply<A>> done) {
    if (closed || open.size() >= MAX_CONNECTIONS) {
      Status busy = Status.UNAVAILABLE.withDescription(closed ? "stopping" : "too many calls");
      context.loop().execute(() -> done.accept(new Reply<>(busy, null)));
      return;
    }
    ManagedChannel channel = CallGate.open(context, null, address, tlsModes.get(0));
    open.add(channel);
    start(
        channel,
        call,
        reply -> {
          open.remove(channel);
          channel.shutdownNow();
          if (reply.response() == null && tlsModes.size() > 1) {
            callAddress(address, call, tlsModes.subList(1, tlsModes.size()), done);
          } else {
            done.accept(reply);
          }
        });
  }

  private <Q, A> void start(ManagedChannel channel, Call<Q, A> call, Consumer<Reply<A>> done) {
    long leftNanos = call.deadlineNanos() - context.loop().nowNanos();
    ClientCall<Q, A> started =
        channel.newCall(
            call.method(), CallOptions.DEFAULT.withDeadlineAfter(leftNanos, TimeUnit.NANOSECONDS));
    started.start(
        new ClientCall.Listener<A>() {
          private @Nullable A response;

          @Override
          public void onMessage(A message) {
            response = message;
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            Reply<A> reply = new Reply<>(status, status.isOk() ? response : null);
            context.loop().execute(() -> done.accept(reply));
          }
        },
        new Metadata());
    started.request(1);
    started.sendMessage(call.request());
    started.halfClose();
  }

  void close() {
    closed = true;
    List.copyOf(open).forEach(ManagedChannel::shutdownNow);
  }
}
