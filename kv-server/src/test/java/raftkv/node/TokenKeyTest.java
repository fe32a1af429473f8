package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.admin.Tools;
import raftkv.errors.ExitCode;
import raftkv.ports.DiskFile;
import raftkv.raft.Bytes;
import raftkv.state.auth.TokenKey;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.storage.MemoryDisk;

/** The token key in a cluster, in its backups and after a restore (safety rule 14.7). */
class TokenKeyTest extends ValueCluster {
  private static final Bytes SECRET = key("thirty-two bytes of token secret");
  private static final Bytes HASH = key("the hash of a password");
  private static final long ROTATION_MILLIS = KvNode.TOKEN_KEY_NANOS / VirtualTime.MILLI;

  @TempDir Path temporary;

  private void enable() {
    enable(SECRET);
  }

  private void enable(Bytes secret) {
    write(new AuthCommand(new AuthChange.AddUser("root", HASH)));
    write(new AuthCommand(new AuthChange.GrantRole("root", "root")));
    write(new AuthCommand(new AuthChange.Enable(secret)));
    awaitAgreement();
  }

  @Tag("long")
  @Test
  void theKeyRotatesOnTimeAcrossLeaders() {
    start();
    enable();
    pass(ROTATION_MILLIS / 2);
    leader.kill();
    pass(ROTATION_MILLIS / 2 - 500);
    assertThat(second.machine.auth().tokenKeys()).hasSize(1);

    pass(2_000);
    List<TokenKey> keys = second.machine.auth().tokenKeys();
    assertThat(keys).hasSize(2).isEqualTo(third.machine.auth().tokenKeys());
    assertThat(keys.get(1).secret()).isEqualTo(SECRET);
  }

  @Test
  void theKeyRotatesOnTimeEvenIfAllNodesRestartMoreOften() {
    start();
    enable(TokenKey.newSecret(new Random(1), wallMillis()));
    long previous = wallMillis();
    for (int rotation = 0; rotation < 2; rotation++) {
      for (int restart = 0; restart < 3; restart++) {
        pass(ROTATION_MILLIS / 4);
        nodes.forEach(KvNode::restart);
      }
      long dueMillis = previous + ROTATION_MILLIS;
      until(() -> leader.machine.tokenKeyCreatedMillis() > dueMillis - ROTATION_MILLIS);

      previous = leader.machine.tokenKeyCreatedMillis();
      assertThat(previous).isBetween(dueMillis - 100, dueMillis + 500);
    }
  }

  @Test
  void nothingRotatesWhileAuthenticationIsOff() {
    start();
    write(new AuthCommand(new AuthChange.AddUser("root", HASH)));
    long index = leader.machine.appliedIndex();
    pass(ROTATION_MILLIS + 1_000);

    assertThat(leader.machine.appliedIndex()).isEqualTo(index);
  }

  @Test
  void aCheckpointKeepsTheKey() {
    start("large");
    enable();
    leader.checkpoint();
    leader.restart();
    awaitAgreement();

    assertThat(leader.machine.auth().tokenKeys()).extracting(TokenKey::secret).contains(SECRET);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(ints = {0, 5})
  void aBackupHasUsersButNoKeyAndTheRestoredLeaderSetsOne(int largeValues) throws IOException {
    start(keys(largeValues));
    enable();
    byte[] backup = leader.backup(1_000);
    assertThat(text(backup)).contains(text(HASH.array())).doesNotContain(text(SECRET.array()));
    Path file = Files.write(temporary.resolve("backup"), backup);
    assertThat(tool("snapshot-dump", file.toString()))
        .contains("auth enabled=true", "user name=root hasPassword=true roles=root")
        .doesNotContain(text(HASH.array()));

    for (KvNode node : nodes) {
      node.kill();
      restore(node, file);
    }
    assertThat(leader.machine.isAuthEnabled()).isTrue();
    assertThat(leader.machine.auth().tokenKeys()).isEmpty();
    until(() -> nodes.stream().allMatch(node -> node.machine.tokenKeyIndex() > 0));
    assertThat(leader.machine.auth().tokenKeys())
        .extracting(TokenKey::secret)
        .doesNotContain(SECRET);
    assertThat(leader.machine.auth().user("root").passwordHash()).isEqualTo(HASH);

    restore(leader, file, "--without-users");
    assertThat(leader.machine.auth().revision()).isZero();
    assertThat(leader.machine.keyCount()).isEqualTo(largeValues);
    assertThat(leader.machine.clusterId()).isNotEqualTo(second.machine.clusterId());
  }

  private void restore(KvNode node, Path file, String... options) throws IOException {
    Path directory = Files.createTempDirectory(temporary, "node");
    List<String> words = new ArrayList<>(List.of("restore", file.toString(), "--id=" + node.id));
    words.addAll(List.of("--members=1,2,3", "--cluster=new", "--data-dir=" + directory));
    words.addAll(List.of(options));
    tool(words.toArray(String[]::new));
    if (node.isUp()) {
      node.kill();
    }
    node.disk = new MemoryDisk();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path each : files.toList()) {
        try (DiskFile copy = node.disk.create(each.getFileName().toString())) {
          copy.write(new ByteBuffer[] {ByteBuffer.wrap(Files.readAllBytes(each))}, 0);
        }
      }
    }
    node.start();
  }

  private static String tool(String... words) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream both = new PrintStream(output, true, StandardCharsets.UTF_8);
    ExitCode code = Tools.run(words, both, both);
    assertThat(code).as(text(output.toByteArray())).isEqualTo(ExitCode.CLEAN);
    return text(output.toByteArray());
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }
}
