package raftkv.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.archive.ArchiveFiles.CLUSTER;
import static raftkv.archive.ArchiveFiles.OTHER_CLUSTER;
import static raftkv.archive.ArchiveFiles.base;
import static raftkv.archive.ArchiveFiles.block;
import static raftkv.archive.ArchiveFiles.faults;
import static raftkv.archive.ArchiveFiles.flipBit;
import static raftkv.archive.ArchiveFiles.indexes;
import static raftkv.archive.ArchiveFiles.mark;
import static raftkv.archive.ArchiveFiles.ranges;
import static raftkv.archive.ArchiveFiles.replay;
import static raftkv.archive.ArchiveFiles.segment;
import static raftkv.archive.ArchiveFiles.verify;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveTest {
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

  /** Returns the middle one of three segments. */
  private Path chainFrom10To40() throws IOException {
    base(writer, CLUSTER, 10);
    segment(writer, 8, 20);
    segment(writer, 31, 40);
    return segment(writer, 21, 30);
  }

  private void assertOnlyFault(Problem.Kind kind, String text, String... ranges)
      throws IOException {
    Archive archive = verify(directory);
    assertThat(faults(archive)).hasSize(1);
    assertThat(faults(archive).get(0).kind()).isEqualTo(kind);
    assertThat(faults(archive).get(0).message()).contains(text);
    assertThat(ranges(archive)).containsExactly(ranges);
  }

  @Test
  void namesTheLogThatIsAbsentBeforeTheLastBase() throws IOException {
    chainFrom10To40();
    base(writer, CLUSTER, 60);

    assertThat(verify(directory).problems())
        .singleElement()
        .matches(problem -> problem.message().startsWith("no file has entries 41 to 60"));
  }

  @Test
  void replaysFromTheNewestBaseThatReachesAnIndex() throws IOException {
    chainFrom10To40();
    base(writer, CLUSTER, 25);

    Archive archive = verify(directory);

    assertThat(archive.problems()).isEmpty();
    assertThat(archive.clusterId()).isEqualTo(CLUSTER);
    assertThat(archive.ranges())
        .containsExactly(new Archive.Range(10, 40, mark(20, 20_000), mark(40, 40_000)));
    assertThat(replay(archive.chainFor(24), 24)).isEqualTo(indexes(11, 24));
    assertThat(replay(archive.chainFor(35), 35)).isEqualTo(indexes(26, 35));
    assertThat(archive.chainFor(9)).isNull();
    assertThat(archive.chainFor(41)).isNull();
  }

  @Test
  void namesAMissingSegment() throws IOException {
    Path middle = chainFrom10To40();
    Files.delete(middle);

    assertOnlyFault(Problem.Kind.MISSING, middle + " is missing", "10-20");
    assertThat(verify(directory).highestIndex()).isEqualTo(40);
  }

  @Test
  void namesATruncatedSegmentAndResumesAtTheNextBase() throws IOException {
    Path middle = chainFrom10To40();
    base(writer, CLUSTER, 33);
    Files.write(middle, Arrays.copyOf(Files.readAllBytes(middle), 100));

    assertOnlyFault(Problem.Kind.DAMAGED, middle + " is truncated", "10-20", "33-40");
  }

  @Test
  void aDamagedLastSegmentStillTellsHowFarTheClusterCame() throws IOException {
    chainFrom10To40();
    Path last = segment(writer, 41, 50);
    flipBit(last, 800);

    assertOnlyFault(Problem.Kind.DAMAGED, last + " is damaged", "10-40");
    assertThat(verify(directory).highestIndex()).isEqualTo(50);
  }

  @Test
  void anOlderBaseStandsInForADamagedOne() throws IOException {
    chainFrom10To40();
    Path newer = base(writer, CLUSTER, 25);
    flipBit(newer, 800);

    assertOnlyFault(Problem.Kind.DAMAGED, newer + " is damaged", "10-40");
    assertThat(verify(directory).chainFor(40).base().index()).isEqualTo(10);
  }

  @Test
  void severalClustersHaveNoChainsUntilOneIsChosen() throws IOException {
    chainFrom10To40();
    writer.append(OTHER_CLUSTER, true, List.of(block(101, 110, 0)));
    assertOnlyFault(Problem.Kind.FOREIGN, CLUSTER + ", " + OTHER_CLUSTER);
    base(writer, OTHER_CLUSTER, 100);
    assertOnlyFault(Problem.Kind.FOREIGN, CLUSTER + ", " + OTHER_CLUSTER);

    Archive both = verify(directory);

    assertThat(both.clusterId()).isEmpty();
    assertThat(ranges(both.of(CLUSTER))).containsExactly("10-40");
    assertThat(ranges(both.of(OTHER_CLUSTER))).containsExactly("100-110");
    assertThat(both.of(CLUSTER).problems()).isEmpty();
    assertThat(both.of(OTHER_CLUSTER).problems()).isEmpty();
  }

  @Test
  void aClusterWhoseBasesWerePrunedNeedsNoChoice() throws IOException {
    chainFrom10To40();
    writer.append(OTHER_CLUSTER, false, List.of(block(1, 5, 0)));

    assertThat(verify(directory).clusterIds()).containsExactly(CLUSTER);
    assertThat(ranges(verify(directory))).containsExactly("10-40");
  }

  @Test
  void namesARenamedSegment() throws IOException {
    Path middle = chainFrom10To40();
    Path renamed = Files.copy(middle, FileName.ofSegment(41, 50).in(directory));

    assertOnlyFault(Problem.Kind.DAMAGED, renamed + " is damaged: it has the contents of", "10-40");
  }

  @Test
  void tellsANewerFormatFromDamage() throws IOException {
    Path middle = chainFrom10To40();
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(middle)).putShort(4, (short) 2);
    Files.write(middle, bytes.putInt(48, FileBytes.checksum(bytes, 0, 48)).array());

    assertOnlyFault(Problem.Kind.NEWER_FORMAT, middle + " has format 2", "10-20");
  }

  @Test
  void aGapThatTheArchiverLeftIsNoFaultOnceItHasABase() throws IOException {
    chainFrom10To40();
    Path next = writer.append(CLUSTER, true, List.of(block(91, 99, 0))).path();
    assertOnlyFault(Problem.Kind.MISSING, "base backup for the log from " + next, "10-40");

    base(writer, CLUSTER, 93);

    Archive archive = verify(directory);
    assertThat(faults(archive)).isEmpty();
    assertThat(archive.problems().get(0).message())
        .startsWith("entries 41 to 90 were never archived");
    assertThat(ranges(archive)).containsExactly("10-40", "93-99");
  }

  @Test
  void unknownFilesAreOnlyMentioned() throws IOException {
    chainFrom10To40();
    Files.writeString(directory.resolve("log-1.part"), "unfinished");
    Files.createDirectory(directory.resolve("lost+found"));
    Path unknown = Files.writeString(directory.resolve("README"), "hello");

    assertThat(verify(directory).problems())
        .containsExactly(new Problem(Problem.Kind.NOTE, unknown + " is not part of the archive"));
  }

  @Test
  void aTimeSelectsTheLastMarkAtOrBeforeIt() throws IOException {
    base(writer, CLUSTER, 10);
    writer.append(CLUSTER, true, List.of(block(11, 12, 1_000), block(13, 14, 1_200)));
    Block idleEnd = new Block(ByteString.EMPTY, mark(14, 60_000));
    writer.append(CLUSTER, false, List.of(idleEnd, block(15, 15, 60_200), block(16, 17, 0)));
    writer.append(CLUSTER, false, List.of(block(18, 20, 90_000)));
    Archive archive = verify(directory);

    assertThat(archive.at(999)).isEqualTo(new Archive.Moment(null, mark(12, 1_000), false));
    assertThat(archive.at(1_199))
        .isEqualTo(new Archive.Moment(mark(12, 1_000), mark(14, 1_200), true));
    assertThat(archive.at(1_200).before()).isEqualTo(mark(14, 1_200));
    assertThat(archive.at(30_000))
        .as("idle")
        .isEqualTo(new Archive.Moment(mark(14, 1_200), mark(14, 60_000), true));
    assertThat(archive.at(70_000))
        .as("the archiver was down")
        .isEqualTo(new Archive.Moment(mark(15, 60_200), mark(20, 90_000), false));
    assertThat(archive.at(90_000).covered()).isTrue();
    assertThat(archive.at(90_001)).isEqualTo(new Archive.Moment(mark(20, 90_000), null, false));
  }

  @Test
  void aWrongMarkAtABaseHidesNoOtherMeaningOfATime() throws IOException {
    for (long index = 10; index <= 50; index += 10) {
      base(writer, CLUSTER, index);
      long wrong = index == 30 ? 35_200 : index == 40 ? 32_200 : 1_000 * (index + 1);
      writer.append(CLUSTER, false, List.of(block(index + 1, index + 1, wrong)));
      for (long next = index + 2; next <= index + 10; next++) {
        segment(writer, next, next);
      }
    }
    Archive archive = verify(directory);

    assertThat(archive.at(35_500).covered()).isFalse();
    assertThat(archive.search(35_500).rival()).isEqualTo(mark(41, 32_200));
    assertThat(archive.at(25_500).before()).isEqualTo(mark(25, 25_000));
    assertThat(archive.at(55_500))
        .isEqualTo(new Archive.Moment(mark(55, 55_000), mark(56, 56_000), true));
  }

  @Test
  void aClockThatWasSetBackSelectsNoLaterWrite() throws IOException {
    base(writer, CLUSTER, 10);
    writer.append(CLUSTER, true, List.of(block(11, 11, 5_000), block(12, 12, 6_000)));
    writer.append(CLUSTER, false, List.of(block(13, 13, 5_100), block(14, 14, 6_100)));

    assertThat(verify(directory).at(5_500).before()).isEqualTo(mark(11, 5_000));
  }
}
