package raftkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Block;
import raftkv.archive.Mark;

class ArchiveTailTest {
  private static final String CLUSTER = "a1".repeat(16);

  @TempDir Path directory;

  private static Block entry(long index, int bodyBytes, long timeMillis) {
    ByteBuffer bytes = ByteBuffer.allocate(25 + bodyBytes).putLong(0, index).putInt(17, bodyBytes);
    return new Block(ByteString.copyFrom(bytes), new Mark(index, "", timeMillis));
  }

  @Test
  void anIdlePeriodMakesNoFileAndLeavesTwoMarks() throws IOException {
    try (ArchiveWriter writer = ArchiveWriter.open(directory)) {
      ArchiveTail tail = new ArchiveTail(writer, ArchiverClock.SYSTEM);
      tail.belongTo(CLUSTER);
      tail.startAt(new Mark(5, "", 0));
      for (long time = 1_000; time <= 900_000; time += 200) {
        tail.add(new Block(ByteString.EMPTY, new Mark(5, "", time)));
        tail.flush();
      }
      assertThat(Archive.isArchive(directory)).isFalse();
      assertThat(tail.durable().timeMillis()).isEqualTo(900_000);

      tail.add(entry(6, 0, 900_200));
      tail.flush();

      assertThat(Archive.verify(directory, bytes -> {}).at(500_000))
          .isEqualTo(new Archive.Moment(new Mark(5, "", 1_000), new Mark(5, "", 900_000), true));
    }
  }

  @Test
  void entriesThatCouldNotBeWrittenStayForTheNextAttempt() throws IOException {
    Path archive = directory.resolve("archive");
    try (ArchiveWriter writer = ArchiveWriter.open(archive)) {
      ArchiveTail tail = new ArchiveTail(writer, ArchiverClock.SYSTEM);
      tail.belongTo(CLUSTER);
      tail.startAt(new Mark(5, "", 0));
      tail.add(entry(6, 0, 1));
      Path away = Files.move(archive, directory.resolve("away"));

      assertThatThrownBy(() -> tail.flush()).isInstanceOf(IOException.class);
      assertThat(tail.durable().index()).isEqualTo(5);
      tail.add(entry(7, 8 << 20, 2));
      assertThat(tail.isDue()).as("at its bound").isTrue();

      Files.move(away, archive);
      tail.flush();
      assertThat(tail.durable().index()).isEqualTo(7);
      assertThat(Archive.verify(archive, bytes -> {}).log())
          .singleElement()
          .matches(segment -> segment.firstIndex() == 6 && segment.startsLog());
    }
  }
}
