package raftkv.api;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import raftkv.identity.ClientConnection;
import raftkv.identity.ClientConnection.Tally;
import raftkv.ports.ConnectionLimit;
import raftkv.ports.EventLoop;
import raftkv.proto.kv.v1.ClientRow;
import raftkv.proto.kv.v1.ClientsResponse;
import raftkv.proto.kv.v1.WatchedKeys;
import raftkv.service.watch.ClientWatch;
import raftkv.service.watch.ClientWatch.State;
import raftkv.state.model.KeyRange;

/**
 * Answers one question about this node's clients. Requests keep no index for it: it scans the open
 * streams and connections, in slices, between which the loop serves requests. Owned by the loop.
 */
public final class ClientSurvey {
  private static final int MAX_ROWS = 1_000;
  private static final int MAX_KEY_BYTES = 128;
  private static final int KEYS_PER_ROW = 3;
  private static final int BYTES_PER_ITEM = 32;

  /** The streams, watches or rows per slice: a millisecond or two, before Java compiles this. */
  private static final int SLICE = 128;

  private static final Comparator<ClientRow.Builder> SMALLEST_FIRST =
      Comparator.comparingInt(ClientRow.Builder::getWatches)
          .thenComparingLong(ClientRow.Builder::getRefusals)
          .thenComparingInt(ClientRow.Builder::getConnections);

  private static final List<String> STATES = List.of("current", "behind", "stalled");

  /** What a survey scans. */
  public record Sources(
      EventLoop loop, ConnectionLimit connections, List<OpenStreams> ports, RecentClients recent) {}

  private record RowKey(ClientName name, int port) {}

  private record Covering(GuardedCall<?, ?> call, KeyRange range, State state) {
    ClientRow.Builder row(boolean isNodeCurrent) {
      State shown = state == State.CURRENT && !isNodeCurrent ? State.BEHIND : state;
      return ClientSurvey.row(call.name(), call.client().port())
          .addKeys(keys(range))
          .setState(shown.name().toLowerCase(Locale.ROOT));
    }
  }

  private final Sources sources;
  private final Map<RowKey, ClientRow.Builder> rows = new HashMap<>();
  private PriorityQueue<ClientRow.Builder> kept = new PriorityQueue<>(SMALLEST_FIRST);
  private long omitted;

  public ClientSurvey(Sources sources) {
    this.sources = sources;
  }

  /** Lists the clients, or their connections. */
  public void clients(boolean byConnection, Consumer<ClientsResponse.Builder> done) {
    sum(byConnection, all -> scan(all, this::offer, () -> respond(done)));
  }

  /** Lists the watches that cover a key. None is current unless this node is. */
  public void watching(byte[] key, boolean isNodeCurrent, Consumer<ClientsResponse.Builder> done) {
    kept = new PriorityQueue<>(Comparator.comparingInt(row -> STATES.indexOf(row.getState())));
    List<Covering> found = new ArrayList<>();
    Runnable list = () -> scan(found, each -> offer(each.row(isNodeCurrent)), () -> respond(done));
    scan(streams(), call -> findWatches(call, key, found), list);
  }

  /** Names the client that has last renewed a lease, if it is known. */
  public void lastRenewal(long lease, Consumer<ClientsResponse.Builder> done) {
    RecentClients.Renewal last = sources.recent.lastRenewal(lease);
    if (last != null) {
      kept.add(row(last.name(), last.port()).setAgeNanos(ageOf(last.nanos())));
    }
    respond(done);
  }

  /** Sums all rows, unsorted. Streams come first, since they name the users of connections. */
  void sum(boolean byConnection, Consumer<Collection<ClientRow.Builder>> done) {
    List<RecentClients.Entry> recent = byConnection ? List.of() : sources.recent.entries();
    List<ClientConnection> open = sources.connections.listClients();
    Runnable last = () -> done.accept(rows.values());
    Runnable third = () -> scan(recent, entry -> add(entry.tally(), rowOf(entry.name(), 0)), last);
    Runnable second = () -> scan(open, each -> add(each, byConnection), third);
    scan(streams(), call -> add(call, byConnection), second);
  }

  private List<GuardedCall<?, ?>> streams() {
    return sources.ports.stream().flatMap(OpenStreams::calls).toList();
  }

  /** Visits the items of a collection that does not change. The visitor returns its work. */
  private <T> void scan(Collection<T> items, ToIntFunction<T> visitor, Runnable then) {
    scan(items.iterator(), visitor, then);
  }

  private <T> void scan(Iterator<T> items, ToIntFunction<T> visitor, Runnable then) {
    for (int work = 0; work < SLICE && items.hasNext(); ) {
      work += visitor.applyAsInt(items.next());
    }
    sources.loop.schedule(items.hasNext() ? () -> scan(items, visitor, then) : then, 0);
  }

  private int add(GuardedCall<?, ?> call, boolean byConnection) {
    ClientRow.Builder row = rowOf(call.name(), byConnection ? call.client().port() : 0);
    row.setStreams(row.getStreams() + 1)
        .setWatches(row.getWatches() + call.watches().size())
        .setLockWaits(row.getLockWaits() + (call.isLockWait() ? 1 : 0));
    call.watches().stream()
        .limit(row.getKeysCount() < KEYS_PER_ROW ? KEYS_PER_ROW : 0)
        .map(watch -> keys(watch.range()))
        .filter(keys -> row.getKeysCount() < KEYS_PER_ROW && !row.getKeysList().contains(keys))
        .forEach(row::addKeys);
    return 1;
  }

  private int add(ClientConnection seen, boolean byConnection) {
    ClientName name = new ClientName(seen.user, seen.client.host(), seen.agent);
    ClientRow.Builder row = rowOf(name, byConnection ? seen.client.port() : 0);
    row.setConnections(row.getConnections() + 1);
    if (byConnection) {
      row.setAgeNanos(ageOf(seen.openedNanos)).setIdleNanos(ageOf(seen.lastRequestNanos));
      add(seen.tally, row);
    }
    return 1;
  }

  private int add(Tally tally, ClientRow.Builder row) {
    row.setRenewals(row.getRenewals() + tally.renewals);
    if (tally.refusals > 0) {
      row.setRefusals(row.getRefusals() + tally.refusals)
          .setLastRefusal(tally.lastRefusal)
          .setLastRefusalAgeNanos(ageOf(tally.lastRefusalNanos));
    }
    return 1;
  }

  private static int findWatches(GuardedCall<?, ?> call, byte[] key, List<Covering> found) {
    for (ClientWatch watch : call.watches()) {
      if (watch.range().contains(key)) {
        found.add(new Covering(call, watch.range(), watch.state()));
      }
    }
    return 1 + call.watches().size();
  }

  private int offer(ClientRow.Builder row) {
    kept.add(row);
    if (kept.size() > MAX_ROWS) {
      kept.remove();
      omitted++;
    }
    return 1;
  }

  private ClientRow.Builder rowOf(ClientName name, int port) {
    return rows.computeIfAbsent(new RowKey(name, port), _ -> row(name, port));
  }

  private static ClientRow.Builder row(ClientName name, int port) {
    return ClientRow.newBuilder()
        .setUser(name.user())
        .setHost(name.host())
        .setAgent(name.agent())
        .setPort(port);
  }

  private static WatchedKeys keys(KeyRange range) {
    String kind = range.isOneKey() ? "key" : range.isPrefix() ? "prefix" : "range";
    byte[] end = range.end();
    byte[] to = end != null && kind.equals("range") ? end : new byte[0];
    return WatchedKeys.newBuilder()
        .setKind(kind)
        .setFrom(ByteString.copyFrom(range.from(), 0, Math.min(range.from().length, MAX_KEY_BYTES)))
        .setTo(ByteString.copyFrom(to, 0, Math.min(to.length, MAX_KEY_BYTES)))
        .setCut(Math.max(range.from().length, to.length) > MAX_KEY_BYTES)
        .build();
  }

  private long ageOf(long nanos) {
    return sources.loop.nowNanos() - nanos;
  }

  private void respond(Consumer<ClientsResponse.Builder> done) {
    Deque<ClientRow> sorted = new ArrayDeque<>();
    ClientsResponse.Builder response =
        ClientsResponse.newBuilder()
            .setOmittedRows(omitted)
            .setWindowNanos(sources.recent.windowNanos());
    ToIntFunction<ClientRow.Builder> build =
        row -> {
          sorted.addFirst(row.build());
          // The message keeps its size, so the last task need not compute it.
          return 1 + sorted.getFirst().getSerializedSize() / BYTES_PER_ITEM;
        };
    scan(
        Stream.generate(kept::remove).limit(kept.size()).iterator(),
        build,
        () -> done.accept(response.addAllRows(sorted)));
  }
}
