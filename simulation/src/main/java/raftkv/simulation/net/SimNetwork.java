package raftkv.simulation.net;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.PeerMessage;
import raftkv.ports.Transport;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.simulation.time.ProcessLifetime;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.Timeline;

/**
 * The links between all nodes, and the transports of the running ones. Nodes are numbered from 1.
 */
public final class SimNetwork {
  /** Observes all messages and link changes. */
  public interface Tap {
    /** A node sent a message, which may get lost. Called at the clock of the running task. */
    void sent(NodeId from, NodeId to, PeerMessage message);

    /** A message arrived. */
    void delivered(NodeId from, NodeId to, PeerMessage message);

    /** A node answered a peer that asks for entries its damaged log has lost. */
    void logPageSent(NodeId from, NodeId to, LogQuestion question, LogPage page);

    /** A link was established or broke, as its dialler sees it. */
    void linkChanged(NodeId from, NodeId to, boolean established);
  }

  /** A link to a node that is not a member is closed after this time without a message. */
  private static final long IDLE_NANOS = 5 * Timeline.SECOND;

  private static final long ARRIVING_NANOS = Transport.ARRIVING_NANOS;

  private final Timeline timeline;
  private final NetworkFaults faults;
  private final Tap tap;
  private final Link[][] links;
  private final @Nullable SimTransport[] transports;
  private Consumer<Bytes> forwardListener = command -> {};
  private ToLongFunction<PeerMessage> holdBackNanos = message -> 0;

  /** A network for nodes 1 to {@code nodes}. */
  public SimNetwork(Timeline timeline, NetworkFaults faults, Tap tap, int nodes) {
    this.timeline = timeline;
    this.faults = faults;
    this.tap = tap;
    this.links = new Link[nodes + 1][nodes + 1];
    for (Link[] row : links) {
      for (int i = 0; i < row.length; i++) {
        row[i] = new Link();
      }
    }
    this.transports = new @Nullable SimTransport[nodes + 1];
  }

  /** The current latency and fault rates. */
  public NetworkFaults faults() {
    return faults;
  }

  /** Creates the transport for one run of a node. */
  public Transport connect(
      NodeId node, Launch launch, Program program, ProcessLifetime lifetime, SimEventLoop loop) {
    return new SimTransport(this, node, launch, program, lifetime, loop);
  }

  /** Shows the listener each command that a node forwards. */
  public void onForward(Consumer<Bytes> listener) {
    forwardListener = listener;
  }

  /** Adds a delay to each message that is sent from now on. Later messages may overtake it. */
  public void holdBack(ToLongFunction<PeerMessage> nanos) {
    holdBackNanos = nanos;
  }

  void forwards(Bytes command) {
    forwardListener.accept(command);
  }

  /** The address of a node of another cluster that has this id, and only answers probes. */
  public static String strangerAddress(NodeId node) {
    return "stranger" + node + ":9001";
  }

  // Faults.

  /** Drops all messages from one node to another, until {@link #heal}. */
  public void cut(int from, int to) {
    links[from][to].cut = true;
  }

  /** Makes the delay from one node to another jump by that much, until {@link #heal}. */
  public void delay(int from, int to, long nanos) {
    links[from][to].delayNanos = nanos;
  }

  /** Ends all cuts and delays. */
  public void heal() {
    for (Link[] row : links) {
      for (Link link : row) {
        link.cut = false;
        link.delayNanos = 0;
      }
    }
  }

  /**
   * Drops all messages to a node ({@code deaf}) or from it, until {@link #endSilence}. {@link
   * #heal} does not end this fault. The silent streams break after 1 to 15 seconds.
   */
  public void silence(int node, boolean deaf) {
    for (int peer = 1; peer < transports.length; peer++) {
      if (peer != node) {
        silence(deaf ? peer : node, deaf ? node : peer);
      }
    }
  }

  private void silence(int from, int to) {
    links[from][to].unheard = true;
    timeline.after(
        faults.between(Timeline.SECOND, 15 * Timeline.SECOND),
        () -> {
          if (links[from][to].unheard) {
            breakLink(from, to);
          }
        });
  }

  /** Ends the faults that {@link #silence} began. */
  public void endSilence() {
    for (Link[] row : links) {
      for (Link link : row) {
        link.unheard = false;
      }
    }
  }

  /** Whether a message in that direction would pass, if the link were up. */
  public boolean passes(int from, int to) {
    return links[from][to].passes();
  }

  /**
   * Breaks the stream from one node to another. The dialler is told at once, the other node later.
   */
  public void breakLink(int from, int to) {
    SimTransport dialler = transports[from];
    Link link = links[from][to];
    if (link.up && dialler != null) {
      link.goDown();
      tap.linkChanged(dialler.self(), new NodeId(to), false);
      dialler.onLinkLost(new NodeId(to));
      notifyAcceptor(from, to, faults.latencyNanos());
      redial(dialler, to);
    }
  }

  /** Tells the accepting node that a peer's stream ended, unless a newer stream has begun. */
  private void notifyAcceptor(int from, int to, long delayNanos) {
    Link link = links[from][to];
    long number = link.number;
    SimTransport acceptor = transports[to];
    timeline.after(
        delayNanos,
        () -> {
          if (acceptor != null && isCurrent(acceptor) && link.number == number) {
            acceptor.onStreamEnded(new NodeId(from));
          }
        });
  }

  /**
   * Handles the end of a process. Its peers notice at once if its machine is still up, and after a
   * timeout if it is not.
   */
  public void processEnded(NodeId node, boolean machineUp) {
    transports[node.value()] = null;
    for (int peer = 1; peer < transports.length; peer++) {
      Link own = links[node.value()][peer];
      if (own.up) {
        own.goDown();
        notifyAcceptor(node.value(), peer, detectionNanos(machineUp));
      }
      Link link = links[peer][node.value()];
      long number = link.number;
      int dialler = peer;
      timeline.after(
          detectionNanos(machineUp),
          () -> {
            if (link.number == number) {
              breakLink(dialler, node.value());
            }
          });
    }
  }

  private long detectionNanos(boolean machineUp) {
    return machineUp
        ? faults.latencyNanos()
        : faults.between(300 * Timeline.MILLI, 3 * Timeline.SECOND);
  }

  // Called by transports.

  void started(SimTransport transport) {
    int self = transport.self().value();
    for (int peer = 1; peer < transports.length; peer++) {
      breakLink(peer, self); // a stream to an earlier run of this node ends now
    }
    transports[self] = transport;
    for (int peer = 1; peer < transports.length; peer++) {
      if (peer != self) {
        links[self][peer].goDown();
        links[self][peer].neededUntilNanos = 0;
        redial(transport, peer);
      }
    }
  }

  /** Dials new members, lets the links to former ones expire, and notifies removed nodes. */
  void followMembership(SimTransport transport) {
    int self = transport.self().value();
    for (int peer = 1; peer < transports.length && isCurrent(transport); peer++) {
      if (peer != self && !links[self][peer].up) {
        redial(transport, peer);
      } else if (peer != self && !transport.members().isMember(new NodeId(peer))) {
        expireLater(self, peer);
      }
      if (links[peer][self].up) {
        transport.notifyIfRemoved(new NodeId(peer));
      }
    }
  }

  private boolean needsLink(SimTransport dialler, int to) {
    return dialler.members().isMember(new NodeId(to))
        || timeline.nowNanos() < links[dialler.self().value()][to].neededUntilNanos;
  }

  private void expireLater(int from, int to) {
    Link link = links[from][to];
    if (!link.expiring) {
      link.expiring = true;
      timeline.after(IDLE_NANOS, () -> expire(from, to));
    }
  }

  private void expire(int from, int to) {
    links[from][to].expiring = false;
    SimTransport dialler = transports[from];
    if (dialler != null && !needsLink(dialler, to)) {
      breakLink(from, to);
    } else if (dialler != null && !dialler.members().isMember(new NodeId(to))) {
      expireLater(from, to);
    }
  }

  /** Ends the links between a node and those that it does not fit any more. */
  void checkLevels(SimTransport transport) {
    int self = transport.self().value();
    for (int peer = 1; peer < transports.length; peer++) {
      if (isCurrent(transport) && !fits(transport, transports[peer])) {
        breakLink(self, peer);
        breakLink(peer, self);
      }
    }
  }

  /** Whether the handshake of these two would succeed. */
  private static boolean fits(SimTransport transport, @Nullable SimTransport peer) {
    return peer == null || (transport.canRead(peer) && peer.canRead(transport));
  }

  private void redial(SimTransport dialler, int to) {
    Link link = links[dialler.self().value()][to];
    if (!link.dialling && needsLink(dialler, to)) {
      link.dialling = true;
      timeline.after(
          faults.between(5 * Timeline.MILLI, 120 * Timeline.MILLI), () -> dial(dialler, to));
    }
  }

  private void dial(SimTransport dialler, int to) {
    int from = dialler.self().value();
    Link link = links[from][to];
    link.dialling = false;
    SimTransport current = transports[from];
    if (current == null || link.up || !needsLink(current, to)) {
      return;
    }
    SimTransport acceptor = transports[to];
    if (acceptor != null
        && current.finds(acceptor)
        && link.passes()
        && !links[to][from].cut
        && fits(current, acceptor)) {
      link.comeUp();
      tap.linkChanged(current.self(), new NodeId(to), true);
      acceptor.onHello(current);
      current.onHello(acceptor);
      acceptor.notifyIfRemoved(current.self());
      current.onLinkEstablished(new NodeId(to));
    } else {
      redial(current, to);
    }
  }

  Tap tap() {
    return tap;
  }

  String linkState(NodeId from, NodeId to) {
    return links[from.value()][to.value()].up ? Transport.CONNECTED : "refused";
  }

  /** Whether one node has an established link to another. */
  public boolean isUp(NodeId from, NodeId to) {
    return links[from.value()][to.value()].up;
  }

  void send(SimTransport sender, NodeId to, PeerMessage message) {
    tap.sent(sender.self(), to, message);
    Link link = links[sender.self().value()][to.value()];
    if (!sender.members().isMember(to)) {
      link.neededUntilNanos = timeline.nowNanos() + IDLE_NANOS;
      expireLater(sender.self().value(), to.value());
      if (!link.up) {
        redial(sender, to.value());
      }
    }
    if (!link.up || !link.passes() || faults.loses()) {
      return;
    }
    deliverLater(sender, to, message);
    if (faults.duplicates()) {
      deliverLater(sender, to, message);
    }
  }

  private void deliverLater(SimTransport sender, NodeId to, PeerMessage message) {
    Link link = links[sender.self().value()][to.value()];
    long sentNanos = timeline.nowNanos();
    int bytes = MessageSize.of(message);
    long transmission = faults.transmissionNanos(bytes);
    long arrival = drawArrival(link, transmission) + holdBackNanos.applyAsLong(message);
    long number = link.number;
    SimTransport target = transports[to.value()];
    BooleanSupplier arrives =
        () ->
            link.number == number
                && transports[to.value()] == target
                && link.passes()
                && sender.wasAliveAt(sentNanos);
    if (target == null) {
      return;
    }
    for (long left = transmission; left > ARRIVING_NANOS; left -= ARRIVING_NANOS) {
      timeline.at(
          arrival - left + ARRIVING_NANOS,
          () -> {
            if (arrives.getAsBoolean()) {
              target.receiver().arriving(sender.self());
            }
          });
    }
    timeline.at(
        arrival,
        () -> {
          if (arrives.getAsBoolean()) {
            tap.delivered(sender.self(), to, message);
            target.receiver().received(sender.self(), message, bytes);
          }
        });
  }

  private long drawArrival(Link link, long transmissionNanos) {
    long arrival = transmit(link, transmissionNanos) + faults.latencyNanos() + link.delayNanos;
    if (faults.reorders()) {
      return arrival + faults.delayNanos();
    }
    link.lastArrivalNanos = Math.max(arrival, link.lastArrivalNanos);
    return link.lastArrivalNanos;
  }

  /** Queues a transmission of that length on a link, and returns when it ends. */
  private long transmit(Link link, long nanos) {
    if (nanos == 0) {
      return timeline.nowNanos();
    }
    link.busyUntilNanos = Math.max(link.busyUntilNanos, timeline.nowNanos()) + nanos;
    return link.busyUntilNanos;
  }

  /** Runs a task at the other node, unless messages do not pass or that node has restarted. */
  void carry(SimTransport sender, NodeId to, Consumer<SimTransport> task) {
    long sentNanos = timeline.nowNanos();
    SimTransport target = transports[to.value()];
    int from = sender.self().value();
    if (target == null || !passes(from, to.value()) || faults.loses()) {
      return;
    }
    timeline.after(
        faults.latencyNanos(),
        () -> {
          boolean arrives = transports[to.value()] == target && passes(from, to.value());
          if (arrives && sender.wasAliveAt(sentNanos)) {
            task.accept(target);
          }
        });
  }

  /**
   * Runs a task at the other node, over a reliable stream: during a cut the task waits. It is
   * dropped if the link breaks or either process ends.
   */
  void stream(SimTransport sender, SimTransport target, Runnable task) {
    Link link = links[sender.self().value()][target.self().value()];
    streamOn(link, link.number, sender, target, task);
  }

  private void streamOn(
      Link link, long number, SimTransport sender, SimTransport target, Runnable task) {
    boolean alive = sender.wasAliveAt(timeline.nowNanos()) && isCurrent(target);
    if (!link.up || link.number != number || !alive) {
      return;
    }
    timeline.after(
        link.passes() ? faults.latencyNanos() : 20 * faults.latencyNanos(),
        () -> {
          if (!link.passes()) {
            streamOn(link, number, sender, target, task);
          } else if (link.number == number && isCurrent(target)) {
            task.run();
          }
        });
  }

  private boolean isCurrent(SimTransport transport) {
    return transports[transport.self().value()] == transport;
  }

  @Nullable SimTransport at(NodeId node) {
    return transports[node.value()];
  }

  @Nullable SimTransport listeningAt(String address) {
    for (SimTransport transport : transports) {
      if (transport != null && transport.address().equals(address)) {
        return transport;
      }
    }
    return null;
  }

  @Nullable NodeId strangerAt(String address) {
    for (int id = 1; id < transports.length; id++) {
      if (address.equals(strangerAddress(new NodeId(id)))) {
        return new NodeId(id);
      }
    }
    return null;
  }

  Timeline timeline() {
    return timeline;
  }
}
