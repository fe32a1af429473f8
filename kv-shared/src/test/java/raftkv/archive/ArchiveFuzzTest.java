package raftkv.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.archive.ArchiveFiles.CLUSTER;
import static raftkv.archive.ArchiveFiles.base;
import static raftkv.archive.ArchiveFiles.block;
import static raftkv.archive.ArchiveFiles.faults;
import static raftkv.archive.ArchiveFiles.indexes;
import static raftkv.archive.ArchiveFiles.replay;
import static raftkv.archive.ArchiveFiles.verify;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damages an archive at random. The reader must name the file, and return only what was written.
 */
class ArchiveFuzzTest {
  private static final long SEED = Long.getLong("random.seed", 1);
  private static final int RUNS = Integer.getInteger("random.runs", 400);

  private final Random random = new Random(SEED);
  private final List<Path> files = new ArrayList<>();

  @TempDir Path directory;
  private ArchiveWriter writer;

  @BeforeEach
  void open() throws IOException {
    writer = ArchiveWriter.open(directory);
  }

  @AfterEach
  void close() throws IOException {
    writer.close();
  }

  private void write() throws IOException {
    files.add(base(writer, CLUSTER, 10));
    files.add(base(writer, CLUSTER, 35));
    for (long first = 11; first < 50; first += 10) {
      List<Block> blocks =
          List.of(block(first, first + 3, first), block(first + 4, first + 9, first + 1));
      files.add(writer.append(CLUSTER, first == 11, blocks).path());
    }
  }

  @Test
  void namesEveryDamagedFile() throws IOException {
    write();
    for (int run = 0; run < RUNS; run++) {
      Path file = files.get(random.nextInt(files.size()));
      byte[] intact = Files.readAllBytes(file);
      Files.write(file, damaged(intact));

      Archive archive = verify(directory);

      assertThat(faults(archive))
          .as("seed %d, run %d", SEED, run)
          .singleElement()
          .matches(problem -> problem.message().startsWith(file + " is "));
      FileName name = FileName.parse(file);
      assertThat(archive.chainFor(name.isBase() ? 50 : name.firstIndex() - 1)).isNotNull();
      for (Chain chain : archive.chains()) {
        assertThat(replay(chain, 50))
            .isEqualTo(indexes(chain.base().index() + 1, chain.lastIndex()));
      }
      Files.write(file, intact);
    }
  }

  /** Only changes that a CRC always detects, so that every seed passes. */
  private byte[] damaged(byte[] intact) {
    byte[] bytes = intact.clone();
    int at = random.nextInt(bytes.length);
    switch (random.nextInt(4)) {
      case 0 -> bytes = Arrays.copyOf(bytes, at);
      case 1 -> bytes = Arrays.copyOf(bytes, bytes.length + 1 + at);
      case 2 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
      default -> bytes[at] ^= (byte) (1 + random.nextInt(255));
    }
    return bytes;
  }

  /** As a faulty writer would leave them: wrong fields under correct checksums. */
  @Test
  void survivesSegmentsWithValidChecksums() throws IOException {
    write();
    Path file = files.get(3);
    byte[] intact = Files.readAllBytes(file);
    int start = Segment.HEADER_BYTES + 8;
    int end = Segment.HEADER_BYTES + Segment.sizeOf(block(21, 24, 0)) - 4;
    for (int run = 0; run < RUNS; run++) {
      ByteBuffer bytes = ByteBuffer.wrap(intact.clone());
      bytes.put(random.nextInt(end), (byte) random.nextInt(256));
      bytes.putInt(48, FileBytes.checksum(bytes, 0, 48));
      Files.write(file, bytes.putInt(end, FileBytes.checksum(bytes, start, end)).array());

      Archive archive = verify(directory).of(CLUSTER);

      Chain chain = archive.chainFor(20);
      assertThat(chain.lastIndex())
          .as("seed %d, run %d", SEED, run)
          .isEqualTo(faults(archive).isEmpty() ? 50 : 20);
      assertThat(indexesOf(chain)).isEqualTo(indexes(11, chain.lastIndex()));
    }
  }

  private static List<Long> indexesOf(Chain chain) throws IOException {
    List<Long> indexes = new ArrayList<>();
    chain.replay(
        Long.MAX_VALUE,
        new Chain.Visitor() {
          @Override
          public void entry(long index, byte[] encoded) {
            indexes.add(ByteBuffer.wrap(encoded).getLong());
          }

          @Override
          public void mark(Mark mark) {}
        });
    return indexes;
  }
}
