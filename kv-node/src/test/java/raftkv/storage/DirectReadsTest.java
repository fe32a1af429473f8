package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.ports.DiskFile;

class DirectReadsTest {
  private final byte[] contents = new byte[600_001];
  @TempDir private Path directory;
  private Path file;

  @BeforeEach
  void writeFile() throws IOException {
    new Random(1).nextBytes(contents);
    file = Files.write(directory.resolve("file"), contents);
  }

  /** Whether or not the temporary directory supports direct I/O. */
  @Test
  void readsAnyRange() throws IOException {
    assertReadsAnyRange(new DirectReads(directory));
  }

  @Test
  void usesThePageCacheIfTheFileSystemRejectsTheOpen() throws IOException {
    DirectReads reads =
        new DirectReads(
            directory,
            path -> {
              throw new FileSystemException(path.toString(), null, "Invalid argument");
            });

    assertReadsAnyRange(reads);
    assertThat(reads.whyUnavailable()).containsIgnoringCase("invalid argument");
  }

  @Test
  void usesThePageCacheIfTheFileSystemRejectsTheFirstRead() throws IOException {
    DirectReads reads =
        new DirectReads(
            directory,
            path -> {
              FileChannel unreadable = FileChannel.open(path);
              unreadable.close();
              return unreadable;
            });

    assertReadsAnyRange(reads);
    assertThat(reads.whyUnavailable()).isNotNull();
  }

  @Test
  void aMissingFileSaysNothingAboutTheFileSystem() {
    DirectReads reads = new DirectReads(directory);

    assertThatThrownBy(() -> reads.open(directory.resolve("missing")))
        .isInstanceOf(NoSuchFileException.class);
    assertThat(reads.whyUnavailable()).isNull();
  }

  private void assertReadsAnyRange(DirectReads reads) throws IOException {
    int size = contents.length;
    try (DiskFile opened = reads.open(file)) {
      for (int offset : new int[] {0, 1, 4_095, 4_096, size - 1, size, size + 9_000}) {
        for (int length : new int[] {0, 1, 4_096, 262_144, size + 1}) {
          ByteBuffer target = ByteBuffer.allocate(3 + length).position(3);
          int count = opened.read(target, offset);
          byte[] expected =
              Arrays.copyOfRange(contents, Math.min(offset, size), Math.min(offset + length, size));
          assertThat(ByteBuffer.wrap(target.array(), 3, count))
              .as("%d bytes at %d", length, offset)
              .isEqualTo(ByteBuffer.wrap(expected));
        }
      }
    }
  }
}
