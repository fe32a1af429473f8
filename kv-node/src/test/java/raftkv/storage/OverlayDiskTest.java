package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;

final class OverlayDiskTest {
  @Test
  void behavesLikeACopyAndLeavesTheOriginalAlone(@TempDir Path directory) throws IOException {
    Random random = new Random(1);
    byte[] original = new byte[10_000];
    random.nextBytes(original);
    Files.write(directory.resolve("old"), original);
    Disk overlay = new OverlayDisk(new ReadOnlyDisk(directory));
    overlay.rename("old", "new");
    byte[] expected = original;

    for (int i = 0; i < 200; i++) {
      byte[] written = new byte[1 + random.nextInt(6_000)];
      Arrays.fill(written, (byte) random.nextInt(3));
      int at = random.nextInt(expected.length + 5_000);
      expected = Arrays.copyOf(expected, Math.max(expected.length, at + written.length));
      System.arraycopy(written, 0, expected, at, written.length);
      int from = random.nextInt(expected.length);
      ByteBuffer read = ByteBuffer.allocate(20_000).position(3);
      try (DiskFile file = overlay.open("new")) {
        file.write(new ByteBuffer[] {ByteBuffer.wrap(written)}, at);
        int count = Math.min(read.remaining(), expected.length - from);

        assertThat(file.sizeBytes()).isEqualTo(expected.length);
        assertThat(file.read(read, from)).isEqualTo(count);
        assertThat(read.flip().position(3)).isEqualTo(ByteBuffer.wrap(expected, from, count));
      }
    }
    assertThat(overlay.list()).containsExactly("new");
    assertThat(directory.resolve("old")).hasBinaryContent(original);
  }
}
