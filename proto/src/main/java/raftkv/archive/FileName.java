package raftkv.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The name of a base or segment. For a base, both indexes are the same. */
record FileName(boolean isBase, long firstIndex, long lastIndex) {
  static final String LOCK = "lock";
  static final String UNFINISHED = ".part";

  private static final Pattern NAME =
      Pattern.compile("base-([0-8]\\d{18})\\.snap|log-([0-8]\\d{18})-([0-8]\\d{18})\\.seg");

  static FileName ofBase(long index) {
    return new FileName(true, index, index);
  }

  static FileName ofSegment(long firstIndex, long lastIndex) {
    return new FileName(false, firstIndex, lastIndex);
  }

  /** Returns null for any other file. */
  static @Nullable FileName parse(Path file) {
    Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
    if (!name.matches()) {
      return null;
    }
    return name.group(1) != null
        ? ofBase(Long.parseLong(name.group(1)))
        : ofSegment(Long.parseLong(name.group(2)), Long.parseLong(name.group(3)));
  }

  /** The bases and then the segments of a directory, each in ascending order. */
  static List<FileName> list(Path directory) throws IOException {
    return files(directory).stream().map(FileName::parse).filter(Objects::nonNull).toList();
  }

  static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  Path in(Path directory) {
    return directory.resolve(toString());
  }

  @Override
  public String toString() {
    return isBase
        ? String.format(Locale.ROOT, "base-%019d.snap", firstIndex)
        : String.format(Locale.ROOT, "log-%019d-%019d.seg", firstIndex, lastIndex);
  }
}
