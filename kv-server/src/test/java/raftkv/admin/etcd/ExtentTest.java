package raftkv.admin.etcd;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Ranges of a file that are partly in memory. */
final class ExtentTest {
  /** The loaded bytes are in upper case, to show where each byte comes from. */
  @Test
  void loadedBytesAreNotReadAgain() throws IOException {
    SnapshotBytes file = SnapshotFiles.bytes("-abcdefgh".getBytes(US_ASCII));
    Extent page = new Extent(file, 1, 8, ByteBuffer.wrap("ABCD".getBytes(US_ASCII)));

    assertThat(page.part(1, 2).toArray()).asString(US_ASCII).isEqualTo("BC");
    assertThat(page.part(2, 4).toArray()).asString(US_ASCII).isEqualTo("CDef");
    assertThat(page.part(5, 3).toArray()).asString(US_ASCII).isEqualTo("fgh");
    assertThat(page.part(2, 0).toArray()).isEmpty();
  }
}
