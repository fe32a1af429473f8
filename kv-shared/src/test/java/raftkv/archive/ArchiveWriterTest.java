package raftkv.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.archive.ArchiveFiles.CLUSTER;
import static raftkv.archive.ArchiveFiles.OTHER_CLUSTER;
import static raftkv.archive.ArchiveFiles.base;
import static raftkv.archive.ArchiveFiles.block;
import static raftkv.archive.ArchiveFiles.flipBit;
import static raftkv.archive.ArchiveFiles.indexes;
import static raftkv.archive.ArchiveFiles.mark;
import static raftkv.archive.ArchiveFiles.ranges;
import static raftkv.archive.ArchiveFiles.replay;
import static raftkv.archive.ArchiveFiles.segment;
import static raftkv.archive.ArchiveFiles.verify;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ArchiveWriterTest {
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

  private Archive scan() throws IOException {
    return Archive.scan(directory, Set.of());
  }

  /** Segments of one entry each after a base at index 1, written without an fsync for speed. */
  private void smallSegments(int count) throws IOException {
    base(writer, CLUSTER, 1);
    for (long index = 2; index < 2 + count; index++) {
      Block block = block(index, index, index);
      Path path = FileName.ofSegment(index, index).in(directory);
      int size = Segment.HEADER_BYTES + Segment.sizeOf(block);
      ByteBuffer header =
          new Segment(path, CLUSTER, index, index, size, false, false).encodeHeader();
      Files.write(path, ByteBuffer.allocate(size).put(header).put(Segment.encode(block)).array());
    }
  }

  @Test
  void onlyOneWriterHasADirectory() throws IOException {
    assertThatThrownBy(() -> ArchiveWriter.open(directory))
        .hasMessageContaining("another archiver");
    Path unfinished = Files.createFile(directory.resolve("log-17.part"));
    Path unknown = Files.createFile(directory.resolve("movie.part"));

    writer.close();
    writer = ArchiveWriter.open(directory);

    assertThat(unfinished).doesNotExist();
    assertThat(unknown).exists();
  }

  @Test
  void mergesAFullRunAndDeletesItsPartsOnlyLater() throws IOException {
    smallSegments(ArchiveWriter.MERGE_FILES - 1);
    writer.merge(scan());
    assertThat(scan().log()).hasSize(ArchiveWriter.MERGE_FILES - 1);
    segment(writer, 301, 301);
    segment(writer, 302, 302);
    Archive listedBefore = verify(directory);

    writer.merge(scan());
    writer.prune(scan(), 1, file -> false);
    assertThat(FileName.list(directory)).hasSize(303);
    assertThat(replay(verify(directory).chainFor(302), 302)).isEqualTo(indexes(2, 302));

    writer.prune(scan(), 1, file -> true);
    assertThat(FileName.list(directory))
        .containsExactly(
            FileName.ofBase(1), FileName.ofSegment(2, 301), FileName.ofSegment(302, 302));
    assertThat(verify(directory).at(150).before()).isEqualTo(mark(150, 150));
    assertThat(replay(listedBefore.chainFor(302), 302)).isEqualTo(indexes(2, 302));
  }

  @Test
  void aDamagedPartIsNotMergedAndADamagedMergeReplacesNothing() throws IOException {
    smallSegments(ArchiveWriter.MERGE_FILES);
    Path part = FileName.ofSegment(7, 7).in(directory);
    flipBit(part, 600);
    assertThatThrownBy(() -> writer.merge(scan())).hasMessageStartingWith(part + " is damaged");
    assertThat(FileName.files(directory)).hasSize(302);

    flipBit(part, 600);
    writer.merge(scan());
    flipBit(FileName.ofSegment(2, 301).in(directory), 6_000);

    assertThatThrownBy(() -> writer.prune(scan(), 1, file -> true))
        .isInstanceOf(ArchiveException.class);
    assertThat(ranges(verify(directory))).containsExactly("1-301");
  }

  private void threeChains() throws IOException {
    for (long index = 10; index <= 30; index += 10) {
      base(writer, CLUSTER, index);
      segment(writer, index - 4, index + 1);
      segment(writer, index + 2, index + 5);
    }
  }

  @Test
  void prunesWholeChainsOnceTheirSuccessorsHaveSettled() throws IOException {
    threeChains();
    Path foreign = base(writer, OTHER_CLUSTER, 3);

    assertThat(writer.prune(scan().of(CLUSTER), 2, file -> !file.equals(writer.basePath(30))))
        .isEmpty();
    assertThat(ranges(verify(directory).of(CLUSTER))).containsExactly("10-35");

    assertThat(writer.prune(scan().of(CLUSTER), 2, file -> true))
        .extracting(Base::index)
        .containsExactly(10L);
    assertThat(ranges(verify(directory).of(CLUSTER))).containsExactly("20-35");
    assertThat(scan().of(CLUSTER).log().get(0).firstIndex()).isEqualTo(16);
    assertThat(foreign).exists();
  }

  @Test
  void prunesNothingInFavorOfADamagedBase() throws IOException {
    threeChains();
    flipBit(writer.basePath(30), 800);

    assertThatThrownBy(() -> writer.prune(scan(), 1, file -> true))
        .isInstanceOf(ArchiveException.class);

    assertThat(ranges(verify(directory))).containsExactly("10-35");
  }
}
