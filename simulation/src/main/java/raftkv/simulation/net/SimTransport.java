package raftkv.simulation.net;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.addressbook.AddressBook;
import raftkv.addressbook.KnownMembers;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.PeerMessage;
import raftkv.ports.Probe;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.Transport;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.simulation.time.ProcessLifetime;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.Timeline;

/** The transport of one run of a node. */
final class SimTransport implements Transport {
  /** The heap that every process reports to a probe. */
  static final long HEAP_BYTES = 1L << 30;

  private static final long FETCH_NANOS = 500 * Timeline.MILLI;

  private final SimNetwork network;
  private final NodeId self;
  private final String address;
  private final List<NodeId> founders;
  private final KnownMembers<String> members;
  private final AddressBook<String> addresses;
  private final MemberCalls memberCalls;
  private final ProcessLifetime lifetime;
  private final SimEventLoop loop;
  private final List<Call> calls = new ArrayList<>();
  private final List<SnapshotStream> streams = new ArrayList<>();
  private @Nullable Receiver receiver;

  private final Program program;

  /** The level of this node's data. */
  private int level = 1;

  private @Nullable ClusterId clusterId;
  private Incarnation incarnation = Incarnation.NONE;

  SimTransport(
      SimNetwork network,
      NodeId self,
      Launch launch,
      Program program,
      ProcessLifetime lifetime,
      SimEventLoop loop) {
    this.network = network;
    this.self = self;
    this.program = program;
    this.lifetime = lifetime;
    this.loop = loop;
    this.address = launch.address();
    this.founders = launch.founders();
    this.members = new KnownMembers<>(founders, text -> text);
    this.addresses = new AddressBook<>(members, launch.addresses(self), any -> false);
    this.memberCalls = new MemberCalls(network, this, loop);
  }

  NodeId self() {
    return self;
  }

  String address() {
    return address;
  }

  KnownMembers<String> members() {
    return members;
  }

  AddressBook<String> addresses() {
    return addresses;
  }

  Probe describe() {
    return new Probe.Answered(self, clusterId, incarnation, HEAP_BYTES, program.newestLevel());
  }

  /** Whether this process would dial the address at which that one listens. */
  boolean finds(SimTransport peer) {
    return addresses.candidates(peer.self).contains(peer.address);
  }

  /** Handles the Hello that a peer sends when a link opens in either direction. */
  void onHello(SimTransport peer) {
    addresses.heard(peer.self, List.of(peer.address), peer.members.configurationIndex(), null);
    if (peer.clusterId != null && !founders.contains(peer.self)) {
      receiver().formedClusterSeen(peer.self, peer.clusterId);
    }
  }

  /** Notifies a node with a link to this one if it was removed (safety rule 13.10). */
  void notifyIfRemoved(NodeId peer) {
    long index = members.removedAt(peer);
    if (index > 0) {
      network.carry(this, peer, target -> target.receiver().removedAt(self, index));
    }
  }

  boolean wasAliveAt(long nanos) {
    return lifetime.wasRunningAt(nanos);
  }

  Receiver receiver() {
    Receiver started = receiver;
    if (started == null) {
      throw new IllegalStateException("not started");
    }
    return started;
  }

  void onLinkLost(NodeId peer) {
    receiver().linkLost(peer);
    abandonSnapshot(peer);
    for (Call call : List.copyOf(calls)) {
      if (call.to.equals(peer)) {
        call.end(Outcome.refused(Refusal.unknown(Refusal.Cause.LINK_LOST, true)));
      }
    }
  }

  void onStreamEnded(NodeId peer) {
    receiver().linkLost(peer);
  }

  void onLinkEstablished(NodeId peer) {
    receiver().linkEstablished(peer);
  }

  @Override
  public void start(Receiver nodeReceiver) {
    receiver = nodeReceiver;
    network.timeline().after(0, this::begin);
  }

  private void begin() {
    if (lifetime.isRunning()) {
      network.started(this);
    }
  }

  @Override
  public void send(NodeId to, PeerMessage message) {
    loop.onOutwardCall();
    if (loop.isAlive()) {
      network.send(this, to, message);
    }
  }

  @Override
  public void clusterIdKnown(ClusterId known) {
    clusterId = known;
  }

  @Override
  public void incarnationKnown(Incarnation known) {
    incarnation = known;
  }

  @Override
  public void membershipChanged(Membership latest) {
    addresses.membershipChanged(latest);
    network.followMembership(this);
  }

  @Override
  public void membershipCommitted(Membership committed) {
    members.committed(committed);
    network.followMembership(this);
  }

  @Override
  public SortedMap<NodeId, String> startupAddresses() {
    return addresses.startupAddresses();
  }

  @Override
  public @Nullable String reachedAt(NodeId peer) {
    SimTransport reached = network.at(peer);
    return reached != null && network.isUp(self, peer) ? reached.address : null;
  }

  @Override
  public void probe(String at, Consumer<Probe> answer) {
    loop.onOutwardCall();
    memberCalls.probe(at, answer);
  }

  @Override
  public void join(String at, Bytes request, long timeoutNanos, Consumer<Outcome<Bytes>> answer) {
    loop.onOutwardCall();
    memberCalls.join(at, request, timeoutNanos, answer);
  }

  @Override
  public void forwardMemberRequest(
      NodeId to, Bytes request, long timeoutNanos, Consumer<Outcome<Bytes>> answer) {
    loop.onOutwardCall();
    memberCalls.forward(to, request, timeoutNanos, answer);
  }

  @Override
  public void requireLevel(int required) {
    level = required;
    network.timeline().after(0, () -> network.checkLevels(this));
  }

  /**
   * Whether this node's program knows the level of the other's data, and the one that it serves.
   */
  boolean canRead(SimTransport other) {
    return Math.max(other.level, other.program.servedLevel()) <= program.newestLevel();
  }

  @Override
  public void forward(NodeId to, ForwardRequest request, Consumer<Outcome<Written>> answer) {
    loop.onOutwardCall();
    if (!network.isUp(self, to)) {
      loop.execute(() -> answer.accept(Outcome.refused(Refusal.notReady("no link"))));
      return;
    }
    network.forwards(request.command());
    Call call = new Call(to, answer);
    calls.add(call);
    loop.schedule(
        () -> call.end(Outcome.refused(Refusal.unknown(Refusal.Cause.LINK_LOST, true))),
        Math.max(1, request.remainingNanos()));
    network.carry(
        this,
        to,
        target -> target.onForward(self, request, reply -> target.answer(this, call, reply)));
  }

  private void onForward(NodeId from, ForwardRequest request, Consumer<Outcome<Written>> answer) {
    if (members.removedAt(from) > 0) {
      answer.accept(Outcome.refused(Refusal.notReady("removed")));
    } else {
      receiver().forwarded(from, request, answer);
    }
  }

  /** Sends the answer back to the asking node. Called on the loop of the node that was asked. */
  private void answer(SimTransport asker, Call call, Outcome<Written> reply) {
    loop.onOutwardCall();
    if (loop.isAlive()) {
      network.carry(this, asker.self, _ -> call.end(reply));
    }
  }

  @Override
  public void fetchLog(NodeId to, LogQuestion question, Consumer<LogPage> answer) {
    loop.onOutwardCall();
    Exchange<LogPage> fetch =
        new Exchange<>(loop, FETCH_NANOS, new LogPage.Unanswered("no answer"), answer);
    SimTransport peer = network.at(to);
    if (peer == null || !finds(peer) || peer.members.removedAt(self) > 0) {
      return;
    }
    network.carry(
        this,
        to,
        target ->
            target
                .receiver()
                .logAsked(
                    self,
                    question,
                    page -> {
                      // Reported at the clock of the answer, when the node's writes are recorded.
                      network
                          .timeline()
                          .after(0, () -> network.tap().logPageSent(to, self, question, page));
                      network.carry(target, self, _ -> fetch.end(page));
                    }));
  }

  @Override
  public void sendSnapshot(
      NodeId to, long term, SnapshotFile file, SnapshotSource source, Consumer<Delivery> done) {
    loop.onOutwardCall();
    SnapshotStream stream = new SnapshotStream(network, this, to, source, done);
    streams.add(stream);
    stream.offer(term, file);
  }

  @Override
  public void abandonSnapshot(NodeId to) {
    loop.onOutwardCall();
    for (SnapshotStream stream : List.copyOf(streams)) {
      if (stream.to().equals(to)) {
        stream.end(false);
      }
    }
  }

  void ended(SnapshotStream stream, Runnable tell) {
    streams.remove(stream);
    loop.execute(tell);
  }

  @Override
  public String linkState(NodeId peer) {
    return network.linkState(self, peer);
  }

  @Override
  public long pongAgeNanos(NodeId peer) {
    boolean passes = network.passes(self.value(), peer.value());
    return passes && network.isUp(self, peer) ? 0 : Long.MAX_VALUE;
  }

  /** A forwarded write that has no answer yet. */
  private final class Call {
    final NodeId to;
    private final Consumer<Outcome<Written>> answer;
    private boolean ended;

    Call(NodeId to, Consumer<Outcome<Written>> answer) {
      this.to = to;
      this.answer = answer;
    }

    /** Passes the first result to the loop and ignores later ones. */
    void end(Outcome<Written> reply) {
      if (!ended) {
        ended = true;
        calls.remove(this);
        loop.execute(() -> answer.accept(reply));
      }
    }
  }
}
