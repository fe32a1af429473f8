package raftkv.e2e.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import raftkv.archive.ArchiveWriter;

/**
 * For {@code e2e/archive-copy}: {@code DaysOfWrites DIRECTORY DAYS DELETES} archives one write a
 * second with the default options, and copies it to a bucket whose requests take 20 ms. DELETES is
 * {@code false} if the bucket forbids deletions. It saves the objects in {@code DIRECTORY/copy},
 * and prints the last index, the number of objects, the requests per day and the greatest lag in
 * milliseconds.
 *
 * <p>Only the last day is measured. The days before have far fewer writes, but as many bases and
 * merged segments. They leave no small objects, so a bucket that forbids deletions would need up to
 * 1,500 more requests a day for its hourly listings.
 */
final class DaysOfWrites {
  private static final int KEEP = 7;
  private static final long REQUEST_MILLIS = 20;

  /** Two such writes take as long as those of a merged segment at the real pace. */
  private static final long SLOW_WRITE_MILLIS = ArchiveWriter.MERGE_FILES * 1_000L / 2;

  private final Site site;

  private long lagMillis;

  private DaysOfWrites(Site site) {
    this.site = site;
  }

  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]);
    try (Site site = new Site(directory.resolve("archive"), KEEP, 2)) {
      site.bucket.allowsDeletion = Boolean.parseBoolean(arguments[2]);
      DaysOfWrites days = new DaysOfWrites(site);
      days.age(Integer.parseInt(arguments[1]));
      long requests = days.measureADay();
      Path copy = Files.createDirectory(directory.resolve("copy"));
      for (Map.Entry<String, byte[]> object : site.bucket.objects.entrySet()) {
        Files.write(copy.resolve(Path.of(object.getKey()).getFileName()), object.getValue());
      }
      long end = site.bucket.endOf(site.cluster.id());
      System.out.println(
          end + " " + site.bucket.objects.size() + " " + requests + " " + days.lagMillis);
    }
  }

  /** Ends at the real pace, half an hour before a base is due. */
  private void age(int days) throws IOException {
    site.startArchiver();
    site.run(5_000, 0);
    long baseDue = site.now + Site.DAY;
    for (int day = 1; day < days; day++) {
      baseDue = writeSlowlyUntil(baseDue + Site.MINUTE) + Site.DAY;
    }
    writeSlowlyUntil(baseDue - 70 * Site.MINUTE);
    site.mergeFiles = ArchiveWriter.MERGE_FILES;
    restart();
    site.run(baseDue - 30 * Site.MINUTE - site.now, 1);
  }

  /** Then lets the archiver merge, upload and prune. Returns when it began with that. */
  private long writeSlowlyUntil(long end) throws IOException {
    while (site.now < end) {
      site.write();
      site.followFor(SLOW_WRITE_MILLIS);
    }
    // Otherwise, all new segments would be uploaded as one object.
    restart();
    site.run(5_000, 0);
    long began = site.now;
    for (int pass = 0; pass < 3; pass++) {
      site.run(6 * Site.MINUTE, 0);
    }
    return began;
  }

  private void restart() throws IOException {
    site.close();
    site.startArchiver();
  }

  /** The lag is measured for two hours, with a base and a pruning, because that is slow. */
  private long measureADay() {
    long before = site.bucket.requests;
    long copied = site.bucket.endOf(site.cluster.id());
    long start = site.now;
    while (site.now < start + 2 * Site.HOUR) {
      long uploads = site.bucket.uploads;
      site.run(1, 1);
      long uploadMillis = (site.bucket.uploads - uploads) * REQUEST_MILLIS;
      lagMillis = Math.max(lagMillis, site.now + uploadMillis - site.cluster.millisAt(copied + 1));
      copied = uploadMillis == 0 ? copied : site.bucket.endOf(site.cluster.id());
    }
    site.run(start + Site.DAY - site.now, 1);
    return site.bucket.requests - before;
  }
}
