package raftkv.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import raftkv.ports.EventLoop;

/**
 * Returns unused heap to the operating system after a burst (ADR 41).
 *
 * <p>G1 shrinks the heap only during a concurrent cycle, which a quiet node does not reach for
 * hours. G1's periodic collections start such cycles, but would mark an idle node's heap again and
 * again. So they are turned on only while there is something to gain. Owned by the loop.
 *
 * <pre>
 *             quiet, and the heap has grown or the data has shrunk
 *   waiting ────────────────────────────────────────────────────────► releasing
 *           ◄────────────────────────────────────────────────────────
 *             collections free nothing more, or the load is back
 * </pre>
 */
final class HeapRelease {
  /** The first check comes early, to return the garbage of the start. */
  private static final int FIRST_SECONDS = 10;

  private static final int WAITING_SECONDS = 30;
  private static final int RELEASING_SECONDS = 2;

  /** With a young generation of 128 MiB, a node is quiet while it allocates under 25 MiB/s. */
  static final int QUIET_COLLECTIONS = 6;

  /** Two collections pass between the start of a cycle and the first that frees old regions. */
  static final int FUTILE_COLLECTIONS = 4;

  private static final int PERIOD_SECONDS = 1;
  private static final long MIN_GAIN_BYTES = 4L << 20;

  /** The collections of a release can make G1 add a few regions, which must not start the next. */
  private static final long MIN_GROWTH_BYTES = 12L << 20;

  /** The number of collections so far, the heap's size and use, and the state's share of that. */
  record Sample(long collections, long committedBytes, long usedBytes, long stateBytes) {}

  private final long minHeapBytes;
  private boolean releasing;
  private long collections;

  /** The heap's size when the last release was complete, and the largest state since. */
  private long settledBytes;

  private long peakStateBytes;

  /** The sum of size and use when this release last made progress, and the collections by then. */
  private long lowestBytes;

  private long collectionsAtLowest;

  HeapRelease(long minHeapBytes) {
    this.minHeapBytes = minHeapBytes;
    this.settledBytes = minHeapBytes;
  }

  /** Does nothing with another collector, or if the user has configured periodic collections. */
  static void start(EventLoop loop, LongSupplier stateBytes) {
    for (GarbageCollectorMXBean young : ManagementFactory.getGarbageCollectorMXBeans()) {
      if (young.getName().equals("G1 Young Generation")) {
        Collector collector = new Collector(young, stateBytes);
        if (collector.isDefault("G1PeriodicGCInterval")
            && collector.isDefault("G1PeriodicGCInvokesConcurrent")) {
          HeapRelease release = new HeapRelease(Long.parseLong(collector.get("MinHeapSize")));
          loop.execute(() -> release.schedule(loop, collector, FIRST_SECONDS));
        }
      }
    }
  }

  private void schedule(EventLoop loop, Collector collector, int seconds) {
    loop.schedule(
        () -> {
          boolean before = releasing;
          if (check(collector.sample()) != before) {
            collector.setReleasing(releasing);
          }
          schedule(loop, collector, releasing ? RELEASING_SECONDS : WAITING_SECONDS);
        },
        TimeUnit.SECONDS.toNanos(seconds));
  }

  /** Returns whether periodic collections should run until the next check. */
  boolean check(Sample now) {
    long recent = now.collections() - collections;
    collections = now.collections();
    peakStateBytes = Math.max(peakStateBytes, now.stateBytes());
    long bytes = now.committedBytes() + now.usedBytes();
    if (!releasing) {
      releasing = recent <= QUIET_COLLECTIONS && isWorthReleasing(now);
      lowestBytes = bytes;
      collectionsAtLowest = collections;
    } else if (recent > RELEASING_SECONDS / PERIOD_SECONDS + 1) {
      releasing = false; // The load is back. The next quiet period starts over.
    } else if (bytes <= lowestBytes - MIN_GAIN_BYTES) {
      lowestBytes = bytes;
      collectionsAtLowest = collections;
    } else if (collections - collectionsAtLowest >= FUTILE_COLLECTIONS) {
      releasing = false;
      settledBytes = now.committedBytes();
      peakStateBytes = now.stateBytes();
    }
    return releasing;
  }

  private boolean isWorthReleasing(Sample now) {
    long committed = now.committedBytes();
    boolean heapGrew = committed > settledBytes + Math.max(settledBytes / 4, MIN_GROWTH_BYTES);
    boolean stateShrank = peakStateBytes - now.stateBytes() > committed / 8;
    return committed > minHeapBytes && (heapGrew || stateShrank);
  }

  /** G1's counters, and those of its options that can change at run time. */
  private static final class Collector {
    private final HotSpotDiagnosticMXBean options =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    private final String minFree = get("MinHeapFreeRatio");
    private final String maxFree = get("MaxHeapFreeRatio");
    private final GarbageCollectorMXBean young;
    private final LongSupplier stateBytes;

    Collector(GarbageCollectorMXBean young, LongSupplier stateBytes) {
      this.young = young;
      this.stateBytes = stateBytes;
    }

    String get(String option) {
      return options.getVMOption(option).getValue();
    }

    boolean isDefault(String option) {
      return options.getVMOption(option).getOrigin() == VMOption.Origin.DEFAULT;
    }

    Sample sample() {
      long committed = Runtime.getRuntime().totalMemory();
      long used = committed - Runtime.getRuntime().freeMemory();
      return new Sample(young.getCollectionCount(), committed, used, stateBytes.getAsLong());
    }

    /**
     * A release leaves 30% of the heap free, close to the 40% to which G1 expands it under load.
     */
    void setReleasing(boolean on) {
      options.setVMOption("G1PeriodicGCInterval", on ? PERIOD_SECONDS + "000" : "0");
      // The JVM rejects a minimum above the maximum, even in between.
      options.setVMOption("MinHeapFreeRatio", "0");
      options.setVMOption("MaxHeapFreeRatio", on ? "30" : maxFree);
      options.setVMOption("MinHeapFreeRatio", on ? "0" : minFree);
    }
  }
}
