package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.storage.io.IoCause;

final class FileDiskTest implements DiskConformance {
  @TempDir Path parent;
  private Disk disk;

  @BeforeEach
  void openDisk() {
    disk = FileDisk.open(parent.resolve("deep/data"));
  }

  @Override
  public Disk disk() {
    return disk;
  }

  /** An error does not mean that a file is missing: a fence that cannot be read still holds. */
  @Test
  @DisabledOnOs(
      value = OS.WINDOWS,
      disabledReason = "on Windows, only administrators may create symbolic links")
  void aFileThatCannotBeReadIsNotMissing() throws IOException {
    Files.createSymbolicLink(parent.resolve("deep/data/loop"), Path.of("loop"));

    assertThatThrownBy(() -> disk.exists("loop")).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> disk.list()).isInstanceOf(IOException.class);
    assertThat(disk.exists("nothing")).isFalse();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no file modes")
  void onlyTheOwnerMayReadWhatIsCreated() throws IOException {
    disk.create("segment").close();
    disk.tryLock("lock").release();

    assertThat(modeOf("deep/data")).isEqualTo("rwx------");
    assertThat(modeOf("deep/data/segment")).isEqualTo("rw-------");
    assertThat(modeOf("deep/data/lock")).isEqualTo("rw-------");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no file modes")
  void existingDirectoryKeepsItsMode() throws IOException {
    Files.setPosixFilePermissions(parent, PosixFilePermissions.fromString("rwxr-x---"));

    FileDisk.open(parent);

    assertThat(modeOf("")).isEqualTo("rwxr-x---");
  }

  private String modeOf(String path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(parent.resolve(path)));
  }

  @Test
  void createsTheDirectoryWithItsParents() {
    assertThat(parent.resolve("deep/data")).isDirectory();
  }

  @Test
  void opensAnExistingDirectory() throws IOException {
    disk.create("a").close();

    assertThat(FileDisk.open(parent.resolve("deep/data")).list()).containsExactly("a");
  }

  @Test
  void refusesAnImpossibleDirectory() throws IOException {
    Path file = Files.createFile(parent.resolve("file"));

    StorageFailure inTheWay = catchThrowableOfType(StorageFailure.class, () -> FileDisk.open(file));
    StorageFailure below =
        catchThrowableOfType(StorageFailure.class, () -> FileDisk.open(file.resolve("data")));

    assertThat(inTheWay.exitCode()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(inTheWay)
        .hasMessage("data directory " + file + " cannot be used: file already exists");
    assertThat(below.exitCode()).isEqualTo(ExitCode.UNAVAILABLE);
  }

  @Test
  void listsNoDirectories() throws IOException {
    Files.createDirectory(parent.resolve("deep/data/lost+found"));

    assertThat(disk.list()).isEmpty();
  }

  @Test
  @DisabledOnOs(
      value = OS.WINDOWS,
      disabledReason = "on Windows, only administrators may create symbolic links")
  void seesTheLockThroughAnotherPath() throws IOException {
    Path link = Files.createSymbolicLink(parent.resolve("link"), parent.resolve("deep/data"));

    Disk.Lock lock = Objects.requireNonNull(disk.tryLock("lock"));

    assertThat(FileDisk.open(link).tryLock("lock")).isNull();
    lock.release();
  }

  /** A channel may write only a part of the buffers. */
  @Test
  void continuesShortWrites() throws IOException {
    List<String> calls = new ArrayList<>();
    ByteBuffer[] buffers = {buffer("ab"), buffer(""), buffer("cdefgh"), buffer("i"), buffer("")};

    ChannelFile.writeFully(
        (source, position) -> {
          byte[] taken = new byte[Math.min(4, source.remaining())];
          source.get(taken);
          calls.add(position + " " + new String(taken, StandardCharsets.UTF_8));
          return taken.length;
        },
        buffers,
        10);

    assertThat(calls).containsExactly("10 ab", "12 cdef", "16 gh", "18 i");
  }

  @Test
  void failsOnAChannelThatWritesNothing() {
    ByteBuffer[] buffers = {buffer("a")};

    assertThatThrownBy(() -> ChannelFile.writeFully((source, position) -> 0, buffers, 0))
        .isInstanceOf(IOException.class)
        .hasMessage("short write: no bytes were written");
  }

  /**
   * Safety rule 8.5: an interrupt closes the channel for good, so nothing interrupts the disk
   * thread. If it happens anyway, calls fail, and nothing is half done.
   */
  @Test
  void failsForGoodWhenInterrupted() throws IOException {
    try (DiskFile file = disk.create("a")) {
      Thread.currentThread().interrupt();
      IOException first =
          catchThrowableOfType(
              IOException.class, () -> file.write(new ByteBuffer[] {buffer("x")}, 0));
      boolean wasInterrupted = Thread.interrupted();

      assertThat(IoCause.of(first)).isEqualTo("the writing thread was interrupted");
      assertThat(wasInterrupted).isTrue();
      assertThatThrownBy(file::force).isInstanceOf(IOException.class);
    }
  }

  private static ByteBuffer buffer(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void aQuotaLimitsTheFreeSpace() throws IOException {
    Disk limited = FileDisk.open(parent.resolve("limited"), 1_000);
    Files.write(parent.resolve("limited/a"), new byte[700]);
    assertThat(limited.freeSpaceBytes()).isEqualTo(300);

    Files.write(parent.resolve("limited/b"), new byte[700]);
    assertThat(limited.freeSpaceBytes()).isZero();
  }
}
