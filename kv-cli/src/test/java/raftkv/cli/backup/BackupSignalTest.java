package raftkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import raftkv.cli.CleanEnvironment;
import raftkv.cli.Main;

/** SIGTERM during a transfer. It needs a process of its own, because shutdown hooks handle it. */
@Timeout(120)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no SIGTERM")
class BackupSignalTest {
  @TempDir Path directory;
  private ScriptedMember member;
  private Process process;

  @BeforeEach
  void startMember() throws IOException {
    member = new ScriptedMember(7);
    member.backupEnd = new CompletableFuture<>();
  }

  @AfterEach
  void stop() {
    process.destroyForcibly().onExit().join();
    member.server.shutdownNow();
  }

  @Test
  void aBackupLeavesNoUnfinishedFile() throws Exception {
    startTransfer(directory.resolve("kv.snap").toString());

    process.destroy();
    process.waitFor();

    assertThat(unfinishedBases()).isEmpty();
  }

  @Tag("long")
  @Test
  void anArchiverThatStopsDoesNotTakeThatForAFailedBase() throws Exception {
    startTransfer("--follow", directory.toString());
    // With an open stream, the archiver runs on for a moment after the signal.
    member.hangs = true;
    await(() -> member.hasHangingStream);

    process.destroy();
    await(() -> unfinishedBases().isEmpty());
    member.backupEnd.complete(null);

    assertThat(process.waitFor()).isZero();
    assertThat(Files.readString(log())).contains("stopped at index 7").doesNotContain("cannot");
  }

  private void startTransfer(String... arguments) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(Main.class.getName(), "--endpoints=127.0.0.1:" + member.port, "backup"));
    command.addAll(List.of(arguments));
    process =
        CleanEnvironment.process(command)
            .redirectErrorStream(true)
            .redirectOutput(log().toFile())
            .start();
    await(() -> unfinishedBases().stream().anyMatch(file -> file.length() > 0));
  }

  private Path log() {
    return directory.resolve("output");
  }

  private List<File> unfinishedBases() {
    return Stream.of(Objects.requireNonNull(directory.toFile().listFiles()))
        .filter(file -> file.getName().matches(".*\\.snap\\..*\\.part"))
        .toList();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofMinutes(1))
        .until(condition);
  }
}
