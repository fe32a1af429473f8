package raftkv.cli.backup;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import raftkv.archive.Archive;

/** Chooses the files to read again, so that damage is found before a restore needs them. */
final class Recheck {
  /** A round over all files starts at most this often. */
  private static final Duration INTERVAL = Duration.ofHours(1);

  /** The average rate of reading, which leaves the disk to the log. */
  private static final long BYTES_PER_SECOND = 4 << 20;

  private static final long BATCH_BYTES = 128 << 20;

  private final ArchiverClock clock;
  private final Deque<File> round = new ArrayDeque<>();
  private long roundDueNanos;
  private long batchDueNanos;

  private record File(Path path, long index, long sizeBytes) {}

  Recheck(ArchiverClock clock) {
    this.clock = clock;
    this.roundDueNanos = clock.nanos();
    this.batchDueNanos = roundDueNanos;
  }

  /** The names of the files that are due. A round begins with the newest, which matter most. */
  Set<String> next(Archive archive) {
    long now = clock.nanos();
    Set<String> names = new HashSet<>();
    if (now - batchDueNanos < 0) {
      return names;
    }
    if (round.isEmpty() && now - roundDueNanos >= 0) {
      roundDueNanos = now + INTERVAL.toNanos();
      round.addAll(newestFirst(archive));
    }
    long bytes = 0;
    while (bytes < BATCH_BYTES && !round.isEmpty()) {
      File file = round.remove();
      names.add(String.valueOf(file.path().getFileName()));
      bytes += file.sizeBytes();
    }
    batchDueNanos = now + Duration.ofSeconds(bytes / BYTES_PER_SECOND).toNanos();
    return names;
  }

  private static List<File> newestFirst(Archive archive) {
    List<File> files = new ArrayList<>();
    for (var chain : archive.chains()) {
      files.add(new File(chain.base().path(), chain.base().index(), chain.base().sizeBytes()));
    }
    for (var segment : archive.log()) {
      files.add(new File(segment.path(), segment.lastIndex(), segment.sizeBytes()));
    }
    files.sort(Comparator.comparingLong(File::index).reversed());
    return files;
  }
}
