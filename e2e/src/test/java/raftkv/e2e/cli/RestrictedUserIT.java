package raftkv.e2e.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.cli.CleanEnvironment;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.PutResult;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;

/** A user writes and watches on three nodes while the leader dies and the password changes. */
@Tag("long")
@Timeout(240)
class RestrictedUserIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int BATCH = 100;

  @TempDir Path directory;

  private final List<CompletableFuture<PutResult>> puts = new ArrayList<>();
  private volatile String password = "first";

  @Test
  void everyWriteIsAppliedAndSeenOnce() throws IOException, InterruptedException {
    Path secret = Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(4));
    List<String> options = new ArrayList<>(Cluster.PATIENT_ELECTIONS);
    options.addAll(List.of("--cluster-secret-file", secret.toString()));
    try (Cluster cluster = Cluster.started(directory, options);
        KvClient app =
            KvClient.builder(cluster.config(cluster.endpoints()).withTimeout(PATIENCE))
                .credentials("app", () -> password)
                .connect()) {
      cluster.awaitHealthy();
      long before = app.put("app/before", "authentication").modIndex();
      CliSession root = enableUsers(CliSession.at(cluster.endpoints()));
      CliSession discovering = root.with("KV_ENDPOINTS", cluster.node(1).endpoint());
      assertThat(discovering.run("hash --discover")).hasLineCount(5).contains("equal at");
      Process watch = startWatch(cluster, before + 1);
      try {
        writeThroughFaults(cluster, root, app);
        await().atMost(PATIENCE).until(() -> watched().size() >= puts.size());

        root.run("role revoke writer app/ --prefix");

        assertThat(watch.waitFor()).isEqualTo(5);
      } finally {
        watch.destroyForcibly();
      }
    }
    assertThat(directory.resolve("watch.err")).content().contains("PERMISSION_DENIED");
    assertThat(puts).allMatch(put -> put.join().version() == 1);
    assertThat(watched())
        .containsExactlyInAnyOrderElementsOf(
            IntStream.range(0, puts.size()).mapToObj(i -> "put\tapp/data/" + i + "\tv").toList());
  }

  private static CliSession enableUsers(CliSession anonymous) {
    anonymous.addUser("root", "top secret", "root");
    anonymous.run("role add writer");
    anonymous.run("role grant writer readwrite app/ --prefix");
    anonymous.addUser("app", "first", "writer");
    anonymous.run("auth enable");
    assertThat(anonymous.as("app", "first").fail(5, "put other v")).contains("PERMISSION_DENIED");
    return anonymous.as("root", "top secret");
  }

  private void writeThroughFaults(Cluster cluster, CliSession root, KvClient app)
      throws IOException {
    sendBatch(app);
    int leader = puts.get(0).join().by().leaderId();
    try (Lock lock = app.tryLock("app/lock", LockOptions.DEFAULT.withTtl(PATIENCE))) {
      await().atMost(PATIENCE).until(() -> watched().size() == BATCH);
      sendBatch(app);
      cluster.node(leader).kill();
      sendBatch(app);
      // The watch has to resume before the file changes: the new password is not valid yet.
      await().atMost(PATIENCE).until(() -> watched().size() == puts.size());

      password = "second";
      Path file = Files.writeString(directory.resolve("password"), password);
      sendBatch(app);
      root.run("user passwd app --new-password-file " + file);
      sendBatch(app);
      puts.forEach(CompletableFuture::join);

      assertThat(root.as("app", "first").fail(5, "get app/before")).contains("AUTH_FAILED");
      assertThat(lock.isHeld()).isTrue();
    }
    assertThat(root.run("count app/lock/")).isEqualTo("0\n");
  }

  private void sendBatch(KvClient app) {
    for (int i = 0; i < BATCH; i++) {
      puts.add(app.async().put("app/data/" + puts.size(), KvValue.of("v")));
    }
  }

  private Process startWatch(Cluster cluster, long fromIndex) throws IOException {
    Path file = Files.writeString(directory.resolve("password"), password);
    ProcessBuilder builder =
        CleanEnvironment.process(
            Installation.launcher("kv-cli").toString(),
            "--user=app",
            "--password-file=" + file,
            "watch",
            "app/data/",
            "--from=" + fromIndex);
    builder.environment().putAll(CliSession.at(cluster.endpoints()).environment());
    builder.redirectOutput(directory.resolve("watch.out").toFile());
    return builder.redirectError(directory.resolve("watch.err").toFile()).start();
  }

  private List<String> watched() throws IOException {
    return Files.readAllLines(directory.resolve("watch.out"));
  }
}
