package raftkv.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.ThreadMXBean;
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
 * again. So they are turned on only while there is something to gain. Under steady load there is
 * nothing: the heap would grow back at once, and that would start the next release. Owned by the
 * loop.
 *
 * <pre>
 *             quiet, and a burst has grown the heap or the data has shrunk
 *   waiting ────────────────────────────────────────────────────────────────► releasing
 *           ◄────────────────────────────────────────────────────────────────
 *             collections free nothing more, or the load is back
 * </pre>
 */
final class HeapRelease {
  /** The first check comes early, so that the start counts as a burst. */
  private static final int FIRST_SECONDS = 10;

  private static final int WAITING_SECONDS = 30;
  private static final int RELEASING_SECONDS = 2;

  /** With a young generation of 128 MiB, a node is quiet while it allocates under 25 MiB/s. */
  static final int QUIET_COLLECTIONS = 6;

  /** Two collections pass between the start of a cycle and the first that frees old regions. */
  static final int FUTILE_COLLECTIONS = 4;

  /** A burst is a period between two checks that allocates this many times as much as the last. */
  static final int BURST_FACTOR = 4;

  private static final int PERIOD_SECONDS = 1;
  private static final long MIN_GAIN_BYTES = 4L << 20;

  /** The collections of a release can make G1 add a few regions, which must not start the next. */
  private static final long MIN_GROWTH_BYTES = 12L << 20;

  /** Collections and allocation so far; the heap's size and use, and the state's share of that. */
  record Sample(
      long collections,
      long allocatedBytes,
      long committedBytes,
      long usedBytes,
      long stateBytes) {}

  private final long minHeapBytes;
  private boolean releasing;
  private long collections;
  private long allocatedBytes;

  /** The heap's size when the last release was complete, and the largest state since. */
  private long settledBytes;

  private long peakStateBytes;

  /** The most that was allocated between two checks since the last release was complete. */
  private long peakAllocation;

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
    long allocation = now.allocatedBytes() - allocatedBytes;
    allocatedBytes = now.allocatedBytes();
    peakAllocation = Math.max(peakAllocation, allocation);
    peakStateBytes = Math.max(peakStateBytes, now.stateBytes());
    long bytes = now.committedBytes() + now.usedBytes();
    if (!releasing) {
      releasing = recent <= QUIET_COLLECTIONS && isWorthReleasing(now, allocation);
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
      peakAllocation = 0;
    }
    return releasing;
  }

  private boolean isWorthReleasing(Sample now, long allocation) {
    long committed = now.committedBytes();
    boolean heapGrew = committed > settledBytes + Math.max(settledBytes / 4, MIN_GROWTH_BYTES);
    boolean stateShrank = peakStateBytes - now.stateBytes() > committed / 8;
    boolean burstEnded = peakAllocation >= BURST_FACTOR * allocation;
    return committed > minHeapBytes && ((heapGrew && burstEnded) || stateShrank);
  }

  /** G1's counters, and those of its options that can change at run time. */
  private static final class Collector {
    private final HotSpotDiagnosticMXBean options =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    private final String minFree = get("MinHeapFreeRatio");
    private final String maxFree = get("MaxHeapFreeRatio");
    private final ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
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
      long allocated = threads.getTotalThreadAllocatedBytes();
      return new Sample(
          young.getCollectionCount(), allocated, committed, used, stateBytes.getAsLong());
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
