package raftkv.admin.migration;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no mkfifo")
final class EtcdConfigPipeTest {
  @Test
  void readsAPipeLikeAFile(@TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("file"), "name: one\n");
    Path pipe = directory.resolve("pipe");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    new Thread(new FutureTask<>(() -> Files.write(pipe, Files.readAllBytes(file)))).start();

    assertThat(EtcdConfigReader.read(pipe.toString(), List.of()))
        .usingRecursiveComparison()
        .isEqualTo(EtcdConfigReader.read(file.toString(), List.of()));
  }
}
