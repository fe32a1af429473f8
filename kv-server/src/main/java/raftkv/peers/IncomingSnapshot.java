package raftkv.peers;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
import raftkv.ports.SnapshotAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSink;
import raftkv.ports.Transport;
import raftkv.proto.raft.v1.InstallSnapshotRequest;
import raftkv.proto.raft.v1.InstallSnapshotResponse;
import raftkv.proto.raft.v1.SnapshotAccepted;
import raftkv.proto.raft.v1.SnapshotOutcome;
import raftkv.proto.raft.v1.SnapshotPiece;

/**
 * Receives one snapshot from a peer. Frames arrive on the loop; the node answers on any thread.
 * What both use is guarded by this.
 */
final class IncomingSnapshot implements StreamObserver<InstallSnapshotRequest> {
  private final SnapshotServer server;
  private final ServerCallStreamObserver<InstallSnapshotResponse> responses;
  private final Runnable whenMembers;

  /** Only used on the loop. */
  private @Nullable SnapshotFile file;

  private long offset;

  /** Guarded by this: takes the pieces, from the acceptance to the last piece. */
  private @Nullable SnapshotSink sink;

  private boolean over;

  IncomingSnapshot(
      SnapshotServer server,
      ServerCallStreamObserver<InstallSnapshotResponse> responses,
      Runnable whenMembers) {
    this.server = server;
    this.responses = responses;
    this.whenMembers = whenMembers;
  }

  @Override
  public void onNext(InstallSnapshotRequest frame) {
    if (isOver()) {
      return;
    }
    try {
      SnapshotFile offered = file;
      if (offered == null) {
        onOffer(frame);
      } else {
        onPiece(frame, offered);
      }
    } catch (BadPeerMessage bad) {
      fail(Status.INVALID_ARGUMENT, String.valueOf(bad.getMessage()));
    }
  }

  private void onOffer(InstallSnapshotRequest frame) {
    BadPeerMessage.unless(frame.hasOffer(), "the first message is not an offer");
    SnapshotCodec.Route route = SnapshotCodec.route(frame.getOffer());
    SnapshotFile offered = SnapshotCodec.file(frame.getOffer());
    String refusal = server.refusal(route, offered.meta().membership().clusterId());
    Transport.Receiver receiver = server.receiver();
    if (refusal != null) {
      server.warn(route.sender(), refusal);
      fail(Status.FAILED_PRECONDITION, refusal);
    } else if (receiver == null) {
      fail(Status.UNAVAILABLE, "starting or stopping");
    } else {
      file = offered;
      whenMembers.run();
      receiver.snapshotOffered(route.sender(), route.term(), offered, this::onAnswer);
    }
  }

  /** Handles the node's answer to the offer. Called on any thread. */
  private void onAnswer(SnapshotAnswer answer) {
    if (answer instanceof SnapshotAnswer.Take take) {
      accept(take.sink());
    } else if (answer instanceof SnapshotAnswer.Declined declined) {
      finish(
          SnapshotOutcome.newBuilder()
              .setDetail(declined.why())
              .setMissingBytes(declined.missingBytes()));
    } else {
      finish(true, "the snapshot is already here");
    }
  }

  private void accept(SnapshotSink taken) {
    synchronized (this) {
      if (!over) {
        sink = taken;
        responses.onNext(
            InstallSnapshotResponse.newBuilder()
                .setAccepted(SnapshotAccepted.getDefaultInstance())
                .build());
        responses.request(2 * OutgoingSnapshot.PIECES_PER_READ);
        return;
      }
    }
    taken.abandon();
  }

  private void onPiece(InstallSnapshotRequest frame, SnapshotFile offered) {
    BadPeerMessage.unless(frame.hasPiece(), "the message is not a piece");
    SnapshotPiece piece = frame.getPiece();
    int size = piece.getContent().size();
    SnapshotSink target = sink();
    BadPeerMessage.unless(target != null, "a piece before the offer was accepted");
    BadPeerMessage.unless(piece.getOffset() == offset, "pieces are not contiguous");
    BadPeerMessage.unless(
        size > 0 && size <= server.maxPieceBytes(), "the size of a piece is out of range");
    BadPeerMessage.unless(
        offset + size <= offered.sizeBytes(), "more bytes arrived than were offered");
    offset += size;
    if (target != null) {
      target.take(WireBytes.unwrap(piece.getContent()), () -> responses.request(1));
    }
  }

  /** The peer has sent all pieces. */
  @Override
  public void onCompleted() {
    SnapshotFile offered = file;
    SnapshotSink target = takeSink();
    if (target == null || offered == null) {
      finish(false, "nothing was sent");
    } else if (offset < offered.sizeBytes()) {
      target.abandon();
      finish(false, "it ends at " + offset);
    } else {
      target.finish(delivered -> finish(delivered, delivered ? "" : "it was refused"));
    }
  }

  @Override
  public void onError(Throwable broken) {
    gone();
  }

  /** The connection is lost, or the peer has cancelled the call. */
  void gone() {
    synchronized (this) {
      over = true;
    }
    abandon();
  }

  private void fail(Status status, String sentence) {
    synchronized (this) {
      if (!over) {
        over = true;
        responses.onError(status.withDescription(sentence).asRuntimeException());
      }
    }
    abandon();
  }

  private void finish(boolean delivered, String detail) {
    finish(SnapshotOutcome.newBuilder().setDelivered(delivered).setDetail(detail));
  }

  private synchronized void finish(SnapshotOutcome.Builder outcome) {
    if (!over) {
      over = true;
      responses.onNext(InstallSnapshotResponse.newBuilder().setOutcome(outcome).build());
      responses.onCompleted();
    }
  }

  private void abandon() {
    SnapshotSink target = takeSink();
    if (target != null) {
      target.abandon();
    }
  }

  private synchronized boolean isOver() {
    return over;
  }

  private synchronized @Nullable SnapshotSink sink() {
    return sink;
  }

  private synchronized @Nullable SnapshotSink takeSink() {
    SnapshotSink taken = sink;
    sink = null;
    return taken;
  }
}
