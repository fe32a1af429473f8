package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.e2e.clients.EtcdPrograms;
import raftkv.e2e.cluster.Waiting;

/** Nodes that start with the files from the check replace a real etcd at its own endpoints. */
@Tag("long")
@Timeout(600)
final class MigrationCheckIT extends ExamplesFixture {
  private static final String ETCD_CONFIG =
      """
      name: infraN
      data-dir: etcdN
      listen-client-urls: http://etcdN:2379
      advertise-client-urls: http://etcdN:2379
      listen-peer-urls: http://etcdN:2380
      initial-advertise-peer-urls: http://etcdN:2380
      initial-cluster: infra1=http://etcd1:2380,infra2=http://etcd2:2380
      quota-backend-bytes: 4294967296
      auto-compaction-retention: "2"
      """;

  private static final String CLIENT = "export ETCDCTL_ENDPOINTS=etcd2:2379; ";

  @Test
  void printedConfiguration() throws IOException {
    shell.install(EtcdPrograms.etcd());
    shell.install(EtcdPrograms.etcdctl());
    List.of("etcd1:2379", "etcd1:2380", "etcd2:2379", "etcd2:2380").forEach(addresses::add);
    List<Job> etcd = List.of(startEtcd(1), startEtcd(2));
    etcd.forEach(member -> member.awaitOutput("serving client traffic"));
    shell.run(CLIENT + "etcdctl put origin etcd; etcdctl snapshot save etcd.db");
    Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(4));

    for (int id = 1; id <= 2; id++) {
      shell.run(
          block("migrate#check-before-the-move")
              .with("etcd.conf.yml", "etcd" + id + ".yml --data-dir node" + id)
              .with("kv-server.conf", "node" + id + ".conf"));
      assertThat(directory.resolve("node" + id)).doesNotExist();
    }
    etcd.forEach(Job::kill);
    List<Job> nodes = new ArrayList<>();
    for (int id = 1; id <= 2; id++) {
      String restore =
          "kv-server restore etcd.db --id N --members 1,2 --cluster c --data-dir nodeN";
      shell.run(restore.replace("N", "" + id));
      nodes.add(shell.start("kv-server --config node" + id + ".conf --cluster-secret-file secret"));
    }
    nodes.forEach(Job::awaitReady);

    assertThat(shell.run(CLIENT + "etcdctl get origin")).isEqualTo("origin\netcd\n");
    String limits =
        Files.readAllLines(directory.resolve("node1.conf")).stream()
            .filter(line -> line.startsWith("# kv-cli limits "))
            .findFirst()
            .orElseThrow();
    assertThat(shell.run("KV_ENDPOINTS=etcd1:2379 " + limits.substring(2)))
        .contains("4.0 GiB", "2h");
    restoreWithTheSameFiles(nodes);
  }

  /** The manual's restore starts one node, which the others must find. */
  private void restoreWithTheSameFiles(List<Job> old) throws IOException {
    shell.run("KV_ENDPOINTS=etcd1:2379 kv-cli backup later.snap");
    old.forEach(Job::kill);
    shell.run("kv-server restore later.snap --config node1.conf --replace");
    shell.run("kv-server restore --join --config node2.conf");
    for (int id = 1; id <= 2; id++) {
      shell.start("kv-server --config node" + id + ".conf --cluster-secret-file secret");
    }
    Waiting.eventually("node 2 has joined")
        .until(() -> shell.run(CLIENT + "etcdctl get origin || true").endsWith("origin\netcd\n"));
  }

  private Job startEtcd(int id) throws IOException {
    String config = addresses.rewrite(ETCD_CONFIG.replace("N", "" + id));
    Files.writeString(directory.resolve("etcd" + id + ".yml"), config);
    return shell.start("etcd --config-file etcd" + id + ".yml");
  }
}
