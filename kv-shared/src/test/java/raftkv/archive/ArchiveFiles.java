package raftkv.archive;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.LongStream;

/** Makes archives whose entries and hashes follow from their indexes. */
final class ArchiveFiles {
  static final String CLUSTER = "a1".repeat(16);
  static final String OTHER_CLUSTER = "b2".repeat(16);

  private ArchiveFiles() {}

  static byte[] entry(long index) {
    int length = (int) (index % 7);
    return ByteBuffer.allocate(25 + length)
        .putLong(index)
        .putLong(1)
        .put((byte) 2)
        .putInt(length)
        .array();
  }

  static Block block(long first, long last, long timeMillis) {
    List<ByteString> entries =
        LongStream.rangeClosed(first, last).mapToObj(i -> ByteString.copyFrom(entry(i))).toList();
    return new Block(ByteString.copyFrom(entries), mark(last, timeMillis));
  }

  static Mark mark(long index, long timeMillis) {
    return new Mark(index, HexFormat.of().toHexDigits(index).repeat(2), timeMillis);
  }

  /** A segment whose mark has the time of one second per index. */
  static Path segment(ArchiveWriter writer, long first, long last) throws IOException {
    return writer.append(CLUSTER, false, List.of(block(first, last, 1_000 * last))).path();
  }

  /** The header and footer of a backup, around some bytes. */
  static Path base(ArchiveWriter writer, String cluster, long index) throws IOException {
    ByteBuffer out = ByteBuffer.allocate(200).putInt(0x524b564e).putShort((short) 1);
    out.putLong(8, index).putLong(16, 1).put(24, HexFormat.of().parseHex(cluster));
    out.putInt(60, FileBytes.checksum(out, 0, 60)).putInt(160, FileBytes.checksum(out, 0, 152));
    out.putLong(172, index).putLong(180, index).putLong(188, 152);
    out.putInt(196, FileBytes.checksum(out, 152, 196));
    return Files.write(writer.basePath(index), out.array());
  }

  static Archive verify(Path directory) throws IOException {
    return Archive.verify(directory, bytes -> {});
  }

  static List<String> ranges(Archive archive) throws IOException {
    return archive.ranges().stream().map(r -> r.firstIndex() + "-" + r.lastIndex()).toList();
  }

  static List<Problem> faults(Archive archive) {
    return archive.problems().stream().filter(p -> p.kind() != Problem.Kind.NOTE).toList();
  }

  /** Replays a chain, checks each entry and mark, and returns the indexes of the entries. */
  static List<Long> replay(Chain chain, long throughIndex) throws IOException {
    List<Long> indexes = new ArrayList<>();
    chain.replay(
        throughIndex,
        new Chain.Visitor() {
          @Override
          public void entry(long index, byte[] encoded) {
            assertThat(encoded).isEqualTo(ArchiveFiles.entry(index));
            indexes.add(index);
          }

          @Override
          public void mark(Mark mark) {
            long index = chain.base().index() + indexes.size();
            assertThat(mark).isEqualTo(ArchiveFiles.mark(index, mark.timeMillis()));
          }
        });
    return indexes;
  }

  static List<Long> indexes(long first, long last) {
    return LongStream.rangeClosed(first, last).boxed().toList();
  }

  static void flipBit(Path file, int bit) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bit / 8] ^= (byte) (1 << (bit % 8));
    Files.write(file, bytes);
  }
}
