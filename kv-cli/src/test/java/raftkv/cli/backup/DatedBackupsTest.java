package raftkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.archive.Base;

class DatedBackupsTest {
  @TempDir Path directory;

  private final List<String> notes = new ArrayList<>();

  private Path backUp(int day, long index, int keep) throws IOException {
    return backUp(1, day, index, keep);
  }

  /** Writes only a backup's header, on a machine whose clock shows this day. */
  private Path backUp(long cluster, int day, long index, int keep) throws IOException {
    Instant time = Instant.EPOCH.plus(Duration.ofDays(day));
    ByteBuffer header =
        ByteBuffer.allocate(Base.HEADER_BYTES).putLong(8, index).putLong(32, cluster);
    CRC32C crc = new CRC32C();
    crc.update(header.array(), 0, Base.HEADER_BYTES - Integer.BYTES);
    header.putInt(Base.HEADER_BYTES - Integer.BYTES, (int) crc.getValue());
    DatedBackups dated = new DatedBackups(directory);
    Path file = Files.write(dated.at(time), header.array());
    dated.keep(keep, Files.setLastModifiedTime(file, FileTime.from(time)), notes::add);
    return file;
  }

  private void assertKept(Path... files) throws IOException {
    try (var all = Files.list(directory)) {
      assertThat(all).containsExactlyInAnyOrder(files);
    }
  }

  @Test
  void aBackupFromTheFutureExpiresLikeAnyOther() throws IOException {
    backUp(365, 1, 2);
    backUp(2, 11, 2);

    assertKept(backUp(3, 21, 2), backUp(4, 31, 2));
    assertThat(notes).isEmpty();
  }

  @Test
  void aBackupOfAnAbandonedHistoryStaysWithAWarningUntilTheClusterPassesIt() throws IOException {
    Path abandoned = backUp(1, 100, 2);
    backUp(2, 50, 2);

    assertKept(abandoned, backUp(3, 60, 2), backUp(4, 70, 2));
    assertThat(notes).hasSize(3).allMatch(note -> note.contains("" + abandoned.getFileName()));
    assertKept(backUp(5, 110, 2), backUp(6, 120, 2));
  }

  @Test
  void twoClustersInOneDirectoryKeepTheirOwnBackups() throws IOException {
    backUp(1, 1, 10, 2);
    Path second = backUp(1, 2, 20, 2);
    backUp(2, 3, 1_000, 2);
    backUp(2, 4, 1_001, 2);

    assertKept(second, backUp(2, 5, 1_002, 2), backUp(2, 6, 1_003, 2), backUp(1, 7, 30, 2));
    assertThat(notes).allMatch(note -> note.contains("another cluster"));
    assertThat(notes).anyMatch(note -> note.contains("" + second.getFileName()));
  }

  @Test
  void aDamagedBackupExpiresUnlessItMayBeAnotherClusters() throws IOException {
    Files.writeString(backUp(1, 1, 10, 1), "damaged");
    Path other = backUp(1, 2, 20, 1);
    assertKept(other);

    Path damaged = Files.writeString(backUp(1, 3, 30, 2), "damaged");
    assertKept(other, damaged, backUp(2, 4, 1_000, 1));
    assertThat(notes).contains("keeping " + damaged.getFileName() + ", which has a damaged header");
  }

  @Test
  void theIndexDecidesAlsoAmongHundredsOfBackups() throws IOException {
    List<Path> files = new ArrayList<>();
    for (int day = 1; day <= 110; day++) {
      files.add(backUp(1_000 - day, day, 105));
    }

    assertKept(files.subList(5, 110).toArray(Path[]::new));
  }
}
