package raftkv.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Locale;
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
      double millis = medianNanos(disk) / 1e6;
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

  private static long medianNanos(Disk disk) throws IOException {
    long[] nanos = new long[WRITES];
    try (DiskFile file = disk.exists(FILE) ? disk.open(FILE) : disk.create(FILE)) {
      for (int i = 0; i < WRITES; i++) {
        long begun = MachineClock.nanos();
        file.write(new ByteBuffer[] {ByteBuffer.allocate(BYTES)}, 0);
        file.force();
        nanos[i] = MachineClock.nanos() - begun;
      }
    } finally {
      if (disk.exists(FILE)) {
        disk.delete(FILE);
      }
    }
    Arrays.sort(nanos);
    return nanos[WRITES / 2];
  }
}
