package raftkv.bench.pressure;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import raftkv.bench.pressure.Connection.Put;

/** One of the loads of {@code bench/bystander.sh}, whose help describes them. */
final class Scenario implements AutoCloseable {
  /** An action, and the time between its starts. Both systems get the same. */
  record Load(int periodSeconds, Runnable action) {}

  private static final int KEYS_PER_DELETE = 10_000;
  private static final int KEYS_PER_LARGE_WRITE = 9_000;
  private static final int MEGABYTE = 1_000_000;
  private static final int LARGE = 100_000;
  private static final int SMALL = 16;

  private final Api api;
  private final String endpoint;
  private final List<Connection> connections = new ArrayList<>();
  private final Connection node;
  private final String name;
  private final KeyRange data;
  private final int percent;

  /** Scales all numbers of keys and watches to {@code percent} of their full size. */
  Scenario(Api api, String endpoint, String name, int percent) {
    this.api = api;
    this.endpoint = endpoint;
    this.name = name;
    this.data = KeyRange.prefix(name + "/");
    this.node = connect();
    this.percent = percent;
  }

  /** The size of the value that the bystander reads. Small responses never wait for memory. */
  static int bystanderReadBytes(String name) {
    return name.equals("unread-connections") ? LARGE : 256;
  }

  /** Stores the scenario's data, and returns what to repeat during the measurement. */
  Load prepare() {
    return switch (name) {
      case "warm-up" -> new Load(1, this::smallPutsForASecond);
      case "idle" -> new Load(1, () -> {});
      case "large-list" -> new Load(3, list(scaled(2_700), LARGE));
      case "fan-out" -> new Load(2, fanOut(scaled(300)));
      case "replay" -> new Load(2, replay(scaled(20), scaled(200)));
      case "idle-leases" -> new Load(1, idleLeases(scaled(175_000)));
      case "unread-list" -> new Load(1, unreadList(scaled(400)));
      case "nested-watches" -> new Load(3, nestedWatches(scaled(4_000)));
      case "million-keys" -> new Load(6, listAndSort(scaled(1_000_000)));
      case "watch-churn" -> new Load(1, repeated(8, nestedWatches(scaled(4_000))));
      case "unread-connections" -> new Load(6, unreadConnections(scaled(1_000)));
      case "large-txns" -> new Load(10, largeTransactions(scaled(1_000)));
      case "large-deletes" -> new Load(6, largeDeletes(scaled(20)));
      case "large-puts" -> new Load(3, puts(8, scaled(200), MEGABYTE));
      case "many-puts" -> new Load(3, puts(16, scaled(16_000), SMALL));
      default -> throw new IllegalArgumentException("unknown scenario: " + name);
    };
  }

  private Connection connect() {
    Connection connection = api.connect(endpoint);
    connections.add(connection);
    return connection;
  }

  @Override
  public void close() {
    connections.forEach(Connection::close);
  }

  /** Deletes the scenario's keys. Its leases stay. */
  void deleteKeys() {
    int from = 0;
    while (node.delete(new KeyRange(data.key(from), data.key(from + KEYS_PER_DELETE))).join() > 0) {
      from += KEYS_PER_DELETE;
    }
  }

  private void smallPutsForASecond() {
    ByteString value = Bulk.value(SMALL);
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
    while (System.nanoTime() - end < 0) {
      Bulk.send(
          200, 16, i -> i % 4 == 0 ? node.get(data.key(i + 1)) : node.put(data.key(i), value));
    }
  }

  private int scaled(int count) {
    return Math.max(1, count * percent / 100);
  }

  private static Runnable repeated(int times, Runnable action) {
    return () -> IntStream.range(0, times).forEach(i -> action.run());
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
      if (node instanceof EtcdConnection sorting) {
        sorting.newestRevision(data).join();
      }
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
    return () -> {};
  }

  private Runnable unreadList(int keys) {
    Bulk.fill(node, data, keys, LARGE);
    node.listWithoutReading(data).join();
    return () -> {};
  }

  private Runnable nestedWatches(int watches) {
    List<KeyRange> ranges = data.nested(watches);
    return () -> node.watch(ranges, Connection.NOW).awaitCreated().close();
  }

  private Runnable unreadConnections(int listsEach) {
    Bulk.fill(node, data, 10, LARGE);
    return () -> {
      List<Connection> unread =
          Stream.generate(() -> api.connectWithSmallWindow(endpoint)).limit(4).toList();
      for (int i = 0; i < listsEach; i++) {
        for (Connection connection : unread) {
          var unused = connection.listWithoutReading(data);
        }
      }
      PressureMain.sleepUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(5));
      unread.forEach(Connection::close);
    };
  }

  private Runnable largeTransactions(int count) {
    Bulk.fill(node, data, KEYS_PER_LARGE_WRITE, SMALL);
    List<Put> put = List.of(new Put(data.key(0), Bulk.value(SMALL), Connection.NO_LEASE));
    return () -> Bulk.send(count, count, i -> node.transact(put, List.of(data)));
  }

  /** Half of the groups of keys go with their lease, the others by a range delete. */
  private Runnable largeDeletes(int groups) {
    IntFunction<KeyRange> group = i -> KeyRange.prefix(data.key(i) + "/");
    return () -> {
      List<Long> leases = Bulk.grant(node, groups, Duration.ofMinutes(1));
      for (int i = 0; i < groups; i++) {
        List<Long> ofKeys = Collections.nCopies(KEYS_PER_LARGE_WRITE, leases.get(i));
        Bulk.fill(node, group.apply(i), ofKeys, SMALL);
      }
      Bulk.send(
          groups,
          groups,
          i -> i % 2 == 0 ? node.revoke(leases.get(i)) : node.delete(group.apply(i)));
    };
  }

  private Runnable puts(int connectionCount, int count, int valueBytes) {
    List<Connection> writers = Stream.generate(this::connect).limit(connectionCount).toList();
    ByteString value = Bulk.value(valueBytes);
    return () ->
        Bulk.send(count, count, i -> writers.get(i % connectionCount).put(data.key(i), value));
  }
}
