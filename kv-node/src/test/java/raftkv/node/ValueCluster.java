package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import raftkv.errors.Outcome;
import raftkv.node.contract.TransferRequest;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.EntryCodec;
import raftkv.ports.PeerMessage;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.state.model.Compact;
import raftkv.state.model.Compare;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** The base of tests with three {@link KvNode}s, in virtual time. Node 1 leads at first. */
abstract class ValueCluster extends KvCluster {
  static final int VALUE_BYTES = 20_000;

  final List<PeerMessage> sent = new ArrayList<>();
  final KvNode leader = new KvNode(this, new NodeId(1));
  final KvNode second = new KvNode(this, new NodeId(2));
  final KvNode third = new KvNode(this, new NodeId(3));
  final List<KvNode> nodes = List.of(leader, second, third);

  @Override
  NodeConfig configOf(NodeId self) {
    List<NodeId> members = nodes.stream().map(node -> node.id).toList();
    return NodeConfig.of(RaftConfig.of(self, members, new EntryCodec(), KvLimits.DEFAULTS.encode()))
        .withUpgradeDelay(0);
  }

  /** Starts the nodes, and stores the value of each key. */
  void start(String... keys) {
    network.pieceBytes = 64 << 10;
    network.tap = sent::add;
    nodes.forEach(KvNode::start);
    until(() -> nodes.stream().allMatch(node -> node.machine.level() > 1));
    NodeId elected = Objects.requireNonNull(leader.status().raft().leader());
    nodes
        .get(elected.value() - 1)
        .requests()
        .transfer(new TransferRequest(leader.id, deadline()), outcome -> {});
    pass(200);
    assertThat(leader.status().raft().leader()).isEqualTo(leader.id);
    Arrays.stream(keys).forEach(key -> write(put(key)));
    pass(200);
  }

  static String[] keys(int count) {
    return IntStream.range(0, count).mapToObj(i -> "k" + i).toArray(String[]::new);
  }

  static Bytes key(String key) {
    return Bytes.wrap(key.getBytes(StandardCharsets.UTF_8));
  }

  static byte[] valueOf(String key) {
    byte[] value = new byte[VALUE_BYTES];
    new Random(key.hashCode()).nextBytes(value);
    return value;
  }

  static Put put(String key) {
    return new Put(null, key(key), KvValue.bytes(valueOf(key)));
  }

  /** Deletes the key if it has its value, which every replica has to read. */
  static Txn compareAndDelete(String key) {
    KeyRange range = KeyRange.only(key(key));
    Compare same = Compare.value(range, Compare.Relation.EQUAL, Bytes.wrap(valueOf(key)));
    return new Txn(
        null, new TxnBranches(List.of(same), List.of(new TxnStep.Remove(range, false)), List.of()));
  }

  void write(KvCommand command) {
    assertThat(await(leader.submit(command)).refusal()).isNull();
  }

  /** Returns when the leader has loaded the command's values, and before any node applies it. */
  Answer<Outcome<Written>> propose(KvCommand command) {
    int loads = leader.loads;
    Answer<Outcome<Written>> answer = leader.submit(command);
    until(() -> leader.loads > loads);
    time.pass(leader.loadNanos);
    return answer;
  }

  /** Drops all replaced versions. */
  void compact() {
    write(new Put(null, key("small"), KvValue.text("")));
    write(new Compact(null, Objects.requireNonNull(leader.machine.history()).newest()));
  }

  void awaitAgreement() {
    until(() -> nodes.stream().allMatch(node -> node.machine.hash().equals(leader.machine.hash())));
  }

  long count(Class<? extends PeerMessage> kind) {
    return sent.stream().filter(kind::isInstance).count();
  }
}
