package raftkv.e2e.archive;

import java.io.IOException;
import java.nio.file.Path;
import raftkv.archive.ArchiveWriter;

/**
 * For {@code bench/archive-copy.sh}: {@code DaysOfWrites DIRECTORY DAYS} archives one write a
 * second with the default options, and copies it as the manual says. It prints the copy's last
 * index, and the most objects that it held.
 */
final class DaysOfWrites {
  private static final int KEEP = 7;

  /** The copy's size repeats with each merge, so only its end is run at the real pace. */
  private static final long LAST_MILLIS = 30 * Site.MINUTE;

  private static final long COPY_MILLIS = 30_000;

  private DaysOfWrites() {}

  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]);
    try (Site site = new Site(directory.resolve("archive"), KEEP, ArchiveWriter.MERGE_FILES)) {
      ModelCopier copier = new ModelCopier(site, directory.resolve("copy"));
      long end = site.now + Integer.parseInt(arguments[1]) * Site.DAY - Site.MINUTE;
      site.startArchiver();
      site.run(5_000, 1);
      while (site.now < end - LAST_MILLIS) {
        site.runWithOnePass(Math.min(Site.HOUR, end - LAST_MILLIS - site.now), 1);
        site.runWithOnePass(6 * Site.MINUTE, 1);
        copier.deleteByAge();
      }
      int objects = 0;
      while (site.now < end) {
        site.run(COPY_MILLIS, 1);
        copier.copy();
        boolean hasSettled = site.now > end - LAST_MILLIS / 3;
        objects = Math.max(objects, hasSettled ? ModelCopier.filesOf(copier.directory).size() : 0);
      }
      System.out.println(site.cluster.lastIndex() + " " + objects);
    }
  }
}
