package raftkv.node.values;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import raftkv.ports.PeerMessage;
import raftkv.ports.Transport;
import raftkv.ports.ValueIndex;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.values.ValueHandle;
import raftkv.values.ValueUnavailable;
import raftkv.values.ValueVersion;

/**
 * Sends values to peers that repair theirs. It needs neither a leader nor progress of apply, and
 * even a fenced replica responds, because the requester verifies what it gets. Owned by the loop.
 */
final class ValueServer {
  private final Transport transport;
  private final ValueWorker worker;

  /** Each peer has one request in progress. Others are dropped, and repeated by their sender. */
  private final Set<NodeId> serving = new TreeSet<>();

  ValueServer(Transport transport, ValueWorker worker) {
    this.transport = transport;
    this.worker = worker;
  }

  void onRequest(NodeId peer, PeerMessage.ValueRequest request) {
    if (worker.hasIndex() && serving.add(peer)) {
      worker.withIndex(
          index -> read(index, request.versions()),
          values -> {
            serving.remove(peer);
            transport.send(peer, new PeerMessage.ValueResponse(request.id(), values));
          });
    }
  }

  private static List<Bytes> read(ValueIndex index, List<ValueVersion> versions) {
    Map<ValueVersion, ValueHandle> found = index.find(versions);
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
      return Bytes.wrap(handle.bytes());
    } catch (ValueUnavailable unreadable) {
      return Bytes.EMPTY;
    }
  }
}
