package raftkv.storage.values;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import raftkv.ports.DiskBudget;
import raftkv.storage.values.ReclaimPolicy.Usage;

/** Runs {@link DiskBudget} and {@link ReclaimPolicy} on a model of a data directory's sizes. */
final class NoDeadEndTest {
  private static final long FILE = 16_000;

  @Test
  void deletesFreeEveryDiskThatWritesCanFill() {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      Directory disk = new Directory(FILE * (16 + random.nextInt(100)), "seed " + seed);
      double large = random.nextInt(5) / 4.0;
      int checkpointEvery = 1 + random.nextInt(200);
      for (int step = random.nextInt(1_500); step > 0; step--) {
        long bytes = random.nextInt((int) FILE / 4);
        if (random.nextInt(checkpointEvery) == 0) {
          disk.checkpoint();
        } else if (random.nextInt(20) == 0) {
          disk.delete(bytes, random.nextDouble() / 20);
        } else {
          disk.put(bytes, (long) (bytes * large));
        }
      }
      assertRecovers(disk, random.nextInt(40));
    }
  }

  private static void assertRecovers(Directory disk, int uselessDeletes) {
    for (int i = 0; i <= uselessDeletes; i++) {
      disk.settle();
      assertThat(disk.delete(FILE / 4, i < uselessDeletes ? 0 : 1)).as(disk.name).isTrue();
    }
    disk.settle();
    assertThat(disk.put(FILE / 4, 0)).as(disk.name).isTrue();
    assertThat(disk.copied).as(disk.name).isLessThanOrEqualTo(50 * disk.written);
  }

  private static final class Directory {
    final String name;
    long written;
    long copied;
    private final long capacity;
    private final List<Usage> files = new ArrayList<>();

    /** The segments in use. Entries go to the last. */
    private final List<Usage> log = new ArrayList<>(List.of(new Usage(0, FILE, 0)));

    private int spares = 2;
    private long rest = FILE;
    private long index;
    private long stored;
    private long lastId;

    Directory(long capacity, String name) {
      this.capacity = capacity;
      this.name = name;
    }

    private DiskBudget budget() {
      long values = files.stream().mapToLong(Usage::size).sum();
      long free = capacity - values - stored - (log.size() + spares) * FILE;
      assertThat(free).as(name).isNotNegative();
      long live = Stream.concat(files.stream(), log.stream()).mapToLong(Usage::live).sum();
      long margin = DiskBudget.margin(capacity, index + live, 0, FILE);
      return new DiskBudget(free, margin, index, stored, FILE, FILE);
    }

    boolean put(long bytes, long largeBytes) {
      if (spares < 2 || budget().unreservedBytes() < 0) {
        return false;
      }
      append(bytes);
      index += bytes - largeBytes;
      Usage last = log.removeLast();
      log.add(new Usage(last.file(), FILE, last.live() + largeBytes));
      prepare();
      return true;
    }

    /** Deletes the same share of the index and of every file. */
    boolean delete(long bytes, double share) {
      if (spares == 0) {
        return false;
      }
      append(bytes);
      index -= (long) (index * share);
      for (List<Usage> each : List.of(files, log)) {
        each.replaceAll(u -> new Usage(u.file(), u.size(), u.live() - (long) (u.live() * share)));
      }
      prepare();
      return true;
    }

    private void append(long bytes) {
      if (bytes > rest) {
        spares--;
        rest = FILE;
        log.add(new Usage(++lastId, FILE, 0));
      }
      rest -= bytes;
      written += bytes;
    }

    private void prepare() {
      while (spares < 2 && budget().admitsSegment()) {
        spares++;
      }
    }

    /** Writes checkpoints until they change nothing, which must happen. */
    void settle() {
      for (int rounds = 0; checkpoint(); rounds++) {
        assertThat(rounds).as(name).isLessThan(200);
      }
    }

    /** Returns whether any file has changed. */
    boolean checkpoint() {
      DiskBudget disk = budget();
      assertThat(disk.admitsCheckpoint()).as(name).isTrue();
      List<Usage> before = List.copyOf(files);
      Set<Long> victims = ReclaimPolicy.victims(disk, files);
      long moved =
          files.stream().filter(u -> victims.contains(u.file())).mapToLong(Usage::live).sum();
      assertThat(moved + index).as(name).isLessThanOrEqualTo(disk.freeBytes());
      copied += moved;
      for (; moved > 0; moved -= FILE) {
        files.add(new Usage(++lastId, Math.min(moved, FILE), Math.min(moved, FILE)));
      }
      while (log.size() > 1) {
        files.add(log.remove(0));
      }
      files.removeIf(u -> u.live() == 0 || victims.contains(u.file()));
      stored = index;
      prepare();
      return !files.equals(before);
    }
  }
}
