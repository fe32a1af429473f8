package raftkv.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Locale;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.server.runtime.MachineClock;

/**
 * Logs at the start how long the disk takes to make a write durable. Every change waits for that on
 * a majority of the nodes, so nothing else says as much about the speed of a cluster.
 */
final class DiskProbe {
  static final String FILE = "disk-probe.tmp";

  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final int WRITES = 5;
  private static final int BYTES = 4096;
  private static final double SLOW_MILLIS = 10;

  private DiskProbe() {}

  /** Writes to a file of its own and deletes it. A disk that cannot do that is only reported. */
  static void run(Disk disk) {
    try {
      double millis = fastestNanos(disk, MachineClock::nanos) / 1e6;
      String text = String.format(Locale.ROOT, "%.2f ms", millis);
      if (millis > SLOW_MILLIS) {
        LOG.warn(
            "slow disk: a write is durable after {} (fsync latency), which delays every commit; use"
                + " a faster disk",
            text);
      } else {
        LOG.info("disk: a write is durable after {} (fsync latency)", text);
      }
    } catch (IOException e) {
      LOG.warn("cannot measure fsync latency: {}", e.toString());
    }
  }

  /** While processes start, most samples may include a wait for a CPU. */
  static long fastestNanos(Disk disk, LongSupplier clock) throws IOException {
    long fastest = Long.MAX_VALUE;
    try (DiskFile file = disk.exists(FILE) ? disk.open(FILE) : disk.create(FILE)) {
      for (int i = 0; i < WRITES; i++) {
        long begun = clock.getAsLong();
        file.write(new ByteBuffer[] {ByteBuffer.allocate(BYTES)}, 0);
        file.force();
        fastest = Math.min(fastest, clock.getAsLong() - begun);
      }
    } finally {
      if (disk.exists(FILE)) {
        disk.delete(FILE);
      }
    }
    return fastest;
  }
}
