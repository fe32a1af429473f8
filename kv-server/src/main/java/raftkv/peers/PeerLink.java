package raftkv.peers;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Objects;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.addressbook.KnownMembers;
import raftkv.net.RateLimitedLog;
import raftkv.ports.EventLoop;
import raftkv.ports.PeerMessage;
import raftkv.ports.Transport;
import raftkv.proto.raft.v1.ClusterIdKnown;
import raftkv.proto.raft.v1.ExchangeRequest;
import raftkv.proto.raft.v1.ExchangeResponse;
import raftkv.proto.raft.v1.Hello;
import raftkv.proto.raft.v1.Ping;
import raftkv.proto.raft.v1.Pong;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/**
 * The link from this node to one peer: dials, sends Hello and then messages, and dials again after
 * a failure. Owned by the event loop. Events from gRPC carry the number of their link, so that
 * those of old links are ignored.
 *
 * <pre>
 *   WAITING --time, or the peer was heard--> DIALING --its Hello--> CONNECTED
 *      ^                                        |                       |
 *      +------ refused, no answer, closed ------+------- closed --------+--> linkLost, once
 * </pre>
 *
 * <p>The {@link Dialer} chooses the address of each attempt. Each has its own channel: that
 * resolves the host name again, or joins the lookup that an earlier attempt began, has no backoff,
 * and drops the queued messages when it ends (safety rule 1.4).
 */
final class PeerLink {
  private static final Logger LOG = LogManager.getLogger(PeerLink.class);
  private static final int QUICK_ATTEMPTS = 40;

  /** Enough failures to have tried every address, with and without TLS. */
  private static final int ATTEMPTS_BEFORE_WARNING = 6;

  private final NodeId peer;
  private final EventLoop loop;
  private final Handshake handshake;
  private final AdvertisedAddresses advertised;
  private final KnownMembers<NodeAddress> members;
  private final Dialer dialer;
  private final InboundLinks inbound;
  private final PeerSettings.Limits limits;
  private final Transport.Receiver receiver;
  private final RateLimitedLog warnings;

  private String state = "not dialled";
  private long linkNumber;
  private int failures;
  private long pingsSent;

  /** The pings since the last pong. A peer repeats its pong while they wait behind other data. */
  private int pingsUnanswered;

  private long pongNanos;
  private boolean closed;
  private Runnable onDrop = () -> {};
  private @Nullable ManagedChannel channel;
  private @Nullable ClientCall<ExchangeRequest, ExchangeResponse> call;
  private EventLoop.@Nullable Timer timer;

  /** The Hello of the connected peer, or null. */
  private @Nullable Hello hello;

  /** The connected process, or null. */
  private @Nullable Remote remote;

  private @Nullable NodeAddress preferred;
  private @Nullable String copyRefusal;

  PeerLink(
      NodeId peer,
      LinkContext context,
      Dialer dialer,
      InboundLinks inbound,
      Transport.Receiver receiver) {
    this.peer = peer;
    this.loop = context.loop();
    this.handshake = context.handshake();
    this.advertised = context.advertised();
    this.members = context.members();
    this.dialer = dialer;
    this.inbound = inbound;
    this.limits = context.settings().limits();
    this.receiver = receiver;
    this.warnings = context.warnings();
  }

  NodeId peer() {
    return peer;
  }

  /** The connected process and the address at which it was dialled; null if there is no link. */
  @Nullable Remote remote() {
    return remote;
  }

  @Nullable Hello hello() {
    return hello;
  }

  String state() {
    return state;
  }

  boolean isConnected() {
    return state.equals(Transport.CONNECTED);
  }

  /** See {@link Transport#pongAgeNanos}. The peer's Hello counts as its first pong. */
  long pongAgeNanos() {
    return isConnected() ? loop.nowNanos() - pongNanos : Long.MAX_VALUE;
  }

  /** The link's channel, for other calls to the same process; null if there is no link. */
  @Nullable ManagedChannel channel() {
    return isConnected() ? channel : null;
  }

  /** The peer's words if it has refused this process as a copy since the last call, else null. */
  @Nullable String takeCopyRefusal() {
    String refusal = copyRefusal;
    copyRefusal = null;
    return refusal;
  }

  /** Sets a task that runs whenever the link ends. */
  void onDrop(Runnable task) {
    onDrop = task;
  }

  /**
   * Sets the address in the membership, and starts to dial. An attempt in progress is abandoned if
   * that address has changed; an established link stays.
   */
  void prefer(@Nullable NodeAddress recorded) {
    boolean hasMoved = !Objects.equals(recorded, preferred);
    preferred = recorded;
    if (!closed && !isConnected() && (hasMoved || linkNumber == 0)) {
      drop(state);
      dialer.rewind();
      dialAtOnce();
    }
  }

  /** Opens a stream with a new number, unless there is one. */
  private void dial() {
    if (closed || call != null) {
      return;
    }
    if (!dialer.advance()) {
      fail("no known address");
      return;
    }
    long number = ++linkNumber;
    if (number == 1) {
      state = "dialling";
    }
    ManagedChannel fresh = dialer.channel();
    ClientCall<ExchangeRequest, ExchangeResponse> dialled =
        fresh.newCall(
            PeerMethods.EXCHANGE, CallOptions.DEFAULT.withOnReadyThreshold(limits.queuedBytes()));
    channel = fresh;
    call = dialled;
    dialled.start(new Listener(number), new Metadata());
    dialled.request(2);
    dialled.sendMessage(ExchangeRequest.newBuilder().setHello(dialer.hello(number)).build());
    // A connection that cannot be established fails earlier, by its own timeout.
    setTimer(() -> fail(Transport.UNRESPONSIVE), 2 * limits.connectNanos());
  }

  /**
   * Called when a process has connected under the peer's id. Dials without waiting any longer, or
   * gives up a process with a weaker claim: both directions must lead to the same one.
   */
  void peerHeard(Remote sender) {
    Remote reached = remote;
    if (reached != null && sender.outranks(reached, members)) {
      fail("superseded");
    } else if (call == null) {
      dialAtOnce();
    }
  }

  private void dialAtOnce() {
    failures = 0;
    cancelTimer();
    dial();
  }

  /** Sends a message. Drops it if there is no link or its queue is full. */
  void send(PeerMessage message) {
    ClientCall<ExchangeRequest, ExchangeResponse> current = call;
    if (current != null && isConnected() && current.isReady()) {
      current.sendMessage(MessageWriter.frame(message));
    }
  }

  /** Sends the cluster id to the peer, since it was not known at the Hello. */
  void announce(ClusterId clusterId) {
    if (call != null) {
      call.sendMessage(
          ExchangeRequest.newBuilder()
              .setClusterIdKnown(
                  ClusterIdKnown.newBuilder().setClusterId(WireBytes.ofClusterId(clusterId)))
              .build());
    }
  }

  /** Ends the link if the peer's program cannot read this node's data any more. */
  void checkLevel() {
    Hello theirs = hello;
    String refusal = theirs == null ? null : handshake.levelRefusal(theirs);
    if (refusal != null) {
      refuse(refusal);
    }
  }

  /** Closes the link for good while the node keeps running. */
  void retire() {
    fail("no longer needed");
    close();
  }

  /** Closes the link for good. */
  void close() {
    closed = true;
    cancelTimer();
    drop("closed");
  }

  private void onFrame(ExchangeResponse frame) {
    switch (frame.getFrameCase()) {
      case HELLO -> onHello(frame.getHello());
      case PONG -> onPong(frame.getPong());
      case REMOVED -> onRemoved(frame.getRemoved().getIndex());
      case CLUSTER_ID_KNOWN -> {
        String refusal =
            handshake.clusterRefusal(
                peer.value(), WireBytes.clusterId(frame.getClusterIdKnown().getClusterId()));
        if (refusal != null) {
          refuse(refusal);
        }
      }
      case FRAME_NOT_SET -> {
        // A newer peer may send frames that this version can ignore.
      }
    }
  }

  private void onPong(Pong pong) {
    pingsUnanswered = 0;
    pongNanos = loop.nowNanos();
    setRemote(remote == null ? null : remote.withIncarnation(pong.getIncarnation()));
  }

  private void setRemote(@Nullable Remote reached) {
    remote = reached;
    inbound.dialled(peer, reached);
  }

  private void onRemoved(long index) {
    BadPeerMessage.unless(isConnected() && index > 0, "an invalid notice of removal");
    receiver.removedAt(peer, index);
  }

  private void onHello(Hello theirs) {
    Remote reached = Remote.of(theirs).at(dialer.address());
    BadPeerMessage.unless(!isConnected(), "a second Hello on one stream");
    Status refusal = inbound.refusalOfDialled(peer, theirs, reached);
    if (refusal != null && refusal.getCode() == Status.Code.UNAVAILABLE) {
      fail(LinkFailure.words(refusal));
      return;
    } else if (refusal != null) {
      refuse(String.valueOf(refusal.getDescription()));
      return;
    }
    warnings.warnIfPresent("times of node " + peer, handshake.warning(theirs));
    warnings.warnIfPresent("not a member", handshake.unlistedWarning(theirs));
    state = Transport.CONNECTED;
    hello = theirs;
    advertised.reached(reached);
    setRemote(reached);
    dialer.rewind();
    failures = 0;
    pingsSent = 0;
    pingsUnanswered = 0;
    pongNanos = loop.nowNanos();
    LOG.info(
        "connected to node {} version={} connection={}", peer, theirs.getVersion(), linkNumber);
    setTimer(this::ping, limits.pingNanos());
    receiver.linkEstablished(peer);
  }

  private void refuse(String sentence) {
    warnings.warn("refused node " + peer, sentence);
    fail("refused: does not fit");
  }

  /**
   * Checks whether the peer still answers: a cut network does not close the connection. Unanswered
   * pings are counted instead of timed, so that a pause of this process does not end the link.
   */
  private void ping() {
    ClientCall<ExchangeRequest, ExchangeResponse> current = call;
    if (current == null) {
      return;
    }
    if (pingsUnanswered++ >= limits.pingsUnanswered()) {
      fail("silent");
      return;
    }
    Ping.Builder ping =
        Ping.newBuilder().setNumber(++pingsSent).setIncarnation(handshake.incarnation());
    current.sendMessage(ExchangeRequest.newBuilder().setPing(ping).build());
    setTimer(this::ping, limits.pingNanos());
  }

  private void onClosed(Status status) {
    String refusal = LinkFailure.refusal(status);
    if (refusal != null) {
      String reason = Objects.requireNonNullElse(status.getDescription(), refusal);
      warnings.warn(LinkFailure.subject(status, peer), reason);
      copyRefusal = reason.startsWith(LinkFailure.COPY) ? reason : copyRefusal;
    }
    fail(refusal == null ? LinkFailure.words(status) : refusal);
  }

  /** Ends the current attempt or link, and dials again later. */
  void fail(String reason) {
    boolean wasConnected = isConnected();
    cancelTimer();
    drop(reason);
    failures++;
    boolean slow = failures > QUICK_ATTEMPTS || reason.startsWith("refused:");
    setTimer(this::dial, slow ? limits.slowRedialNanos() : limits.redialNanos());
    if (wasConnected) {
      LOG.info("connection to node {} lost: {} connection={}", peer, reason, linkNumber);
      receiver.linkLost(peer);
    } else if (failures >= ATTEMPTS_BEFORE_WARNING && inbound.runningAs(peer) != null) {
      warnings.warn(
          "cannot reach node " + peer,
          "it connects to this node, but dialling it fails (%s): check its --advertise and --listen"
              .formatted(reason));
    }
  }

  private void drop(String reason) {
    ClientCall<ExchangeRequest, ExchangeResponse> old = call;
    ManagedChannel oldChannel = channel;
    call = null;
    channel = null;
    hello = null;
    setRemote(null);
    state = reason;
    onDrop.run();
    if (old != null) {
      old.cancel(reason, null);
    }
    if (oldChannel != null) {
      oldChannel.shutdownNow();
    }
  }

  private void setTimer(Runnable task, long delayNanos) {
    cancelTimer();
    timer = loop.schedule(task, delayNanos);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private void ifCurrent(long number, Runnable task) {
    loop.execute(() -> {
      if (number == linkNumber && call != null) {
        task.run();
      }
    });
  }

  /** Receives the events of one link. */
  private final class Listener extends ClientCall.Listener<ExchangeResponse> {
    private final long number;

    Listener(long number) {
      this.number = number;
    }

    @Override
    public void onMessage(ExchangeResponse frame) {
      ifCurrent(
          number,
          () -> {
            ClientCall<ExchangeRequest, ExchangeResponse> current = call;
            if (current != null) {
              current.request(1);
            }
            try {
              onFrame(frame);
            } catch (BadPeerMessage bad) {
              refuse(String.valueOf(bad.getMessage()));
            }
          });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      ifCurrent(number, () -> onClosed(status));
    }
  }
}
