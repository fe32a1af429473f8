package raftkv.cli.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What readers see of a folder whose writer crashes. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "export --to is refused")
class SwappedFolderTest {
  private static final Map<String, String> OLD =
      Map.of("kept", "1", "dropped", "1", "turns", "file", "tls/key", "1", "tls/old", "1");
  private static final Map<String, String> NEW =
      Map.of("kept", "2", "added", "2", "turns/into", "folder", "tls/key", "2");

  @TempDir private Path parent;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void crashAfterAnyStepLeavesAWholeState(boolean isFirstExport) throws IOException {
    Map<String, String> before = isFirstExport ? Map.of() : OLD;
    for (int done = 0, all = 0; done <= all; done++) {
      Path directory = parent.resolve("crash" + done);
      if (!isFirstExport) {
        replace(directory, Map.of("oldest", "0"));
        replace(directory, OLD);
      }
      try (SwappedFolder folder = SwappedFolder.open(directory)) {
        List<SwappedFolder.Step> steps = folder.steps(bytes(NEW));
        all = steps.size();
        for (SwappedFolder.Step step : steps.subList(0, done)) {
          step.run();
        }
      }
      assertThat(visible(directory)).as("after %d steps", done).isIn(before, NEW);

      // The next export repairs the folder, whether it has the same state or another.
      for (Map<String, String> next : List.of(visible(directory), OLD, NEW)) {
        if (!next.isEmpty()) {
          replace(directory, next);
          assertThat(visible(directory)).isEqualTo(next);
          assertThat(children(directory)).as("no link dangles").allMatch(Files::exists);
          assertThat(children(directory))
              .filteredOn(child -> child.getFileName().toString().startsWith("..kv-"))
              .as("states")
              .hasSize(1);
        }
      }
      assertThat(children(directory)).as("four links, ..data, the state, the lock").hasSize(7);
    }
  }

  @Test
  void deletesThePreviousStateLastAndKeepsHiddenFilesOfOthers() throws IOException {
    Path directory = parent.resolve("conf");
    replace(directory, OLD);
    Path foreign = Files.createDirectory(directory.resolve("..2026_01_01"));
    Path previous = directory.resolve("..data").toRealPath();

    try (SwappedFolder folder = SwappedFolder.open(directory)) {
      for (SwappedFolder.Step step : folder.steps(bytes(NEW))) {
        assertThat(visible(previous)).isEqualTo(OLD);
        step.run();
      }
    }

    assertThat(previous).doesNotExist();
    assertThat(foreign).exists();
  }

  @Test
  void undoesEditsByHand() throws IOException {
    Path directory = parent.resolve("conf");
    replace(directory, OLD);
    List<SwappedFolder.Step> edits =
        List.of(
            () -> Files.writeString(directory.resolve("kept"), "9"),
            () -> Files.writeString(directory.resolve("tls/extra"), "9"),
            () -> Files.delete(directory.resolve("tls/key")),
            () -> Files.delete(directory.resolve("kept")),
            () -> Files.delete(directory.resolve("..data")));
    for (SwappedFolder.Step edit : edits) {
      edit.run();
      replace(directory, OLD);
      assertThat(visible(directory)).isEqualTo(OLD);
    }
  }

  private static void replace(Path directory, Map<String, String> files) throws IOException {
    try (SwappedFolder folder = SwappedFolder.open(directory)) {
      folder.replace(bytes(files));
    }
  }

  private static Map<String, byte[]> bytes(Map<String, String> files) {
    Map<String, byte[]> bytes = new TreeMap<>();
    files.forEach((path, text) -> bytes.put(path, text.getBytes(UTF_8)));
    return bytes;
  }

  /** The files that a program can open by names without a leading dot. */
  private static Map<String, String> visible(Path directory) throws IOException {
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> all = Files.walk(directory, FileVisitOption.FOLLOW_LINKS)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        files.put(directory.relativize(file).toString(), Files.readString(file));
      }
    }
    files.keySet().removeIf(path -> path.startsWith("."));
    return files;
  }

  private static List<Path> children(Path directory) throws IOException {
    try (Stream<Path> all = Files.list(directory)) {
      return all.toList();
    }
  }
}
