package raftkv.node.values;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import raftkv.node.snapshots.LogPages;
import raftkv.node.turn.DeadlineQueue;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.PeerMessage;
import raftkv.ports.StateMachine;
import raftkv.ports.StoredValue;
import raftkv.ports.Transport;
import raftkv.raft.Bytes;
import raftkv.raft.LogReader;
import raftkv.raft.NodeId;
import raftkv.values.ValueHandle;
import raftkv.values.ValueVersion;

/**
 * Gets intact copies of one batch of values at a time: from the cache, or else from one peer after
 * another. Only bytes that match the entry's hash are accepted. Owned by the loop.
 *
 * <p>Peers that are ahead may have dropped a value that apply waits for. If it is newer than their
 * checkpoints, their logs still have the entry that wrote it.
 */
final class ValueFetcher {
  private static final long TIMEOUT_NANOS = 1_000_000_000L;

  /** Extends the timeout enough for a link of 2 Mbit/s. */
  private static final long NANOS_PER_BYTE = 4_000;

  private record Fetch(
      List<StoredValue> batch,
      Map<ValueHandle, byte[]> found,
      Queue<NodeId> untried,
      Consumer<Map<ValueHandle, byte[]>> done) {}

  /** A value to look for in the log of a peer. */
  private record LogLookup(NodeId peer, StoredValue value) {}

  private record InFlight(
      Fetch fetch, NodeId peer, List<StoredValue> wanted, DeadlineQueue.Deadline timeout) {}

  private final NodeContext context;
  private final Transport transport;
  private final StateMachine machine;
  private final ValueWorker worker;
  private final ApplyLoader loader;
  private final Map<Long, InFlight> inFlight = new TreeMap<>();

  /** Peers that have timed out. They are skipped, so that each costs one timeout per pass. */
  private final Set<NodeId> silent = new TreeSet<>();

  private long lastId;

  ValueFetcher(NodeContext context, NodePorts ports, ValueWorker worker, ApplyLoader loader) {
    this.context = context;
    this.transport = ports.transport();
    this.machine = ports.machine();
    this.worker = worker;
    this.loader = loader;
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
      Bytes bytes = value.handle().cached();
      cached.add(bytes == null ? Bytes.EMPTY : bytes);
    }
    Fetch fetch = new Fetch(batch, new LinkedHashMap<>(), peers, done);
    verify(fetch, batch, cached, () -> askNextPeer(fetch));
  }

  private void askNextPeer(Fetch fetch) {
    List<StoredValue> wanted =
        fetch.batch.stream().filter(value -> !fetch.found.containsKey(value.handle())).toList();
    NodeId peer = fetch.untried.poll();
    if (wanted.isEmpty() || peer == null) {
      askNextLog(fetch, logLookups(wanted));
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
      verify(request.fetch, request.wanted, response.values(), () -> askNextPeer(request.fetch));
    }
  }

  private Iterator<LogLookup> logLookups(List<StoredValue> wanted) {
    Set<ValueHandle> blocking = loader.unreadable();
    return wanted.stream()
        .filter(value -> blocking.contains(value.handle()))
        .flatMap(value -> context.peers().stream().map(peer -> new LogLookup(peer, value)))
        .toList()
        .iterator();
  }

  private void askNextLog(Fetch fetch, Iterator<LogLookup> lookups) {
    // The blocked entry is committed, so a log that contains it has the same entries before it.
    long blocked = machine.appliedIndex() + 1;
    LogReader log = LogReader.of(context.raft);
    while (lookups.hasNext() && context.state.awaitsValues() && blocked > log.base().index()) {
      LogLookup next = lookups.next();
      long revision = next.value.version().revision();
      if (revision < blocked
          && !silent.contains(next.peer)
          && !fetch.found.containsKey(next.value.handle())) {
        transport.fetchLog(
            next.peer,
            new LogQuestion(log.span(blocked, blocked).first(), revision),
            worker.inTurn(page -> onPage(fetch, next, page, () -> askNextLog(fetch, lookups))));
        return;
      }
    }
    fetch.done.accept(fetch.found);
  }

  private void onPage(Fetch fetch, LogLookup lookup, LogPage page, Runnable then) {
    ValueVersion version = lookup.value.version();
    List<Bytes> copies = new ArrayList<>();
    if (page instanceof LogPage.Entries some) {
      some.entries().stream()
          .filter(entry -> entry.index() == version.revision())
          .forEach(entry -> copies.addAll(machine.valuesWritten(entry, version.key())));
    } else if (page instanceof LogPage.Unanswered && !page.equals(LogPages.UNREADABLE)) {
      silent.add(lookup.peer);
    }
    verify(fetch, Collections.nCopies(copies.size(), lookup.value), copies, then);
  }

  private void verify(Fetch fetch, List<StoredValue> wanted, List<Bytes> copies, Runnable then) {
    worker.run(
        () -> intact(wanted, copies),
        intact -> {
          fetch.found.putAll(intact);
          then.run();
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
