package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import raftkv.errors.DirectoryNotForced;
import raftkv.errors.Shortage;
import raftkv.storage.io.Shortages;

final class ShortagesTest {
  @Test
  void knowsTheMessagesOfGlibcAndMusl() {
    assertShort(Shortage.ROOM, "No space left on device", "Disk quota exceeded", "Quota exceeded");
    assertShort(
        Shortage.DESCRIPTORS,
        "Too many open files",
        "Too many open files in system",
        "No file descriptors available");
    assertShort(Shortage.MEMORY, "Cannot allocate memory", "Out of memory");
  }

  /** The message is in the language in which the tests run. */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "other systems have no /dev/full")
  void fullDiskIsRecognizedInAnyLocale() {
    IOException full =
        catchIOException(
            () -> Files.write(Path.of("/dev/full"), new byte[1], StandardOpenOption.WRITE));

    assertThat(Shortages.of(full)).as(full.toString()).isEqualTo(Shortage.ROOM);
  }

  private static void assertShort(Shortage shortage, String... words) {
    for (String each : words) {
      assertThat(Shortages.of(new IOException(each))).as(each).isEqualTo(shortage);
      assertThat(Shortages.of(new FileSystemException("/data/x", null, each)))
          .as(each)
          .isEqualTo(shortage);
    }
  }

  /** If a broken disk were taken for a full one, the node would never end. */
  @Test
  void everythingElseIsAFailure() {
    List<IOException> failures =
        List.of(
            new IOException("Input/output error"),
            new IOException("Read-only file system"),
            new IOException("Structure needs cleaning"),
            new IOException(),
            new AccessDeniedException("/data/x"),
            new FileSystemException("/data/No space left on device", null, "Input/output error"),
            new DirectoryNotForced(new IOException("No space left on device")));
    for (IOException failure : failures) {
      assertThat(Shortages.of(failure)).as(failure.toString()).isNull();
    }
  }
}
