package raftkv.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.e2e.cluster.ClosedPort;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/**
 * So it is with etcdctl's commands on the cluster, whose answers name each node: lines may come in
 * any order, with other ids, addresses and sizes.
 */
@Tag("long")
class EtcdctlClusterIT extends ClustersFixture {
  private static final Pattern ADDRESS = Pattern.compile("(?:localhost|127\\.0\\.0\\.1):\\d+");
  private static final Pattern MEMBER = Pattern.compile("(?m)(?<=^|ADDRESS, )[0-9a-f]+(?=, )");

  /** In the status of an endpoint: the version, the size, the term and the indexes. */
  private static final Pattern NUMBERS = Pattern.compile("[0-9.]+(?: [kM]?B)?(?=, )");

  private static Etcdctl ours() {
    return new Etcdctl(clusters.ours().endpoints(), directory);
  }

  private static Etcdctl etcd() {
    return new Etcdctl(clusters.etcd().endpoints(), directory);
  }

  private static void saysTheSame(String... words) {
    assertThat(lines(ours().run(words))).isEqualTo(lines(etcd().run(words)));
  }

  private static List<String> lines(String answer) {
    String named = ADDRESS.matcher(answer).replaceAll("ADDRESS");
    return MEMBER
        .matcher(named)
        .replaceAll("ID")
        .lines()
        .map(line -> NUMBERS.matcher(line).replaceAll("N"))
        .map(line -> line.replaceAll("took = .*", "took = TIME"))
        .sorted()
        .toList();
  }

  @Test
  void membersAndEndpoints() {
    saysTheSame("member", "list");
    saysTheSame("endpoint", "health");
    saysTheSame("endpoint", "status");
    saysTheSame("endpoint", "status", "--cluster");
  }

  /** A learner that never starts changes no quorum, so the other tests can share the clusters. */
  @Test
  void refusedMemberChanges() throws IOException {
    try (ClosedPort unstarted = new ClosedPort()) {
      String url = "--peer-urls=http://" + unstarted.endpoint();
      assertThat(refusals(ours(), url)).isEqualTo(refusals(etcd(), url));
    }
  }

  private static List<String> refusals(Etcdctl etcdctl, String url) {
    String[] add = {"member", "add", "node4", "--learner", url};
    // etcd accepts a change only after its members have been connected for five seconds.
    String added =
        await("member add")
            .atMost(Duration.ofSeconds(60))
            .until(() -> etcdctl.call("", add), result -> result.exitCode() == 0)
            .out();
    String learner = added.split(" +", 3)[1];
    String follower = idOf(etcdctl, "false");
    String founderUrl =
        etcdctl
            .run("member", "list")
            .lines()
            .filter(line -> line.startsWith(follower + ", "))
            .findFirst()
            .orElseThrow()
            .split(", ", -1)[3];
    List<String> errors =
        List.of(
            error(etcdctl, "member", "add", "node5", "--learner", "--peer-urls=" + founderUrl),
            error(etcdctl, "member", "promote", learner),
            error(etcdctl, "member", "promote", follower),
            error(etcdctl, "member", "update", follower, url),
            error(etcdctl, "member", "remove", "abc"),
            error(etcdctl, "member", "promote", "abc"));
    assertThat(etcdctl.run("member", "remove", learner)).contains("removed from cluster");
    return errors;
  }

  private static String error(Etcdctl etcdctl, String... words) {
    Etcdctl.Result result = etcdctl.call("", words);
    assertThat(result.exitCode()).as("exit code of %s", List.of(words)).isNotZero();
    return result.err().lines().filter(line -> line.startsWith("Error")).findFirst().orElseThrow();
  }

  @Test
  void maintenance() {
    saysTheSame("alarm", "list");
    saysTheSame("alarm", "disarm");
    saysTheSame("defrag");
  }

  @Test
  void allNodesHaveOneHash() {
    for (Etcdctl etcdctl : List.of(ours(), etcd())) {
      etcdctl.run("put", "hashed", "1");
      await("equal hashes")
          .atMost(Duration.ofSeconds(60))
          .until(() ->
              etcdctl
                      .run("endpoint", "hashkv")
                      .lines()
                      .map(line -> line.replaceAll(".*, ", ""))
                      .distinct()
                      .count()
                  == 1);
    }
  }

  /** The file is complete for etcdctl, which checks its end, and kv-server restores it. */
  @Test
  void snapshotSave() {
    List<String> one = clusters.ours().endpoints().subList(0, 1);
    new Etcdctl(one, directory).run("put", "saved", "1");
    Path file = directory.resolve("etcdctl.db");

    Etcdctl.Result saved =
        new Etcdctl(one, directory).call("", "snapshot", "save", file.toString());

    assertThat(saved.exitCode()).as(saved.err()).isZero();
    String[] restore = {"restore", file.toString(), "--id=1", "--members=1", "--cluster=saved"};
    List<String> command = new ArrayList<>();
    command.add(Installation.launcher("kv-server").toString());
    command.addAll(List.of(restore));
    command.add("--data-dir=" + directory.resolve("restored"));
    Program restored = Program.run(directory, Map.of(), Duration.ofSeconds(60), command);
    assertThat(restored.exitCode()).as(restored.err()).isZero();
    assertThat(restored.out()).contains("restored the state at index ");
  }

  @Test
  void moveLeader() {
    Function<Etcdctl, String> moved =
        etcdctl -> {
          String follower = idOf(etcdctl, "false");
          String leader = idOf(etcdctl, "true");
          String answer = etcdctl.run("move-leader", follower);
          assertThat(idOf(etcdctl, "true")).isEqualTo(follower);
          return answer.replace(" " + leader + " ", " LEADER ").replaceAll(follower, "FOLLOWER");
        };
    assertThat(moved.apply(ours())).isEqualTo(moved.apply(etcd()));

    Etcdctl ours = ours();
    Etcdctl etcd = etcd();
    ours.run("move-leader", "abc");
    etcd.run("move-leader", "abc");
    assertThat(ours.record()).isEqualTo(etcd.record());
  }

  /** Returns the id of a node that leads, or of one that does not. */
  private static String idOf(Etcdctl etcdctl, String leads) {
    return etcdctl
        .run("endpoint", "status")
        .lines()
        .map(line -> line.split(", ", -1))
        .filter(fields -> fields[4].equals(leads))
        .findFirst()
        .orElseThrow()[1];
  }
}
