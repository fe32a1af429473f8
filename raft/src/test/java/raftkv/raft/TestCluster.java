package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Several nodes in one thread, with disks and a network in memory, and a clock for each node. Only
 * the test makes events happen. {@link ClusterChecker} checks every Ready.
 */
final class TestCluster {
  /** Is told about every event. */
  interface Trace {
    void ready(TestNode node, Ready ready);

    void lost(Envelope envelope);
  }

  final TestNetwork network = new TestNetwork();

  /** The size of the entries that nodes keep before a snapshot. */
  long retainedBytes;

  private final SortedMap<NodeId, TestNode> nodes = new TreeMap<>();
  private final ClusterChecker checker = new ClusterChecker(nodes);
  private final List<NodeId> founders;
  private final long seed;
  private final Trace trace;
  private final UnaryOperator<RaftConfig> adjust;
  private boolean allowsOffers;

  TestCluster(int size, long seed, Trace trace, UnaryOperator<RaftConfig> adjust) {
    this.seed = seed;
    this.trace = trace;
    this.adjust = adjust;
    for (int i = 1; i <= size; i++) {
      nodes.put(new NodeId(i), new TestNode(new NodeId(i)));
    }
    founders = List.copyOf(nodes.keySet());
  }

  /** Starts a node with that id and a blank disk, which knows no founders. */
  TestNode join(int id) {
    TestNode node = nodes.computeIfAbsent(new NodeId(id), TestNode::new);
    node.joins = true;
    start(node);
    return node;
  }

  /** The addresses with which the founders were started. */
  Map<NodeId, String> startupAddresses() {
    return founders.stream().collect(Collectors.toMap(id -> id, TestNode::addressOf));
  }

  /** The facts that must stay true, to tell states apart. */
  List<Object> promises() {
    return checker.promises();
  }

  /** Lets all nodes make offers from now on, also after a restart. */
  void allowOffers() {
    allowsOffers = true;
    nodes.values().stream().filter(TestNode::isUp).forEach(node -> node.core().allowOffers());
  }

  /** Skips checks of disks, because the test plays some nodes. */
  void trustOthers() {
    checker.trustDisks();
  }

  TestNode node(int id) {
    TestNode node = nodes.get(new NodeId(id));
    if (node == null) {
      throw new IllegalArgumentException("no node " + id);
    }
    return node;
  }

  Iterable<TestNode> nodes() {
    return nodes.values();
  }

  List<NodeId> ids() {
    return new ArrayList<>(nodes.keySet());
  }

  void start(TestNode node) {
    List<NodeId> known = node.joins ? List.of() : founders;
    RaftConfig config = RaftConfig.of(node.id, known, new TestFormat(), Bytes.EMPTY);
    RaftConfig adjusted = adjust.apply(TestConfigs.checked(config));
    node.start(adjusted.withNewestLevel(node.newestLevel), seed);
    if (allowsOffers) {
      node.core().allowOffers();
    }
    RaftLog log = node.core().log();
    log.dropThrough(droppable(node, log.snapshot().index()));
    checker.started(node);
    settle(node);
  }

  /** The index up to which a node drops its log after a snapshot at that index. */
  long droppable(TestNode node, long snapshotIndex) {
    RaftLog log = node.core().log();
    long index = snapshotIndex;
    long bytes = 0;
    while (index > log.base().index() && bytes + log.entry(index).sizeBytes() < retainedBytes) {
      bytes += log.entry(index--).sizeBytes();
    }
    return index;
  }

  void crash(TestNode node) {
    node.crash();
    network.endRun(node.id);
  }

  /** Stops the node and replaces its disk. */
  void replaceDisk(TestNode node, TestDisk disk) {
    node.replaceDisk(disk);
    network.endRun(node.id);
  }

  /** Stops the node and replaces its disk by a blank one. The old disk is kept. */
  void wipe(TestNode node) {
    checker.wiped(node);
    node.wipe();
    network.endRun(node.id);
  }

  /** Stops the node and puts back a disk that was kept. */
  void remount(TestNode node, int place) {
    node.remount(place);
    network.endRun(node.id);
  }

  /** The membership by the committed entries, or null before the first one. */
  @Nullable Membership committedMembership() {
    return checker.committedMembership();
  }

  /** Runs one turn of the node: the clock, an input, and everything in its Ready. */
  void turn(TestNode node, Consumer<RaftNode> input) {
    node.core().tick(node.clockNanos());
    input.accept(node.core());
    settle(node);
  }

  /** Advances the node's clock to that time, and acts on its timers. */
  void advance(TestNode node, long nanos) {
    node.advanceTo(nanos);
    turn(node, RaftNode::expireTimers);
  }

  /** Delivers the message if its receiver runs. */
  void deliver(Envelope envelope) {
    TestNode receiver = nodes.get(envelope.to());
    TestNode sender = nodes.get(envelope.from());
    if (receiver != null && receiver.isUp()) {
      receiver.core().peerReachedAt(envelope.from(), sender == null ? null : sender.address);
      turn(receiver, core -> core.step(envelope));
    }
  }

  /** Completes the oldest write of the disk, and reports it to the node. */
  Write persistOne(TestNode node) {
    Write write = node.disk().force();
    turn(node, core -> core.persisted(write.ticket()));
    return write;
  }

  /** Begins these reads in one turn. */
  void read(TestNode node, List<Integer> readIds) {
    readIds.forEach(checker::readBegins);
    turn(node, core -> readIds.forEach(core::confirmRead));
  }

  private void settle(TestNode node) {
    while (node.core().hasReady()) {
      Ready ready = node.core().takeReady();
      checker.check(node, ready);
      trace.ready(node, ready);
      perform(node, ready);
    }
  }

  private void perform(TestNode node, Ready ready) {
    if (ready.configuration() != null) {
      Check.that(!ready.configuration().equals(node.published), "only changes are published");
      node.published = ready.configuration();
    }
    Check.that(node.core().configuration().equals(node.published), "every change is published");
    for (Envelope envelope : ready.messages()) {
      if (!network.send(envelope)) {
        trace.lost(envelope);
      }
    }
    SnapshotMeta restore = ready.restore();
    if (restore != null) {
      node.restored(restore.lastIncluded().index());
    }
    for (LogEntry entry : ready.committed()) {
      node.applies(entry.index());
      if (entry.kind() == EntryKind.COMMAND) {
        node.applied.add(TestFormat.text(entry.body()));
      }
      node.core().applied(entry.index());
    }
    Write write = ready.write();
    if (write != null) {
      node.disk().submit(write);
    }
    while (!node.isDiskSlow() && node.disk().hasQueued()) {
      node.core().persisted(node.disk().force().ticket());
    }
    node.disk().dropThrough(node.core().logBase());
  }
}
