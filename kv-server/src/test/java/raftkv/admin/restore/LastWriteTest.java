package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.errors.ExitCode.CLEAN;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.archive.FileName;
import raftkv.command.Surroundings;

/** The time and age that a restore prints, for each kind of source. */
@Tag("long")
final class LastWriteTest extends ArchiveFixture {
  private static final Instant NOW = Instant.parse("2026-12-29T15:00:00Z");
  private static final Instant SAVED = Instant.parse("2026-12-29T10:00:00Z");
  private static final String SAVED_TEXT = SAVED + " or earlier, at least 5 h ago";

  private int nodes;

  private String lastWrite(Path source, Object... options) {
    directory = temporary.resolve("node" + ++nodes);
    return lastWriteIn(directory, source, options);
  }

  private static String lastWriteIn(Path node, Path source, Object... options) {
    Stream<Object> words = Stream.of("restore", source, "--id=1", "--data-dir", node);
    Object[] all = Stream.concat(words, Stream.of(options)).toArray();
    String err = ToolRun.in(Surroundings.NONE, NOW.toEpochMilli(), all).expect(CLEAN).err();
    return err.replaceFirst("(?s).*the last restored write is from ([^\n]*).*", "$1");
  }

  @Test
  void anArchiveHasTheTimeOfTheWrite() throws IOException {
    threeSegments();
    old.archiveBase(archive);

    assertThat(lastWrite(archive))
        .isEqualTo("between 2026-12-26T14:00:02Z and 2026-12-26T14:00:03Z, 3 days ago");
    assertThat(List.of(lastWrite(archive, "--until=5"), lastWrite(archive, "--until=6")))
        .containsOnly("between 2026-12-26T14:00:01Z and 2026-12-26T14:00:02Z, 3 days ago");
    assertThat(lastWrite(archive, "--until=4"))
        .isEqualTo("2026-12-26T14:00:01Z or earlier, at least 3 days ago");
  }

  @Test
  void aWriteThatTheArchiverFoundAfterAnOutageMayBeAsOldAsTheOutage() throws IOException {
    threeSegments();
    old.put("unseen", "x");
    old.now = SAVED.minusSeconds(1);
    old.archiveLog(archive);
    String range = "between 2026-12-26T14:00:03Z and " + SAVED + ", 5 h to 3 days ago";

    assertThat(lastWrite(archive)).isEqualTo(range);
    assertThat(lastWriteIn(directory, archive, "--replace")).isEqualTo(range);
    assertThat(lastWriteIn(directory, archive, "--replace")).as("repeated").isEqualTo(range);
    old.archiveBase(archive);
    assertThat(lastWrite(archive)).as("at a base").isEqualTo(range);
  }

  @Test
  void otherSourcesHaveTheTimeAtWhichTheyWereSaved() throws IOException {
    Path base = Files.setLastModifiedTime(old.archiveBase(archive), FileTime.from(SAVED));
    assertThat(lastWrite(archive)).isEqualTo(SAVED_TEXT);
    assertThat(lastWrite(base)).isEqualTo(SAVED_TEXT);
    assertThat(lastWrite(old.backUpTo(temporary.resolve(FileName.datedBackup(SAVED)))))
        .isEqualTo(SAVED_TEXT);

    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        Files.setLastModifiedTime(file, FileTime.from(SAVED));
      }
    }
    assertThat(lastWriteIn(directory, directory, "--replace")).isEqualTo(SAVED_TEXT);
    assertThat(lastWriteIn(directory, directory, "--replace"))
        .as("repeated, without its source")
        .isEqualTo(SAVED_TEXT);
  }
}
