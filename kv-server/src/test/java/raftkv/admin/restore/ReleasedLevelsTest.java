package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.net.TestPorts;
import raftkv.node.contract.NodeFailure;
import raftkv.ports.FormatLevel;
import raftkv.server.EmbeddedNode;
import raftkv.state.KvStateMachine;

/** A node raises each fixture of {@link ReleasedDataTest} to the served level, and loses no key. */
@Tag("long")
class ReleasedLevelsTest {
  @TempDir Path directory;

  /** The bucket holds an archive and a backup of a level that other fixtures have too. */
  static List<Path> fixtures() throws Exception {
    Path released = Path.of(ReleasedLevelsTest.class.getResource("/released").toURI());
    try (Stream<Path> files = Files.list(released)) {
      return files.filter(file -> !file.toString().endsWith("-bucket.zip")).sorted().toList();
    }
  }

  @ParameterizedTest
  @MethodSource("fixtures")
  void restoredFixtureReachesTheServedLevel(Path fixture, @TempDir Path unpacked) throws Exception {
    boolean isZip = fixture.toString().endsWith(".zip");
    if (isZip) {
      ReleasedDataTest.unpack(fixture.getFileName().toString(), unpacked);
    }
    ToolRun.of(
            "restore",
            isZip ? unpacked : fixture,
            "--id=1",
            "--members=1",
            "--cluster=word",
            "--data-dir=" + directory)
        .expect(ExitCode.CLEAN);
    KvStateMachine before = storedState();

    runUntilReady();

    KvStateMachine after = storedState();
    assertThat(after.level()).isEqualTo(FormatLevel.SERVED.number());
    assertThat(after.keyCount()).isPositive().isEqualTo(before.keyCount());
    assertThat(after.auth().users()).hasSameSizeAs(before.auth().users());
  }

  private void runUntilReady() {
    List<NodeFailure> failures = new CopyOnWriteArrayList<>();
    EmbeddedNode node =
        EmbeddedNode.start(
            new EmbeddedNode.Settings(
                1,
                TestPorts.next(),
                List.of(),
                directory,
                List.of(),
                256 << 20,
                System::currentTimeMillis),
            failures::add);
    try {
      await()
          .pollInterval(Duration.ofMillis(10))
          .atMost(Duration.ofMinutes(1))
          .until(() -> node.status().get().isReady());
    } finally {
      node.stop();
    }
    assertThat(failures).isEmpty();
  }

  private KvStateMachine storedState() {
    Progress quiet = new Progress(line -> {}, () -> 0);
    try (DirectorySource source = DirectorySource.read(directory, true, false, quiet, note -> {})) {
      return source.machine();
    }
  }
}
