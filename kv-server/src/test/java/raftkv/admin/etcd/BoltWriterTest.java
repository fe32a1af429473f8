package raftkv.admin.etcd;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Trees of each shape can be read back. The writer itself checks that no branch is too small. */
final class BoltWriterTest {
  /** Two of them do not fit into a leaf. */
  private static final int VALUE_BYTES = 17_000;

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 120, 121, 122, 123, 241, 242})
  void aTreeWithThatManyLeaves(int leaves) throws IOException {
    Path path = directory.resolve("db");
    try (FileChannel file = FileChannel.open(path, CREATE_NEW, READ, WRITE)) {
      BoltWriter writer = new BoltWriter(file, bytes -> {});
      BoltWriter.Bucket bucket = writer.bucket("key");
      long[] gaps = new long[leaves];
      for (int i = 0; i < leaves; i++) {
        int number = i;
        bucket.put(encode(i), new byte[VALUE_BYTES], Integer.BYTES, at -> gaps[number] = at);
      }
      bucket.finish();
      writer.finish();
      for (int i = 0; i < leaves; i++) {
        writer.fill(gaps[i], encode(i));
      }
      writer.appendChecksum();
    }

    SnapshotBytes snapshot = SnapshotFiles.bytes(Files.readAllBytes(path));
    snapshot.verifyChecksum();
    List<Integer> keys = new ArrayList<>();
    new BoltFile(snapshot)
        .scan(
            "key",
            (key, value) -> {
              assertThat(value.from(VALUE_BYTES).toArray()).isEqualTo(key);
              keys.add(ByteBuffer.wrap(key).getInt());
            });
    assertThat(keys).isEqualTo(IntStream.range(0, leaves).boxed().toList());
  }

  private static byte[] encode(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }
}
