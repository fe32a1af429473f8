package raftkv.e2e.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import raftkv.archive.ArchiveWriter;

/**
 * For {@code bench/archive-copy.sh}: {@code DaysOfWrites DIRECTORY DAYS DELETES} archives one write
 * a second with the default options, and copies it to a bucket whose requests take 20 ms. DELETES
 * is {@code false} if the bucket forbids deletions. It saves the objects in {@code DIRECTORY/copy},
 * and prints the last index, the number of objects, the requests per day and the greatest lag in
 * milliseconds.
 *
 * <p>Only the last two hours are run at the real pace. The first has the day's base and pruning,
 * and the second stands for the other 23. The earlier hours leave few small objects, so a bucket
 * that forbids deletions would need up to 1,500 more requests a day for its listings.
 */
final class DaysOfWrites {
  private static final int KEEP = 7;
  private static final long REQUEST_MILLIS = 20;

  private final Site site;

  private long lagMillis;

  private DaysOfWrites(Site site) {
    this.site = site;
  }

  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]);
    try (Site site = new Site(directory.resolve("archive"), KEEP, ArchiveWriter.MERGE_FILES)) {
      site.bucket.allowsDeletion = Boolean.parseBoolean(arguments[2]);
      DaysOfWrites days = new DaysOfWrites(site);
      days.age(Integer.parseInt(arguments[1]));
      long requests = days.measureAnHour() + 23 * days.measureAnHour();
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
    long end = site.now + days * Site.DAY - 30 * Site.MINUTE;
    long realPace = end - 20 * Site.MINUTE;
    site.startArchiver();
    site.run(5_000, 1);
    for (long start = site.now; site.now < realPace; ) {
      long step = Site.HOUR - (site.now - start) % Site.HOUR;
      site.runWithOnePass(Math.min(step, realPace - site.now), 1);
      site.copy();
    }
    site.run(end - site.now, 1);
  }

  private long measureAnHour() {
    long before = site.bucket.requests;
    long copied = site.bucket.endOf(site.cluster.id());
    for (long end = site.now + Site.HOUR; site.now < end; ) {
      long uploads = site.bucket.uploads;
      site.run(1, 1);
      long uploadMillis = (site.bucket.uploads - uploads) * REQUEST_MILLIS;
      lagMillis = Math.max(lagMillis, site.now + uploadMillis - site.cluster.millisAt(copied + 1));
      copied = uploadMillis == 0 ? copied : site.bucket.endOf(site.cluster.id());
    }
    return site.bucket.requests - before;
  }
}
