package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.ClosedPort;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Operator;
import raftkv.e2e.cluster.Program;
import raftkv.proto.kv.v1.MemberRole;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Goal: an operator's mistake gets an error that names its cause, and the cluster keeps serving.
 * Method: all mistakes are made on one cluster. After each, it must have its three founders as its
 * only members, and accept a write through each of them.
 */
@Tag("long")
@Tag("release")
class MemberMistakesIT {
  private static final int CONDITION_NOT_MET = 1;
  private static final int UNAVAILABLE = 3;
  private static final int REFUSED = 5;
  private static final int WRONG_IDENTITY = 11;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path directory;

  private static Cluster cluster;
  private static Operator operator;

  private final List<NodeProcess> outsiders = new ArrayList<>();

  @BeforeAll
  static void startCluster() {
    cluster = Cluster.started(directory, Cluster.STABLE_LEADER);

    operator = new Operator(cluster);
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  @AfterEach
  void foundersStillServe() {
    try {
      assertThat(cluster.nodes()).map(NodeProcess::id).containsExactly(1, 2, 3);
      cluster.awaitVoters();
      for (NodeProcess node : cluster.nodes()) {
        try (KvClient client = Cluster.connectTo(node)) {
          long index = client.put("serving", "yes").modIndex();
          assertThat(client.get("serving").entry().modIndex()).isEqualTo(index);
        }
      }
    } finally {
      outsiders.forEach(cluster::exclude);
      outsiders.stream().filter(NodeProcess::isRunning).forEach(NodeProcess::kill);
    }
  }

  @Test
  void addingAWrongAddress() throws IOException {
    try (ClosedPort wrong = new ClosedPort()) {
      assertThat(refusal("add", "4=" + wrong.endpoint()))
          .contains("cannot reach node 4 at " + wrong.endpoint());
    }
    assertThat(refusal("add", "4=" + cluster.node(2).endpoint())).contains("belongs to node 2");
  }

  @Test
  void advertisingAWrongAddress() throws IOException {
    try (ClosedPort wrong = new ClosedPort()) {
      NodeProcess node = outsider(4);
      node.join(cluster.endpoints(), "--advertise", wrong.endpoint());
      node.awaitLine("cannot join", wrong.endpoint(), "--advertise");
    }
  }

  @Test
  void joiningAtAWrongAddress() throws IOException {
    try (ClosedPort wrong = new ClosedPort()) {
      NodeProcess node = outsider(4);
      node.join(List.of(wrong.endpoint()));
      node.awaitLine("cannot join", wrong.endpoint(), "check --join");
      assertThat(statusOf(node).getCondition()).startsWith("joining");
    }
  }

  @Test
  void joiningUnderTheIdOfARunningMember() {
    NodeProcess twin = outsider(2);
    twin.join(cluster.endpoints());
    twin.awaitLine("cannot join", "node 2 is already a member", "another --id");
    assertThat(twin.exitCode()).isEqualTo(WRONG_IDENTITY);

    twin.join(cluster.endpoints(), "--replace");
    twin.awaitLine("cannot join", "node 2 still responds");
    assertThat(refusal("add", "2=" + twin.endpoint())).contains("node 2 is already a member");
    assertThat(refusal("replace", "2=" + twin.endpoint())).contains("node 2 still responds");
  }

  /** Safety rule 13.6: the node was first started without {@code --join}, and has data. */
  @Test
  void addingANodeOfAnotherCluster() {
    NodeProcess foreign = outsider(4);
    foreign.start();
    foreign.awaitLine("elected leader");
    try (KvClient client = Cluster.connectTo(foreign)) {
      client.put("foreign", "kept");
    }

    assertThat(refusal("add", "4=" + foreign.endpoint())).contains("another cluster");

    foreign.kill();
    foreign.join(cluster.endpoints());
    foreign.awaitLine("--join", "a different cluster", "both may hold writes");
    try (KvClient own = Cluster.connectTo(foreign);
        KvClient ours = cluster.connect()) {
      assertThat(own.get("foreign").entry()).isNotNull();
      assertThat(ours.get("foreign").entry()).isNull();
    }
  }

  @Test
  void restartingARemovedNode() {
    NodeProcess node = joined(6).get(0);
    operator.remove(node);
    long term = statusOf(cluster.awaitLeader()).getTerm();

    node.kill();
    node.start();
    assertSendsClientsAway(node);

    node.kill();
    node.wipe();
    node.start();
    node.awaitLine("cannot join", "removed", "member add");
    assertThat(statusOf(cluster.awaitVoters()).getTerm()).isEqualTo(term);

    assertThat(operator.run("member", "add", "6=" + node.endpoint())).contains("node 6 is a voter");
    operator.remove(node);
  }

  /** Safety rule 13.10: its own log still lists it as a voter. */
  @Test
  void restartingANodeThatWasRemovedWhileDown() {
    NodeProcess node = joined(7).get(0);
    node.kill();
    operator.remove(node);
    // The leader would still send it the removal, but its successor does not.
    operator.run("transfer");
    long term = statusOf(cluster.awaitVoters()).getTerm();

    node.start();

    assertSendsClientsAway(node);
    assertThat(statusOf(cluster.awaitVoters()).getTerm()).isEqualTo(term);
  }

  private static void assertSendsClientsAway(NodeProcess removed) {
    eventually(removed + " knows of its removal")
        .until(
            () -> cluster.status(removed),
            now -> now != null && now.getCondition().contains("removed"));
    assertThat(statusOf(removed).getMemberRole())
        .isIn(MemberRole.MEMBER_ROLE_REMOVED, MemberRole.MEMBER_ROLE_SUSPENDED);
    // A cold JVM can reach its timeout before the first refusal arrives.
    Program read =
        eventually("an answer of " + removed)
            .until(
                () -> operator.attemptAt(removed, "get", "serving", "--consistency=stale"),
                attempt -> attempt.exitCode() != UNAVAILABLE || attempt.err().contains("removed"));
    assertThat(read.exitCode()).as(read.err()).isEqualTo(UNAVAILABLE);
  }

  /** Safety rule 13.12: both see five members and want four. */
  @Test
  void twoOperatorsAtOnce() {
    List<NodeProcess> added = joined(8, 9);
    String seen;
    try (KvClient client = cluster.connect()) {
      seen = "--if-index=" + client.cluster().membership().list().join().getConfigurationIndex();
    }

    List<CompletableFuture<Program>> commands =
        added.stream()
            .map(node -> operator.start("member", "remove", "" + node.id(), seen))
            .toList();
    List<Program> results = commands.stream().map(CompletableFuture::join).toList();

    assertThat(results).map(Program::exitCode).containsExactlyInAnyOrder(0, CONDITION_NOT_MET);
    int winner = results.get(0).exitCode() == 0 ? 0 : 1;
    assertThat(results.get(1 - winner).err()).contains("the membership has changed");
    cluster.exclude(added.get(winner));
    cluster.awaitVoters();
    operator.remove(added.get(1 - winner));
  }

  /** Safety rule 13.7: of the two remaining voters, only one would respond. */
  @Test
  void removingALiveMemberWhileAnotherIsDown() {
    List<NodeProcess> followers = cluster.without(cluster.awaitLeader());
    NodeProcess down = followers.get(0);
    down.kill();
    try {
      assertThat(refusal("remove", "" + followers.get(1).id()))
          .contains("repair, replace or remove " + down);
    } finally {
      down.start();
    }
  }

  private NodeProcess outsider(int id) {
    NodeProcess node = cluster.newNode(id);
    outsiders.add(node);
    return node;
  }

  private List<NodeProcess> joined(Integer... ids) {
    List<NodeProcess> nodes = Stream.of(ids).map(this::outsider).toList();
    nodes.forEach(cluster::join);
    cluster.awaitVoters();
    return nodes;
  }

  /** Runs a {@code kv-cli member} command that must be refused, and returns its error. */
  private static String refusal(String command, String argument) {
    Program refused = operator.attempt("member", command, argument);
    assertThat(refused.exitCode()).as(refused.err()).isEqualTo(REFUSED);
    return refused.err();
  }

  private static StatusResponse statusOf(NodeProcess node) {
    return cluster.awaitValue("the status of " + node, () -> cluster.status(node));
  }
}
