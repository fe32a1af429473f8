package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.peers.Hosts.founded;
import static raftkv.peers.Hosts.until;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.net.TestPorts;
import raftkv.peers.Transcript.Party;
import raftkv.peers.Transcript.Role;
import raftkv.proto.raft.v1.Challenge;
import raftkv.proto.raft.v1.ExchangeRequest;
import raftkv.proto.raft.v1.ExchangeResponse;
import raftkv.proto.raft.v1.JoinRequest;
import raftkv.proto.raft.v1.ProveRequest;
import raftkv.proto.raft.v1.ProveResponse;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.raft.NodeId;
import raftkv.tls.ClusterSecret;

/** The proof of the cluster secret, against peers that do not follow the protocol. */
@Timeout(60)
final class ProofTest {
  private static final Challenge OF_TWO = Transcript.newChallenge(new NodeId(2), new Random(2));

  private final Hosts hosts = new Hosts();
  private final int port = TestPorts.next();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private ClusterSecret secret;

  @BeforeEach
  void readSecret() throws Exception {
    secret = Secrets.of("a");
  }

  @AfterEach
  void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    hosts.closeAll();
  }

  @Test
  void everyOtherMethodNeedsTheProof() throws Exception {
    startNode();
    ManagedChannel channel = connect();

    for (MethodDescriptor<?, ?> method : RaftPeerGrpc.getServiceDescriptor().getMethods()) {
      if (!method.equals(RaftPeerGrpc.getProveMethod())) {
        assertThat(statusOf(channel, method).getCode())
            .as(method.getFullMethodName())
            .isEqualTo(Status.Code.PERMISSION_DENIED);
      }
    }
  }

  @Test
  void proofHoldsForOneIdOnOneConnection() throws Exception {
    TestLink one = startNode();
    ManagedChannel proven = connect();
    prove(proven);

    assertThatThrownBy(() -> join(proven, 3)).hasMessageContaining("in the name of node 3");
    assertThatThrownBy(() -> join(connect(), 2)).hasMessageContaining("requires the cluster");
    assertThat(one.notices).isEmpty();
    join(proven, 2);
    assertThat(one.nextNotice()).startsWith("join of 2");
  }

  @Test
  void replayedProofIsRefusedAndGetsNoneInReturn() throws Exception {
    startNode();
    ByteString recorded = prove(connect());
    ManagedChannel replaying = connect();
    BlockingClientCall<ProveRequest, ProveResponse> call = open(replaying, OF_TWO);
    assertThat(call.read().hasChallenge()).isTrue();

    call.write(ProveRequest.newBuilder().setProof(recorded).build());

    assertThatThrownBy(call::read).hasMessageContaining("does not accept the cluster secret");
    assertThatThrownBy(() -> join(replaying, 2)).hasMessageContaining("requires the cluster");
  }

  @Test
  void malformedChallengeIsRefused() throws Exception {
    startNode();
    ManagedChannel channel = connect();

    for (Challenge.Builder malformed :
        List.of(OF_TWO.toBuilder().clearNonce(), OF_TWO.toBuilder().clearSender())) {
      assertThatThrownBy(open(channel, malformed.build())::read)
          .hasMessageContaining("INVALID_ARGUMENT");
    }
  }

  @Test
  void proofCoversRoleIdsNoncesAndCertificates() {
    Party one = party(1, 1, "one");
    Party two = party(2, 2, "two");
    ByteString proof = new Transcript(Role.DIALER, two, one).ownProof(secret);

    assertThat(new Transcript(Role.ACCEPTOR, one, two).isProofOfPeer(proof, secret)).isTrue();
    assertThat(
            List.of(
                new Transcript(Role.DIALER, one, two),
                new Transcript(Role.ACCEPTOR, party(3, 1, "one"), two),
                new Transcript(Role.ACCEPTOR, party(1, 3, "one"), two),
                new Transcript(Role.ACCEPTOR, party(1, 1, "six"), two),
                new Transcript(Role.ACCEPTOR, one, party(3, 2, "two")),
                new Transcript(Role.ACCEPTOR, one, party(2, 3, "two")),
                new Transcript(Role.ACCEPTOR, one, party(2, 2, "six"))))
        .noneMatch(other -> other.isProofOfPeer(proof, secret));
  }

  @Test
  void dialerSendsNothingToAPeerThatOnlyEchoesItsProof() throws Exception {
    Echo echo = new Echo();
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(echo)
            .build()
            .start();
    try {
      Hosts.Host host = hosts.node(1, port).peers(Map.of(2, server.getPort())).founder();
      TestLink one = host.secret(Secrets.required("a")).start();

      until(() -> one.linkState(2).equals("refused: not authenticated"));
      assertThat(echo.exchanges).hasValue(0);
    } finally {
      server.shutdownNow();
    }
  }

  /** Node 2, without the secret. */
  private static final class Echo extends RaftPeerGrpc.RaftPeerImplBase {
    final AtomicInteger exchanges = new AtomicInteger();

    @Override
    public StreamObserver<ExchangeRequest> exchange(StreamObserver<ExchangeResponse> responses) {
      exchanges.incrementAndGet();
      return super.exchange(responses);
    }

    @Override
    public StreamObserver<ProveRequest> prove(StreamObserver<ProveResponse> responses) {
      return new StreamObserver<>() {
        @Override
        public void onNext(ProveRequest frame) {
          ProveResponse.Builder response = ProveResponse.newBuilder().setChallenge(OF_TWO);
          responses.onNext(
              (frame.hasProof() ? response.setProof(frame.getProof()) : response).build());
        }

        @Override
        public void onError(Throwable ignored) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  private static Party party(int id, long seed, String certificate) {
    return new Party(
        Transcript.newChallenge(new NodeId(id), new Random(seed)),
        ByteString.copyFromUtf8(certificate));
  }

  private TestLink startNode() throws Exception {
    return hosts.node(1, port).data(founded(1)).secret(Secrets.required("a")).start();
  }

  private ManagedChannel connect() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    channels.add(channel);
    return channel;
  }

  private static BlockingClientCall<ProveRequest, ProveResponse> open(
      ManagedChannel channel, Challenge challenge) throws Exception {
    BlockingClientCall<ProveRequest, ProveResponse> call =
        ClientCalls.blockingBidiStreamingCall(
            channel, RaftPeerGrpc.getProveMethod(), CallOptions.DEFAULT);
    call.write(ProveRequest.newBuilder().setChallenge(challenge).build());
    return call;
  }

  /** Proves the secret as node 2, and returns that proof. */
  private ByteString prove(ManagedChannel channel) throws Exception {
    BlockingClientCall<ProveRequest, ProveResponse> call = open(channel, OF_TWO);
    Transcript transcript = Transcript.of(Role.DIALER, OF_TWO, call.read().getChallenge(), null);
    ByteString proof = transcript.ownProof(secret);
    call.write(ProveRequest.newBuilder().setProof(proof).build());
    assertThat(transcript.isProofOfPeer(call.read().getProof(), secret)).isTrue();
    return proof;
  }

  private static void join(ManagedChannel channel, int sender) {
    JoinRequest request = JoinRequest.newBuilder().setSender(sender).build();
    assertThat(RaftPeerGrpc.newBlockingStub(channel).join(request).getReply().hasBody()).isTrue();
  }

  private static <A> Status statusOf(ManagedChannel channel, MethodDescriptor<?, A> method) {
    CompletableFuture<Status> ended = new CompletableFuture<>();
    ClientCall<?, A> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ended.complete(status);
          }
        },
        new Metadata());
    call.halfClose();
    return ended.join();
  }
}
