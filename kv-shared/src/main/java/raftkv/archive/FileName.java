package raftkv.archive;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The name of a base or segment. For a base, both indexes are the same. */
public record FileName(boolean isBase, long firstIndex, long lastIndex) {
  /** The directory, beside an archive's files, in which restores record their indexes. */
  public static final String RESTORES = "restores";

  /** Starts the name of a file in which the archiver notes a bucket that has another history. */
  public static final String REFUSED = "refused-";

  static final String LOCK = "lock";
  static final String UNFINISHED = ".part";

  private static final Pattern NAME =
      Pattern.compile("base-([0-8]\\d{18})\\.snap|log-([0-8]\\d{18})-([0-8]\\d{18})\\.seg");

  private static final DateTimeFormatter DATED_BACKUP =
      DateTimeFormatter.ofPattern("'kv-backup-'yyyyMMdd'T'HHmmss.SSS'Z.snap'")
          .withZone(ZoneOffset.UTC);

  static final Comparator<FileName> ORDER =
      Comparator.comparing((FileName name) -> !name.isBase)
          .thenComparingLong(FileName::firstIndex)
          .thenComparingLong(name -> -name.lastIndex);

  public static FileName ofBase(long index) {
    return new FileName(true, index, index);
  }

  public static FileName ofSegment(long firstIndex, long lastIndex) {
    return new FileName(false, firstIndex, lastIndex);
  }

  /** Whether a directory is named after a cluster, whose files it holds. */
  public static boolean isClusterId(String name) {
    return name.matches("[0-9a-f]{32}");
  }

  /** The name in {@link #RESTORES} of the restore that has created a cluster. */
  public static String restoreRecord(long firstIndex, long lastIndex, String cluster, String tag) {
    return String.format(Locale.ROOT, "%019d-%019d-%s-%s", firstIndex, lastIndex, cluster, tag);
  }

  /** Whether a name is the {@link #restoreRecord} of this cluster. */
  public static boolean isRestoreOf(String name, String clusterId) {
    return name.contains("-" + clusterId + "-");
  }

  /** The name of a single backup that starts at this time. */
  public static String datedBackup(Instant time) {
    return DATED_BACKUP.format(time);
  }

  /** Whether {@code kv-cli backup} has named a single backup by its time. */
  public static boolean isDatedBackup(String name) {
    return name.matches("kv-backup-\\d{8}T\\d{6}\\.\\d{3}Z\\.snap");
  }

  /** The time in a {@link #datedBackup}; null for any other name. */
  public static @Nullable Instant timeOfBackup(String name) {
    try {
      return DATED_BACKUP.parse(name, Instant::from);
    } catch (DateTimeParseException other) {
      return null;
    }
  }

  static @Nullable FileName parse(Path file) {
    return parse(String.valueOf(file.getFileName()));
  }

  /** Returns null for any other name. */
  public static @Nullable FileName parse(String text) {
    Matcher name = NAME.matcher(text);
    if (!name.matches()) {
      return null;
    }
    return name.group(1) != null
        ? ofBase(Long.parseLong(name.group(1)))
        : ofSegment(Long.parseLong(name.group(2)), Long.parseLong(name.group(3)));
  }

  /** The bases and then the segments of a directory, in ascending order and longest first. */
  static List<FileName> list(Path directory) throws IOException {
    return list(directory, other -> {});
  }

  /** Keeps only the indexes, because a copy can have a million files. */
  static List<FileName> list(Path directory, Consumer<Path> others) throws IOException {
    List<FileName> names = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        FileName name = parse(file);
        if (name == null) {
          others.accept(file);
        } else {
          names.add(name);
        }
      }
    } catch (DirectoryIteratorException failed) {
      throw new IOException(failed.getMessage(), failed);
    }
    names.sort(ORDER);
    return names;
  }

  static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  public Path in(Path directory) {
    return directory.resolve(toString());
  }

  @Override
  public String toString() {
    return isBase
        ? String.format(Locale.ROOT, "base-%019d.snap", firstIndex)
        : String.format(Locale.ROOT, "log-%019d-%019d.seg", firstIndex, lastIndex);
  }
}
