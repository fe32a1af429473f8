package raftkv.e2e.year;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The wall clock and the monotonic clock of all processes that have its {@link #environment}. */
final class Clocks implements AutoCloseable {
  /** The dynamic linker expands {@code $LIB}. */
  private static final String LIBRARY = "/usr/$LIB/faketime/libfaketimeMT.so.1";

  private static final Pattern SHARED = Pattern.compile("(?:sem\\.)?faketime_(?:shm|sem)_(\\d+)");

  private final Path file;
  private Duration age = Duration.ZERO;

  Clocks(Path directory) throws IOException {
    file = directory.resolve("faketime");
    advance(Duration.ZERO);
    deleteLeftovers();
  }

  /**
   * Without libfaketime's cache, all processes see a jump at the same moment. By default it also
   * moves the times of files, in some JDKs, so that no file would age.
   */
  Map<String, String> environment() {
    return Map.of(
        "LD_PRELOAD",
        LIBRARY,
        "FAKETIME_TIMESTAMP_FILE",
        file.toString(),
        "FAKETIME_NO_CACHE",
        "1",
        "NO_FAKE_STAT",
        "1");
  }

  /** How far the clocks are ahead of the machine's. */
  Duration age() {
    return age;
  }

  void advance(Duration time) throws IOException {
    age = age.plus(time);
    Path next =
        Files.writeString(file.resolveSibling("faketime.new"), "+" + age.toSeconds() + "\n");
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public void close() throws IOException {
    deleteLeftovers();
  }

  /** libfaketime leaves files behind, and does not start a process whose id already has some. */
  private static void deleteLeftovers() throws IOException {
    try (Stream<Path> files = Files.list(Path.of("/dev/shm"))) {
      for (Path shared : files.toList()) {
        Matcher name = SHARED.matcher(shared.getFileName().toString());
        if (name.matches() && ProcessHandle.of(Long.parseLong(name.group(1))).isEmpty()) {
          shared.toFile().delete();
        }
      }
    }
  }

  @Override
  public String toString() {
    return "day " + age.toDays() + ", hour " + age.toHoursPart();
  }
}
