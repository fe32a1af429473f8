package raftkv.api;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.identity.ClientConnection.Tally;
import raftkv.ports.EventLoop;

/**
 * The recent renewals and refusals of each client, and who has last renewed each lease. They
 * outlive connections. The tables cover the current period and the previous one, and a period ends
 * after a day, or when it has used its half of the memory. Owned by the loop.
 */
public final class RecentClients {
  static final long PERIOD_NANOS = 86_400_000_000_000L;

  /** The heap of a client's entry without its texts, and of a lease's. */
  private static final int CLIENT_BYTES = 320;

  private static final int LEASE_BYTES = 96;

  record Entry(ClientName name, Tally tally) {}

  record Renewal(ClientName name, int port, long nanos) {}

  private static final class Period {
    final Map<ClientName, Entry> clients = new HashMap<>();
    final Map<Long, Renewal> leases = new HashMap<>();
    final long startNanos;
    long bytes;

    Period(long startNanos) {
      this.startNanos = startNanos;
    }
  }

  private final EventLoop loop;
  private final long maxBytes;
  private Period previous;
  private Period current;

  public RecentClients(EventLoop loop, long maxBytes) {
    this.loop = loop;
    this.maxBytes = maxBytes;
    this.previous = new Period(loop.nowNanos());
    this.current = new Period(previous.startNanos);
  }

  /** Records that the caller has renewed a lease, at the time of its last request. */
  public void renewed(GuardedCall<?, ?> call, long lease) {
    call.seen().tally.renewals++;
    renewed(call.name(), call.client().port(), lease, call.seen().lastRequestNanos);
  }

  void renewed(ClientName client, int port, long lease, long now) {
    Entry entry = entryOf(client, now);
    entry.tally.renewals++;
    if (current.leases.put(lease, new Renewal(entry.name, port, now)) == null) {
      current.bytes += LEASE_BYTES;
    }
  }

  void refused(ClientName client, String reason) {
    long now = loop.nowNanos();
    entryOf(client, now).tally.countRefusal(reason, now);
  }

  private Entry entryOf(ClientName name, long now) {
    rotateIfDue(now);
    Entry entry = current.clients.get(name);
    if (entry == null) {
      entry = new Entry(name, new Tally());
      current.clients.put(name, entry);
      current.bytes += CLIENT_BYTES + 2L * name.user().length() + name.agent().length();
    }
    return entry;
  }

  private void rotateIfDue(long now) {
    if (current.bytes >= maxBytes / 2 || now - current.startNanos >= PERIOD_NANOS) {
      previous = current;
      current = new Period(now);
    }
  }

  /** A client may have two entries, of which the older comes first. */
  List<Entry> entries() {
    rotateIfDue(loop.nowNanos());
    return Stream.concat(previous.clients.values().stream(), current.clients.values().stream())
        .toList();
  }

  @Nullable Renewal lastRenewal(long lease) {
    return current.leases.getOrDefault(lease, previous.leases.get(lease));
  }

  /** How far back the tables reach. */
  long windowNanos() {
    return loop.nowNanos() - previous.startNanos;
  }

  public long heapBytes() {
    return previous.bytes + current.bytes;
  }
}
