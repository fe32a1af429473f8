package raftkv.e2e.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs seeds of {@link Weeks}. {@code -Drandom.seed} is the first of the long test, and {@code
 * -Drandom.runs} their number.
 */
class ArchiveWeeksTest {
  @TempDir(factory = InMemory.class)
  Path directory;

  /** A seed makes hundreds of fsyncs, which prove nothing here. */
  static final class InMemory implements TempDirFactory {
    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension)
        throws IOException {
      Path memory = Path.of("/dev/shm");
      boolean hasRoom = Files.isWritable(memory) && memory.toFile().getUsableSpace() > 1 << 30;
      return hasRoom
          ? Files.createTempDirectory(memory, "archive")
          : Files.createTempDirectory("archive");
    }
  }

  static LongStream few() {
    return LongStream.of(1);
  }

  static LongStream more() {
    long first = Long.getLong("random.seed", 2);
    return LongStream.range(first, first + Integer.getInteger("random.runs", 21));
  }

  @ParameterizedTest
  @MethodSource("few")
  void keepsItsPromises(long seed) throws IOException {
    Weeks.run(seed, directory);
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("more")
  void keepsItsPromisesInMoreSeeds(long seed) throws IOException {
    Weeks.run(seed, directory);
  }
}
