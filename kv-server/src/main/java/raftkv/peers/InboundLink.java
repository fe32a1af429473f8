package raftkv.peers;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.ports.PeerMessage;
import raftkv.ports.Transport;
import raftkv.proto.raft.v1.ClusterIdKnown;
import raftkv.proto.raft.v1.ExchangeRequest;
import raftkv.proto.raft.v1.ExchangeResponse;
import raftkv.proto.raft.v1.Hello;
import raftkv.proto.raft.v1.Ping;
import raftkv.proto.raft.v1.Pong;
import raftkv.proto.raft.v1.Removed;
import raftkv.raft.Check;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/** A stream that a peer has opened. Owned by the loop. */
final class InboundLink implements StreamObserver<ExchangeRequest> {
  /** A message is long, and its progress is reported, from this size on. */
  private static final int LONG_MESSAGE_BYTES = 8 << 10;

  private final InboundLinks links;
  private final LinkContext context;
  private final StreamObserver<ExchangeResponse> responses;
  private final Runnable whenMembers;

  /** The peer's Hello, accepted or not. */
  private @Nullable Hello hello;

  private @Nullable MessageReader reader;
  private @Nullable Remote remote;
  private long pingedNanos;
  private long usedNanos;
  private long lastPing;

  /** The bytes since the last complete message, and when progress was last reported. */
  private long partialBytes;

  private long reportedNanos;
  private boolean hasDelivered;
  private boolean closed;
  private boolean greeted;
  private long notifiedRemoval;

  InboundLink(
      InboundLinks links,
      LinkContext context,
      StreamObserver<ExchangeResponse> responses,
      Runnable whenMembers) {
    this.links = links;
    this.context = context;
    this.responses = responses;
    this.whenMembers = whenMembers;
  }

  /** The process that has opened the stream. Called after its Hello. */
  Remote remote() {
    return Check.present(remote, "the Hello has arrived");
  }

  /** Whether pings still arrive: a cut network does not close the stream. */
  boolean isAlive() {
    PeerSettings.Limits limits = context.settings().limits();
    return context.loop().nowNanos() - pingedNanos <= limits.pingsUnanswered() * limits.pingNanos();
  }

  boolean hasDelivered() {
    return hasDelivered;
  }

  /** When the Hello or the last message arrived; pings do not count. */
  long lastUsedNanos() {
    return usedNanos;
  }

  @Nullable ClusterId clusterId() {
    return hello == null ? null : WireBytes.clusterId(hello.getClusterId());
  }

  /** Whether this stream is at least as new as that Hello, which is of the same run. */
  boolean isNewerThan(Hello other) {
    return hello != null
        && hello.getRun() == other.getRun()
        && hello.getLinkNumber() >= other.getLinkNumber();
  }

  /**
   * Called for each piece of the stream. Heartbeats and pings wait behind a long message, so its
   * progress stands in for both (ADR 112).
   */
  void onData(int bytes) {
    partialBytes += bytes;
    long now = context.loop().nowNanos();
    if (partialBytes < LONG_MESSAGE_BYTES || now - reportedNanos < Transport.ARRIVING_NANOS) {
      return;
    }
    Transport.Receiver receiver = links.receiver();
    if (receiver != null && greeted && !closed) {
      reportedNanos = now;
      receiver.arriving(sender());
      if (now - pingedNanos >= context.settings().limits().pingNanos()) {
        pong();
      }
    }
  }

  @Override
  public void onNext(ExchangeRequest frame) {
    context.loop().checkThread();
    partialBytes = 0;
    if (closed) {
      return;
    }
    try {
      if (reader == null) {
        onHello(frame);
      } else {
        onFrame(frame, reader);
      }
    } catch (BadPeerMessage bad) {
      links.warn("closed the stream of " + peerName(), "bad message: " + bad.getMessage());
      end(Status.INVALID_ARGUMENT.withDescription(bad.getMessage()));
    }
  }

  private void onHello(ExchangeRequest frame) {
    BadPeerMessage.unless(frame.hasHello(), "the first message is not a Hello");
    Hello theirs = frame.getHello();
    Remote sender = Remote.of(theirs);
    NodeAddress dialled = Remote.parseIfPresent(theirs.getDialledAddress());
    NodeId peer = sender.node();
    if (!links.isOpen()) {
      end(Status.UNAVAILABLE.withDescription("starting or stopping"));
      return;
    }
    remote = sender;
    hello = theirs;
    pingedNanos = context.loop().nowNanos();
    usedNanos = pingedNanos;
    Status refusal = links.accept(this, theirs, sender);
    if (refusal != null) {
      if (refusal.getCode() != Status.Code.UNAVAILABLE) {
        links.warn("refused node " + peer, String.valueOf(refusal.getDescription()));
      }
      end(refusal);
      return;
    }
    whenMembers.run();
    reader = new MessageReader(peer, context.settings().self());
    greet(context.handshake().hello(peer, theirs.getLinkNumber()));
    links.opened(sender, theirs, dialled);
  }

  private void greet(Hello own) {
    respond(ExchangeResponse.newBuilder().setHello(own).build());
    greeted = true;
    notifyIfRemoved();
  }

  /** Tells the peer about its committed removal, once. */
  void notifyIfRemoved() {
    long index = context.members().removedAt(remote().node());
    if (greeted && index > notifiedRemoval) {
      notifiedRemoval = index;
      respond(
          ExchangeResponse.newBuilder().setRemoved(Removed.newBuilder().setIndex(index)).build());
    }
  }

  private void onFrame(ExchangeRequest frame, MessageReader from) {
    switch (frame.getFrameCase()) {
      case CORE -> deliver(from.core(frame.getCore()), frame.getSerializedSize());
      case DIGEST -> deliver(from.digest(frame.getDigest()), frame.getSerializedSize());
      case DIGEST_WANTED ->
          deliver(MessageReader.digestWanted(frame.getDigestWanted()), frame.getSerializedSize());
      case LEASE_ASKED ->
          deliver(MessageReader.leaseAsked(frame.getLeaseAsked()), frame.getSerializedSize());
      case LEASE_ANSWER ->
          deliver(MessageReader.leaseAnswer(frame.getLeaseAnswer()), frame.getSerializedSize());
      case VALUE_REQUEST ->
          deliver(ValueCodec.decode(frame.getValueRequest()), frame.getSerializedSize());
      case VALUE_RESPONSE ->
          deliver(ValueCodec.decode(frame.getValueResponse()), frame.getSerializedSize());
      case SNAPSHOT_WANTED ->
          deliver(
              MessageReader.snapshotWanted(frame.getSnapshotWanted()), frame.getSerializedSize());
      case TOKENS_IN_USE ->
          deliver(MessageReader.tokensInUse(frame.getTokensInUse()), frame.getSerializedSize());
      case DROPPED_DELETES ->
          deliver(
              MessageReader.droppedDeletes(frame.getDroppedDeletes()), frame.getSerializedSize());
      case PING -> onPing(frame.getPing());
      case CLUSTER_ID_KNOWN -> onClusterId(frame.getClusterIdKnown());
      case HELLO -> throw new BadPeerMessage("a second Hello on one stream");
      case FRAME_NOT_SET -> throw new BadPeerMessage("a frame of an unknown kind");
    }
  }

  private void onPing(Ping ping) {
    remote = remote().withIncarnation(ping.getIncarnation());
    lastPing = ping.getNumber();
    pong();
  }

  private void pong() {
    pingedNanos = context.loop().nowNanos();
    Pong.Builder pong =
        Pong.newBuilder().setNumber(lastPing).setIncarnation(context.handshake().incarnation());
    respond(ExchangeResponse.newBuilder().setPong(pong).build());
  }

  private void onClusterId(ClusterIdKnown known) {
    String refusal =
        context
            .handshake()
            .clusterRefusal(sender().value(), WireBytes.clusterId(known.getClusterId()));
    if (refusal != null) {
      refuse(refusal);
    }
  }

  void refuse(String sentence) {
    links.warn("refused node " + sender(), sentence);
    end(Status.FAILED_PRECONDITION.withDescription(sentence));
  }

  private void deliver(PeerMessage message, int sizeBytes) {
    Transport.Receiver receiver = links.receiver();
    if (receiver != null) {
      receiver.received(sender(), message, sizeBytes);
      usedNanos = context.loop().nowNanos();
      hasDelivered = true;
    }
  }

  void announce(ClusterId clusterId) {
    respond(
        ExchangeResponse.newBuilder()
            .setClusterIdKnown(
                ClusterIdKnown.newBuilder().setClusterId(WireBytes.ofClusterId(clusterId)))
            .build());
  }

  /** Ends the stream if the peer's program cannot read this node's data any more. */
  void checkLevel() {
    String refusal = hello == null ? null : context.handshake().levelRefusal(hello);
    if (refusal != null) {
      refuse(refusal);
    }
  }

  void superseded() {
    end(Status.ABORTED.withDescription("superseded by a newer stream"));
  }

  void evicted() {
    String sentence = "more than " + PeerSettings.MAX_GUESTS + " unlisted nodes are connected";
    links.warn("closed the stream of an unlisted node", sentence);
    end(Status.FAILED_PRECONDITION.withDescription(sentence));
  }

  void stopping() {
    end(Status.UNAVAILABLE.withDescription("stopping"));
  }

  /** The connection is lost, or the peer has cancelled the stream. */
  void gone() {
    end(null);
  }

  @Override
  public void onError(Throwable broken) {
    gone();
  }

  @Override
  public void onCompleted() {
    end(Status.OK);
  }

  private void respond(ExchangeResponse response) {
    if (!closed) {
      responses.onNext(response);
    }
  }

  /** Ends the stream, once. The status is null if the connection is lost. */
  private void end(@Nullable Status status) {
    context.loop().checkThread();
    if (closed) {
      return;
    }
    closed = true;
    if (status != null && status.isOk()) {
      responses.onCompleted();
    } else if (status != null) {
      responses.onError(status.asRuntimeException());
    }
    if (reader != null) {
      links.closed(sender(), this);
    }
  }

  private NodeId sender() {
    return remote().node();
  }

  private String peerName() {
    return hello == null ? "an unidentified peer" : "node " + sender();
  }
}
