package raftkv.e2e.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.archive.Archive;
import raftkv.cli.CleanEnvironment;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.Lock;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/** Goal: a restore to an earlier index repeats no fencing token and revives no password. */
@Tag("long")
class ArchiveRestoreIT {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final String ROOT_PASSWORD = "top secret";
  private static final String CONFIG = "setting\n".repeat(500);

  @TempDir Path directory;

  private Path archive;
  private long target;
  private long lastToken;
  private String export = "";

  @Test
  void keysReturnButLocksAndRevokedPasswordsDoNot() throws Exception {
    archive = directory.resolve("archive");
    try (Cluster old = Cluster.of(1, Files.createDirectory(directory.resolve("old")))) {
      old.startAll();
      old.awaitHealthy();
      Process archiver = follow(old);
      try {
        awaitArchived(1);
        makeAMistake(old);
      } finally {
        archiver.destroyForcibly().waitFor();
      }
    }
    assertThat(kvServer("extract", archive, "--prefix=app/", "--until", target).out())
        .isEqualTo(export);

    try (Cluster restored = Cluster.of(1, Files.createDirectory(directory.resolve("new")))) {
      Program restore =
          kvServer(
              "restore",
              archive,
              "--until",
              target,
              "--keep-leases",
              "--id=1",
              "--members=1",
              "--cluster=new",
              "--data-dir",
              restored.node(1).dataDirectory());
      assertThat(restore.err()).contains("user alice: new password", "dropping 1:\n  job/");
      restored.useRoot(ROOT_PASSWORD);
      restored.startAll();
      restored.awaitHealthy();
      assertRestored(restored);
    }
  }

  private void makeAMistake(Cluster old) {
    CliSession root = CliSession.at(old.endpoints()).as("root", ROOT_PASSWORD);
    root.addUser("root", ROOT_PASSWORD, "root");
    root.addUser("alice", "leaked", "root");
    root.run("auth enable");
    old.useRoot(ROOT_PASSWORD);
    try (KvClient client = old.connect(LIMIT)) {
      client.putWithTtl("event", "expires", Duration.ofHours(1));
      Lock held = client.lock("job");
      target = client.put("app/config", CONFIG).modIndex();
      export = root.run("export app/");
      held.close();

      client.delete("app/config");
      root.with("KV_NEW_PASSWORD", "changed").run("user passwd alice");
      try (Lock next = client.lock("job")) {
        lastToken = next.token();
      }
      awaitArchived(lastToken);
    }
  }

  private void assertRestored(Cluster restored) {
    try (KvClient client = restored.connect(LIMIT);
        Lock lock = client.lock("job")) {
      assertThat(lock.token()).isGreaterThan(lastToken);
      KvEntry config = Objects.requireNonNull(client.get("app/config").entry());
      assertThat(config.value().toText()).isEqualTo(CONFIG);

      CliSession cli = CliSession.at(restored.endpoints());
      assertThat(cli.as("alice", "leaked").fail(5, "get event")).contains("password");
      CliSession alice = cli.as("alice", "changed");
      alice.run("lease revoke " + Objects.requireNonNull(client.get("event").entry()).leaseId());
      assertThat(client.get("event").entry()).isNull();
    }
  }

  private Process follow(Cluster cluster) throws IOException {
    String cli = Installation.launcher("kv-cli").toString();
    ProcessBuilder builder =
        CleanEnvironment.process(cli, "backup", "--follow", archive.toString());
    builder.environment().put("KV_ENDPOINTS", cluster.endpoints().get(0));
    builder.environment().putAll(Map.of("KV_USER", "root", "KV_PASSWORD", ROOT_PASSWORD));
    return builder
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("log").toFile())
        .start();
  }

  private void awaitArchived(long index) {
    eventually("index " + index + " is archived")
        .until(() ->
            Archive.isArchive(archive) && Archive.verify(archive, bytes -> {}).endIndex() >= index);
  }

  private Program kvServer(Object... words) {
    List<String> command = new ArrayList<>(List.of(Installation.launcher("kv-server").toString()));
    List.of(words).forEach(word -> command.add(word.toString()));
    Program program = Program.run(directory, Map.of(), LIMIT, command);
    assertThat(program.exitCode()).as(program.err()).isZero();
    return program;
  }
}
