package raftkv.e2e.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The off-site script of earlier releases, whose copies must still restore, in virtual time. Files
 * are hard links, so damage must replace a file, not change it.
 */
final class ModelCopier {
  private static final long PARTS_MILLIS = 10 * Site.MINUTE;
  private static final long KEEP_MILLIS = 10 * Site.DAY;

  final Path directory;
  private final Site site;

  ModelCopier(Site site, Path directory) throws IOException {
    this.site = site;
    this.directory = Files.createDirectories(directory);
  }

  static List<Path> filesOf(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.toString().endsWith(".seg") || file.toString().endsWith(".snap"))
          .sorted()
          .toList();
    }
  }

  /** The first index in a file's name. */
  static long firstIndex(Path file) {
    String name = String.valueOf(file.getFileName());
    int start = name.indexOf('-') + 1;
    return Long.parseLong(name, start, start + 19, 10);
  }

  private static long lastIndex(Path segment) {
    return Long.parseLong(String.valueOf(segment.getFileName()), 24, 43, 10);
  }

  void copy() throws IOException {
    copyUntilKilled(Integer.MAX_VALUE);
  }

  /** Is killed in the middle of a file, if more than this many are new. */
  void copyUntilKilled(int files) throws IOException {
    copy(files, false);
  }

  private void copy(int files, boolean comparesTimes) throws IOException {
    int left = files;
    for (Path file : filesOf(site.archive)) {
      Path target = directory.resolve(file.getFileName());
      if (Files.size(file) == target.toFile().length()
          && (!comparesTimes || site.modifiedMillis(file) == target.toFile().lastModified())) {
        continue;
      }
      Files.deleteIfExists(target);
      if (left-- == 0) {
        byte[] bytes = Files.readAllBytes(file);
        Files.write(target, Arrays.copyOf(bytes, bytes.length / 2));
        return;
      }
      Files.createLink(target, file);
    }
    deleteParts();
  }

  private void deleteParts() throws IOException {
    List<Path> segments =
        filesOf(directory).stream()
            .filter(file -> file.toString().endsWith(".seg") && ageOf(file) >= PARTS_MILLIS)
            .sorted(
                Comparator.comparingLong(ModelCopier::firstIndex)
                    .thenComparingLong(file -> -lastIndex(file)))
            .toList();
    long end = 0;
    for (Path segment : segments) {
      if (lastIndex(segment) <= end) {
        Files.delete(segment);
      }
      end = Math.max(end, lastIndex(segment));
    }
  }

  /** The daily job. It deletes only if the archive has a recent base, and was just copied. */
  void deleteByAge() throws IOException {
    copy(Integer.MAX_VALUE, true);
    if (filesOf(site.archive).stream()
        .anyMatch(file -> file.toString().endsWith(".snap") && ageOf(file) < 2 * Site.DAY)) {
      for (Path file : filesOf(directory)) {
        if (ageOf(file) >= KEEP_MILLIS) {
          Files.delete(file);
        }
      }
    }
  }

  private long ageOf(Path file) {
    return site.wallMillis() - file.toFile().lastModified();
  }
}
