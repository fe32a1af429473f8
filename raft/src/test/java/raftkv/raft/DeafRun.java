package raftkv.raft;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/**
 * One cluster whose links take 10 to 50 ms. A minority of the nodes, which includes the leader,
 * stops receiving from some or all others, but still sends. The links never recover. The other
 * nodes hear each other, so a leader has to serve them. Everything is drawn from a seed, and the
 * clock is simulated.
 */
final class DeafRun implements TestCluster.Trace {
  private static final long MILLISECOND = 1_000_000;
  private static final long GIVEN_UP_AFTER_NANOS = 10_000 * MILLISECOND;

  private record Arrival(long atNanos, long number, Envelope envelope) {}

  private final Xoshiro256 random;
  private final int size;
  private final TestCluster cluster;
  private final Map<String, Long> latencies = new HashMap<>();
  private final PriorityQueue<Arrival> underWay =
      new PriorityQueue<>(
          Comparator.comparingLong(Arrival::atNanos).thenComparingLong(Arrival::number));
  private long now;
  private long sent;

  DeafRun(long seed) {
    random = new Xoshiro256(seed);
    size = random.nextLong() % 2 == 0 ? 3 : 5;
    cluster = new TestCluster(size, seed, this, config -> config);
  }

  /**
   * Returns how long it takes until the others commit again.
   *
   * @param onlyDeaf whether the leader hears nobody but all hear it, and no other link is broken
   */
  long standstillMillis(boolean onlyDeaf) {
    for (TestNode node : cluster.nodes()) {
      cluster.start(node);
    }
    serve("first", cluster.ids());
    List<NodeId> healthy = breakLinks(onlyDeaf);
    long since = now;
    serve("last", healthy);
    return (now - since) / MILLISECOND;
  }

  private List<NodeId> breakLinks(boolean onlyDeaf) {
    List<NodeId> healthy = cluster.ids();
    NodeId leader = leader().id;
    int broken = onlyDeaf ? 1 : (int) between(1, (size - 1) / 2);
    for (int i = 0; i < broken; i++) {
      NodeId one = i == 0 ? leader : healthy.get((int) between(0, healthy.size() - 1));
      healthy.remove(one);
      long deafness = onlyDeaf ? 100 : between(0, 100);
      long muteness = onlyDeaf ? 0 : between(0, 100);
      for (NodeId peer : cluster.ids()) {
        if (between(1, 100) <= deafness) {
          cluster.network.cut(peer, one);
        }
        if (between(1, 100) <= muteness) {
          cluster.network.cut(one, peer);
        }
      }
    }
    return healthy;
  }

  /** Lets time pass until one of these nodes applies a command. */
  private void serve(String command, List<NodeId> nodes) {
    long end = now + GIVEN_UP_AFTER_NANOS;
    while (nodes.stream().noneMatch(id -> cluster.node(id.value()).applied.contains(command))) {
      Check.that(now < end, "a majority that hears each other serves", size, now);
      for (TestNode node : cluster.nodes()) {
        if (node.core().isLeader() && !node.applied.contains(command)) {
          cluster.turn(node, core -> core.propose(TestFormat.bytes(command)));
        }
      }
      step();
    }
  }

  private void step() {
    now += MILLISECOND;
    for (TestNode node : cluster.nodes()) {
      node.advanceTo(now);
    }
    while (!underWay.isEmpty() && underWay.element().atNanos() <= now) {
      cluster.deliver(underWay.remove().envelope());
      send();
    }
    for (TestNode node : cluster.nodes()) {
      if (node.core().nextDeadlineNanos() <= now) {
        cluster.turn(node, RaftNode::expireTimers);
      }
    }
    send();
  }

  private void send() {
    while (cluster.network.size() > 0) {
      Envelope envelope = cluster.network.take(0);
      String link = envelope.from() + ">" + envelope.to();
      long latency = latencies.computeIfAbsent(link, l -> between(10, 50) * MILLISECOND);
      underWay.add(new Arrival(now + latency, sent++, envelope));
    }
  }

  private TestNode leader() {
    List<TestNode> leaders = new ArrayList<>();
    for (TestNode node : cluster.nodes()) {
      if (node.core().isLeader()) {
        leaders.add(node);
      }
    }
    return leaders.getLast();
  }

  private long between(long from, long to) {
    return Xoshiro256.between(random, from, to);
  }

  @Override
  public void ready(TestNode node, Ready ready) {
    // This run only checks whether commands are applied.
  }

  @Override
  public void lost(Envelope envelope) {
    // Messages on cut links are lost, which is expected.
  }
}
