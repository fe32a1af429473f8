package raftkv.node.values;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StoredValue;
import raftkv.ports.ValueIndex;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.values.ValueHandle;
import raftkv.values.ValueUnavailable;
import raftkv.values.ValueVersion;

/**
 * Sends values to peers that repair theirs. It needs neither a leader nor progress of apply, and
 * even a fenced replica responds, because the requester verifies what it gets. Owned by the loop.
 *
 * <p>A peer that lags may need a version that the state has dropped. The checkpoints are then
 * searched for it. That can take longer than the peer waits, so its next request gets the result.
 */
final class ValueServer {
  /** Longer than the pause between a peer's requests. Until then a search is not repeated. */
  private static final long KEEP_SEARCH_NANOS = 60_000_000_000L;

  private final NodeContext context;
  private final NodePorts ports;
  private final ValueWorker worker;

  /** Each peer has one request in progress. Others are dropped, and repeated by their sender. */
  private final Set<NodeId> serving = new TreeSet<>();

  /** Each peer also has at most one search in progress, and the result of one. */
  private final Set<NodeId> searching = new TreeSet<>();

  private final Map<NodeId, Search> searched = new TreeMap<>();

  private record Response(List<Bytes> values, List<ValueVersion> dropped) {}

  ValueServer(NodeContext context, NodePorts ports, ValueWorker worker) {
    this.context = context;
    this.ports = ports;
    this.worker = worker;
  }

  void onRequest(NodeId peer, PeerMessage.ValueRequest request) {
    if (worker.hasIndex() && serving.add(peer)) {
      Search earlier = searched.getOrDefault(peer, new Search(List.of()));
      worker.withIndex(
          index -> respond(index, earlier, request.versions()),
          response -> {
            serving.remove(peer);
            ports
                .transport()
                .send(peer, new PeerMessage.ValueResponse(request.id(), response.values));
            if (!response.dropped.stream().allMatch(earlier::covers) && searching.add(peer)) {
              Search search = new Search(response.dropped);
              step(peer, search, ports.snapshots().scan(search::consider));
            }
          });
    }
  }

  /** Forgets old searches, whose checkpoints may have been replaced. Called once a turn. */
  void check() {
    if (!searched.isEmpty()) {
      searched.values().removeIf(search -> context.now() >= search.keptUntilNanos);
    }
  }

  private void step(NodeId peer, Search search, SnapshotStore.Scan scan) {
    scan.next(
        worker.inTurn(hasMore -> {
          if (hasMore) {
            step(peer, search, scan);
          } else {
            searching.remove(peer);
            search.keptUntilNanos = context.now() + KEEP_SEARCH_NANOS;
            searched.put(peer, search);
          }
        }));
  }

  /** Runs on the worker. */
  private static Response respond(ValueIndex index, Search earlier, List<ValueVersion> versions) {
    Map<ValueVersion, ValueHandle> found = new LinkedHashMap<>(index.find(versions));
    List<ValueVersion> dropped = versions.stream().filter(one -> !found.containsKey(one)).toList();
    earlier.found.forEach((version, value) -> found.putIfAbsent(version, value.handle()));
    return new Response(read(found, versions), dropped);
  }

  private static List<Bytes> read(
      Map<ValueVersion, ValueHandle> found, List<ValueVersion> versions) {
    List<Bytes> values = new ArrayList<>();
    long bytes = 0;
    for (ValueVersion version : versions) {
      ValueHandle handle = found.get(version);
      boolean fits = bytes < PeerMessage.ValueRequest.BATCH_BYTES;
      Bytes value = handle != null && fits ? readOrEmpty(handle) : Bytes.EMPTY;
      values.add(value);
      bytes += value.length();
    }
    return values;
  }

  private static Bytes readOrEmpty(ValueHandle handle) {
    try {
      return handle.view();
    } catch (ValueUnavailable unreadable) {
      return Bytes.EMPTY;
    }
  }

  /** A search for the versions of one request. Filled by the snapshot worker, then only read. */
  private static final class Search {
    private final Map<Bytes, List<ValueVersion>> wantedByKey = new LinkedHashMap<>();
    private final Map<ValueVersion, StoredValue> found = new LinkedHashMap<>();
    private long keptUntilNanos;

    Search(List<ValueVersion> versions) {
      for (ValueVersion version : versions) {
        wantedByKey.computeIfAbsent(version.key(), any -> new ArrayList<>()).add(version);
      }
    }

    boolean covers(ValueVersion version) {
      return wantedByKey.getOrDefault(version.key(), List.of()).contains(version);
    }

    /** The closest earlier version will do if the wanted one was written by keeping its value. */
    void consider(StoredValue value) {
      long revision = value.version().revision();
      for (ValueVersion wanted : wantedByKey.getOrDefault(value.version().key(), List.of())) {
        StoredValue best = found.get(wanted);
        if (revision <= wanted.revision()
            && (best == null || revision > best.version().revision())) {
          found.put(wanted, value);
        }
      }
    }
  }
}
