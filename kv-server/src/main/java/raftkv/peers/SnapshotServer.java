package raftkv.peers;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Transport;
import raftkv.proto.raft.v1.InstallSnapshotRequest;
import raftkv.proto.raft.v1.InstallSnapshotResponse;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/** Receives snapshots from peers. */
final class SnapshotServer {
  private final PeerSettings settings;
  private final InboundLinks links;

  SnapshotServer(PeerSettings settings, InboundLinks links) {
    this.settings = settings;
    this.links = links;
  }

  /** Handles a new stream; calls {@code whenMembers} if the peer is a member of this cluster. */
  StreamObserver<InstallSnapshotRequest> open(
      StreamObserver<InstallSnapshotResponse> responses, Runnable whenMembers) {
    ServerCallStreamObserver<InstallSnapshotResponse> stream =
        (ServerCallStreamObserver<InstallSnapshotResponse>) responses;
    // Each piece is requested when the one before is written, which limits the memory.
    stream.disableAutoRequest();
    IncomingSnapshot incoming = new IncomingSnapshot(this, stream, whenMembers);
    stream.setOnCancelHandler(incoming::gone);
    stream.request(1);
    return incoming;
  }

  Transport.@Nullable Receiver receiver() {
    return links.receiver();
  }

  int maxPieceBytes() {
    return settings.limits().snapshotPieceBytes();
  }

  void warn(NodeId sender, String sentence) {
    links.warn("refused a snapshot from node " + sender, sentence);
  }

  /** Why an offer is refused, or null. */
  @Nullable String refusal(SnapshotCodec.Route route, ClusterId clusterId) {
    return links.callRefusal(route.sender(), route.receiver().value(), clusterId);
  }
}
