package raftkv.node.values;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import raftkv.node.turn.DeadlineQueue;
import raftkv.node.turn.NodeContext;
import raftkv.ports.PeerMessage;
import raftkv.ports.StoredValue;
import raftkv.ports.Transport;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.values.ValueHandle;

/**
 * Gets intact copies of one batch of values at a time: from the cache, or else from one peer after
 * another. Only bytes that match the entry's hash are accepted. Owned by the loop.
 */
final class ValueFetcher {
  private static final long TIMEOUT_NANOS = 500_000_000L;

  /** Extends the timeout enough for a link of 2 Mbit/s. */
  private static final long NANOS_PER_BYTE = 4_000;

  private record Fetch(
      List<StoredValue> batch,
      Map<ValueHandle, byte[]> found,
      Queue<NodeId> untried,
      Consumer<Map<ValueHandle, byte[]>> done) {}

  private record InFlight(
      Fetch fetch, NodeId peer, List<StoredValue> wanted, DeadlineQueue.Deadline timeout) {}

  private final NodeContext context;
  private final Transport transport;
  private final ValueWorker worker;
  private final Map<Long, InFlight> inFlight = new TreeMap<>();

  /** Peers that have timed out. They are skipped, so that each costs one timeout per pass. */
  private final Set<NodeId> silent = new TreeSet<>();

  private long lastId;

  ValueFetcher(NodeContext context, Transport transport, ValueWorker worker) {
    this.context = context;
    this.transport = transport;
    this.worker = worker;
  }

  void retrySilentPeers() {
    silent.clear();
  }

  /** Calls {@code done} once, with the values that could be found. */
  void fetch(List<StoredValue> batch, Consumer<Map<ValueHandle, byte[]>> done) {
    Queue<NodeId> peers = new ArrayDeque<>(context.peers());
    peers.removeAll(silent);
    List<Bytes> cached = new ArrayList<>();
    for (StoredValue value : batch) {
      byte[] bytes = value.handle().cached();
      cached.add(bytes == null ? Bytes.EMPTY : Bytes.wrap(bytes));
    }
    verify(new Fetch(batch, new LinkedHashMap<>(), peers, done), batch, cached);
  }

  private void askNextPeer(Fetch fetch) {
    List<StoredValue> wanted =
        fetch.batch.stream().filter(value -> !fetch.found.containsKey(value.handle())).toList();
    NodeId peer = fetch.untried.poll();
    if (wanted.isEmpty() || peer == null) {
      fetch.done.accept(fetch.found);
      return;
    }
    long id = ++lastId;
    long bytes = wanted.stream().mapToLong(value -> value.handle().length()).sum();
    DeadlineQueue.Deadline timeout =
        context.deadlines.at(
            context.now() + TIMEOUT_NANOS + bytes * NANOS_PER_BYTE,
            () -> {
              inFlight.remove(id);
              silent.add(peer);
              askNextPeer(fetch);
            });
    inFlight.put(id, new InFlight(fetch, peer, wanted, timeout));
    transport.send(
        peer, new PeerMessage.ValueRequest(id, wanted.stream().map(StoredValue::version).toList()));
  }

  /** A response to an earlier process may have the same id; its values then fail verification. */
  void onResponse(NodeId peer, PeerMessage.ValueResponse response) {
    InFlight request = inFlight.get(response.id());
    if (request != null
        && request.peer.equals(peer)
        && request.wanted.size() == response.values().size()) {
      inFlight.remove(response.id());
      context.deadlines.cancel(request.timeout);
      verify(request.fetch, request.wanted, response.values());
    }
  }

  private void verify(Fetch fetch, List<StoredValue> wanted, List<Bytes> copies) {
    worker.run(
        () -> intact(wanted, copies),
        intact -> {
          fetch.found.putAll(intact);
          askNextPeer(fetch);
        });
  }

  private static Map<ValueHandle, byte[]> intact(List<StoredValue> wanted, List<Bytes> copies) {
    Map<ValueHandle, byte[]> intact = new LinkedHashMap<>();
    for (int i = 0; i < wanted.size(); i++) {
      byte[] copy = copies.get(i).toByteArray();
      if (copy.length > 0 && wanted.get(i).matches(copy)) {
        intact.put(wanted.get(i).handle(), copy);
      }
    }
    return intact;
  }
}
