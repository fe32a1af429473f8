package raftkv.bench.pressure;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** One of the loads of {@code bench/bystander.sh}, whose help describes them. */
final class Scenario {
  private static final int KEYS_PER_DELETE = 10_000;
  private static final int MEGABYTE = 1_000_000;
  private static final int LARGE = 100_000;
  private static final int SMALL = 16;

  private final EtcdConnection node;
  private final String name;
  private final KeyRange data;
  private final int percent;

  /** Scales all numbers of keys and watches to {@code percent} of their full size. */
  Scenario(EtcdConnection node, String name, int percent) {
    this.name = name;
    this.data = KeyRange.prefix(name + "/");
    this.node = node;
    this.percent = percent;
  }

  /** Stores the scenario's data, and returns the action to repeat during the measurement. */
  Runnable prepare() {
    return switch (name) {
      case "warm-up" -> this::smallPuts;
      case "idle" -> Scenario::idle;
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

  /** Deletes the scenario's keys. Its leases stay. */
  void deleteKeys() {
    int from = 0;
    while (node.delete(new KeyRange(data.key(from), data.key(from + KEYS_PER_DELETE))).join() > 0) {
      from += KEYS_PER_DELETE;
    }
  }

  private void smallPuts() {
    ByteString value = Bulk.value(SMALL);
    Bulk.send(1_000, 16, i -> node.put(data.key(i), value));
  }

  private int scaled(int count) {
    return Math.max(1, count * percent / 100);
  }

  private static void idle() {
    LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(1));
  }

  private Runnable list(int keys, int valueBytes) {
    Bulk.fill(node, data, keys, valueBytes);
    return () -> {
      int listed = node.list(data).join();
      if (listed != keys) {
        throw new IllegalStateException("listed " + listed + " of " + keys + " keys");
      }
    };
  }

  private Runnable listAndSort(int keys) {
    Runnable list = list(keys, SMALL);
    return () -> {
      list.run();
      node.newestRevision(data).join();
    };
  }

  private Runnable fanOut(int watches) {
    Watchers watchers =
        node.watch(Collections.nCopies(watches, data), Connection.NOW).awaitCreated();
    ByteString value = Bulk.value(MEGABYTE);
    AtomicLong puts = new AtomicLong();
    return () -> {
      node.put(data.key(0), value).join();
      watchers.awaitEvents(puts.incrementAndGet());
    };
  }

  private Runnable replay(int watches, int keys) {
    long first = Bulk.fill(node, data, keys, LARGE);
    return () -> {
      try (Watchers watchers = node.watch(Collections.nCopies(watches, data), first)) {
        watchers.awaitEvents(keys);
      }
    };
  }

  private Runnable idleLeases(int keys) {
    Bulk.fill(node, data, Bulk.grant(node, keys, Duration.ofHours(1)), SMALL);
    return Scenario::idle;
  }

  private Runnable unreadList(int keys) {
    Bulk.fill(node, data, keys, LARGE);
    node.listWithoutReading(data).join();
    return Scenario::idle;
  }

  private Runnable nestedWatches(int watches) {
    List<KeyRange> ranges = data.nested(watches);
    return () -> node.watch(ranges, Connection.NOW).awaitCreated().close();
  }
}
