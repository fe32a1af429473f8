package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.Appender;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.appender.WriterAppender;
import org.apache.logging.log4j.core.config.LoggerConfig;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Fate;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.MemberList;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.TransferRequest;
import raftkv.node.turn.JoinSettings;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.EntryCodec;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/** The base of tests that change the members of a cluster of {@link KvNode}s. */
abstract class MemberCluster extends KvCluster {
  /** Every node that a test has created, running or not. */
  final List<KvNode> nodes = new ArrayList<>();

  /** Applies to all nodes, before their own tuning. */
  UnaryOperator<NodeConfig> tuning = UnaryOperator.identity();

  private List<NodeId> founders = List.of();

  @Override
  NodeConfig configOf(NodeId self) {
    return configWith(self, founders);
  }

  NodeConfig configWith(NodeId self, List<NodeId> peers) {
    return tuning.apply(
        NodeConfig.of(RaftConfig.of(self, peers, new EntryCodec(), KvLimits.DEFAULTS.encode())));
  }

  static NodeId id(int value) {
    return new NodeId(value);
  }

  static String address(int value) {
    return MemoryHost.addressOf(id(value));
  }

  /** Creates the founders without starting them. */
  void found(int size) {
    network.pieceBytes = 64 << 10;
    founders = IntStream.rangeClosed(1, size).mapToObj(NodeId::new).toList();
    founders.forEach(founder -> create(founder.value()));
  }

  /** Forms a cluster that node 1 leads. */
  void form(int size) {
    found(size);
    nodes.forEach(KvNode::start);
    lead(node(1));
  }

  /**
   * Creates a sole founder that may grow. As in the Helm chart with one replica, it has a Service
   * to ask, and requires only itself.
   */
  void foundToGrow() {
    found(1);
    List<String> all = List.of(address(1), "service:9001");
    JoinSettings join = new JoinSettings(all, List.of(address(1)), address(1), false, false);
    node(1).tuning = config -> config.withJoin(join);
  }

  void formToGrow() {
    foundToGrow();
    node(1).start();
    lead(node(1));
  }

  KvNode create(int value) {
    KvNode node = new KvNode(this, id(value));
    nodes.add(node);
    return node;
  }

  /** The node that was created last with this id. */
  KvNode node(int value) {
    return nodes.stream()
        .filter(node -> node.id.value() == value)
        .reduce((a, b) -> b)
        .orElseThrow();
  }

  /** A node with {@code --join} and without {@code --peers}, not started yet. */
  KvNode joiner(int value, String at, boolean replace, boolean replica) {
    KvNode node = create(value);
    node.address = at;
    List<String> seeds = founders.stream().map(MemoryHost::addressOf).toList();
    JoinSettings settings = new JoinSettings(seeds, at, replace, replica);
    node.tuning = config -> configWith(node.id, List.of()).withJoin(settings);
    return node;
  }

  KvNode startJoiner(int value) {
    return start(joiner(value, address(value), false, false));
  }

  /** A blank node that listens, but never asks to join. */
  KvNode startIdle(int value, String at) {
    KvNode node = create(value);
    node.address = at;
    node.tuning = config -> configWith(node.id, List.of());
    return start(node);
  }

  KvNode start(KvNode node) {
    node.start();
    pass(1);
    return node;
  }

  KvNode joinAsVoter(int value) {
    return awaitRole(startJoiner(value), MemberRole.VOTER);
  }

  KvNode joinAsReplica(int value) {
    return awaitRole(start(joiner(value, address(value), false, true)), MemberRole.REPLICA);
  }

  KvNode awaitRole(KvNode node, MemberRole role) {
    eventually(() -> node.status().role() == role && node.status().isReady());
    return node;
  }

  void awaitCondition(KvNode node, String part) {
    eventually(() -> node.status().condition().text().contains(part));
  }

  /** Like {@link #until}, for a condition that itself lets events run. */
  void eventually(BooleanSupplier holds) {
    for (int millis = 0; !holds.getAsBoolean(); millis += 10) {
      assertThat(millis).as(this::conditions).isLessThan(30_000);
      pass(10);
    }
  }

  /** Returns the warnings and errors that the nodes log while the action runs. */
  static List<String> warningsDuring(Runnable action) {
    return linesDuring(Level.WARN, action);
  }

  static List<String> linesDuring(Level level, Runnable action) {
    StringWriter log = new StringWriter();
    Appender appender = WriterAppender.newBuilder().setName("warnings").setTarget(log).build();
    LoggerConfig logger = new LoggerConfig("raftkv.node", level, false);
    logger.addAppender(appender, level, null);
    appender.start();
    LoggerContext context = LoggerContext.getContext(false);
    context.getConfiguration().addLogger(logger.getName(), logger);
    context.updateLoggers();
    try {
      action.run();
    } finally {
      context.getConfiguration().removeLogger(logger.getName());
      context.updateLoggers();
    }
    return log.toString().lines().toList();
  }

  private String conditions() {
    return running().map(node -> node.id + ": " + node.status().condition().text()).toList()
        + " "
        + failures;
  }

  Stream<KvNode> running() {
    return nodes.stream().filter(KvNode::isUp);
  }

  KvNode leader() {
    eventually(() -> running().anyMatch(MemberCluster::leads));
    return running().filter(MemberCluster::leads).findAny().orElseThrow();
  }

  static boolean leads(KvNode node) {
    NodeStatus status = node.status();
    return node.id.equals(status.raft().leader()) && status.condition().isServing();
  }

  void lead(KvNode node) {
    leader();
    pass(200);
    leader().requests().transfer(new TransferRequest(node.id, deadline()), outcome -> {});
    eventually(() -> leads(node));
    pass(400);
  }

  void cutOff(KvNode lonely) {
    nodes.forEach(other -> network.cut(lonely.id.value(), other.id.value()));
  }

  Answer<Outcome<MemberResult>> request(
      KvNode through, MemberRequest.Change change, long expectedIndex, long millis) {
    Answer<Outcome<MemberResult>> answer = new Answer<>();
    long deadline = time.nowNanos() + millis * MILLI;
    through.requests().changeMembers(new MemberRequest(change, expectedIndex, deadline), answer);
    return answer;
  }

  Answer<Outcome<MemberResult>> request(KvNode through, MemberRequest.Change change) {
    return request(through, change, MemberRequest.UNCONDITIONAL, 5_000);
  }

  MemberResult change(KvNode through, MemberRequest.Change change) {
    Outcome<MemberResult> outcome = await(request(through, change));
    assertThat(outcome.refusal()).isNull();
    return outcome.get();
  }

  /** Expects a refusal that leaves the configuration as it is. */
  Refusal refused(MemberRequest.Change change, Reason reason) {
    long index = list().configuration().index();
    Refusal refusal = refusalOf(request(leader(), change), reason, Fate.NOT_APPLIED);
    assertThat(list().configuration().index()).isEqualTo(index);
    return refusal;
  }

  <T> Refusal refusalOf(Answer<Outcome<T>> answer, Reason reason, Fate fate) {
    Refusal refusal = await(answer).refusal();
    assertThat(refusal).as("%s", answer).isNotNull();
    assertThat(refusal)
        .extracting(Refusal::reason, Refusal::fate)
        .as("%s", refusal)
        .containsExactly(reason, fate);
    return Objects.requireNonNull(refusal);
  }

  Answer<Outcome<MemberList>> listThrough(KvNode node) {
    Answer<Outcome<MemberList>> answer = new Answer<>();
    node.requests().listMembers(time.nowNanos() + 5_000 * MILLI, answer);
    return answer;
  }

  MemberList list() {
    return await(listThrough(leader())).get();
  }

  MemberStatus member(int value) {
    return list().members().stream()
        .filter(one -> one.node().value() == value)
        .findAny()
        .orElseThrow();
  }

  /** "1 voter", "4 replica", by the leader's view. */
  List<String> roles() {
    return list().members().stream().map(one -> one.node() + " " + one.role().word()).toList();
  }

  static Put put(String key) {
    return new Put(null, ValueCluster.key(key), KvValue.text(key));
  }

  void write(KvNode through, KvCommand command) {
    assertThat(await(through.submit(command)).refusal()).isNull();
  }

  Answer<Outcome<Long>> read(KvNode node, ReadRequest.Consistency consistency) {
    Answer<Outcome<Long>> answer = new Answer<>();
    node.requests().read(new ReadRequest(consistency, deadline()), answer);
    return answer;
  }

  /** Writes through a node, and reads the key back from it. */
  void assertServes(KvNode node) {
    String key = "at " + time.nowNanos();
    write(node, put(key));
    assertThat(await(read(node, new ReadRequest.Linearizable())).refusal()).isNull();
    assertThat(node.machine.get(ValueCluster.key(key))).isNotNull();
  }
}
