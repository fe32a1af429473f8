package raftkv.bench.pressure;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** The loads of {@code bench/bystander.sh}, whose help describes them. */
final class Scenarios {
  private static final KeyRange DATA = KeyRange.prefix("data/");
  private static final int MEGABYTE = 1_000_000;
  private static final int LARGE = 100_000;
  private static final int SMALL = 16;

  private final EtcdConnection node;
  private final int percent;

  /** Scales all numbers of keys and watches to {@code percent} of their full size. */
  Scenarios(EtcdConnection node, int percent) {
    this.node = node;
    this.percent = percent;
  }

  /** Stores a scenario's data, and returns the action to repeat during the measurement. */
  Runnable prepare(String name) {
    return switch (name) {
      case "idle" -> Scenarios::idle;
      case "large-list" -> list(scaled(2_700), LARGE);
      case "fan-out" -> fanOut(scaled(300));
      case "replay" -> replay(scaled(20), scaled(200));
      case "idle-leases" -> idleLeases(scaled(175_000));
      case "unread-list" -> unreadList(scaled(400));
      case "nested-watches" -> nestedWatches(scaled(4_000));
      case "million-keys" -> listAndSort(scaled(1_000_000));
      default -> throw new IllegalArgumentException("unknown scenario: " + name);
    };
  }

  private int scaled(int count) {
    return Math.max(1, count * percent / 100);
  }

  private static void idle() {
    LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
  }

  private Runnable list(int keys, int valueBytes) {
    Bulk.fill(node, DATA, keys, valueBytes);
    return () -> {
      int listed = node.list(DATA).join();
      if (listed != keys) {
        throw new IllegalStateException("listed " + listed + " of " + keys + " keys");
      }
    };
  }

  private Runnable listAndSort(int keys) {
    Runnable list = list(keys, SMALL);
    return () -> {
      list.run();
      node.newestRevision(DATA).join();
    };
  }

  private Runnable fanOut(int watches) {
    Watchers watchers =
        node.watch(Collections.nCopies(watches, DATA), Connection.NOW).awaitCreated();
    ByteString value = Bulk.value(MEGABYTE);
    AtomicLong puts = new AtomicLong();
    return () -> {
      node.put(DATA.key(0), value).join();
      watchers.awaitEvents(puts.incrementAndGet());
    };
  }

  private Runnable replay(int watches, int keys) {
    long first = Bulk.fill(node, DATA, keys, LARGE);
    return () -> {
      try (Watchers watchers = node.watch(Collections.nCopies(watches, DATA), first)) {
        watchers.awaitEvents(keys);
      }
    };
  }

  private Runnable idleLeases(int keys) {
    Bulk.fill(node, DATA, Bulk.grant(node, keys, Duration.ofHours(1)), SMALL);
    return Scenarios::idle;
  }

  private Runnable unreadList(int keys) {
    Bulk.fill(node, DATA, keys, LARGE);
    node.listWithoutReading(DATA).join();
    return Scenarios::idle;
  }

  private Runnable nestedWatches(int watches) {
    List<KeyRange> ranges = DATA.nested(watches);
    return () -> node.watch(ranges, Connection.NOW).awaitCreated().close();
  }
}
