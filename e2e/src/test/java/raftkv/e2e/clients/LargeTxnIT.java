package raftkv.e2e.clients;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Operator;

/** Transactions of 10,000 operations, from etcdctl. */
@Tag("long")
class LargeTxnIT {
  private static final String TOO_MANY = "too many operations in txn request";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void theLimitIsRaisedOnlineAndSurvivesARestart() {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.startAll();
      cluster.awaitHealthy();
      Operator operator = new Operator(cluster);
      Etcdctl etcdctl = new Etcdctl(cluster.endpoints(), directory);
      assertThat(transact(etcdctl, "put k%d v", 129).err()).contains(TOO_MANY);
      assertThat(transact(etcdctl, "get k%d", 129).err()).contains(TOO_MANY);
      assertThat(operator.attempt("limits", "--txn-ops", "65537").err()).contains("128 and 65536");

      assertThat(operator.run("limits", "--txn-ops", "10000")).containsPattern("10000 +--txn-ops");
      cluster.node(1).kill();
      cluster.startAll();
      cluster.awaitHealthy();

      assertThat(transact(etcdctl, "put k%d v", 10_001).err()).contains(TOO_MANY);
      assertThat(transact(etcdctl, "put k%d v", 10_000).out()).startsWith("SUCCESS");
      assertThat(transact(etcdctl, "get k%d", 10_000).out().lines().filter("v"::equals))
          .hasSize(10_000);
      String revision = String.valueOf(etcdctl.revisionOf("k0"));
      String events = operator.run("watch", "k", "--from", revision, "--limit", "10000");
      assertThat(events.lines()).hasSize(10_000);
    }
  }

  private static Etcdctl.Result transact(Etcdctl etcdctl, String operation, int count) {
    String operations =
        IntStream.range(0, count).mapToObj(operation::formatted).collect(joining("\n"));
    return etcdctl.call("\n" + operations + "\n\n\n", "txn");
  }
}
