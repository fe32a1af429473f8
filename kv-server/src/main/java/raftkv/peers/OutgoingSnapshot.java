package raftkv.peers;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.ports.EventLoop;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.Transport.Delivery;
import raftkv.proto.raft.v1.InstallSnapshotRequest;
import raftkv.proto.raft.v1.InstallSnapshotResponse;
import raftkv.proto.raft.v1.SnapshotOutcome;
import raftkv.proto.raft.v1.SnapshotPiece;
import raftkv.raft.Bytes;

/**
 * Sends one snapshot to a peer. It reads a few pieces ahead, and sends no faster than the limit
 * allows, so that heartbeats and writes get their share of network, disk and processor. Owned by
 * the loop.
 *
 * <pre>
 *   OFFERED --accepted--> pieces, paced --all sent--> half-closed --outcome--> over
 *      +------- declined, silent, unreadable, link broken ---------------------> over, not delivered
 * </pre>
 */
final class OutgoingSnapshot {
  private static final Logger LOG = LogManager.getLogger(OutgoingSnapshot.class);
  private static final long SECOND = 1_000_000_000L;

  /** Time lost to reads and late timers is made up for, up to this much. */
  private static final long BURST_NANOS = 10_000_000L;

  /** The slowest rate at which a receiver is expected to verify and load a complete snapshot. */
  private static final long INSTALL_BYTES_PER_SECOND = 16 << 20;

  /**
   * Each trip between loop and worker takes milliseconds on a busy node, so it moves several
   * pieces.
   */
  static final int PIECES_PER_READ = 4;

  private final SnapshotCodec.Route route;
  private final SnapshotFile file;
  private final SnapshotSource source;
  private final EventLoop loop;
  private final PeerSettings.Limits limits;
  private final Consumer<Delivery> done;

  private final Queue<Bytes> unsent = new ArrayDeque<>();
  private long readOffset;
  private long offset;
  private long nextPieceNanos;
  private boolean accepted;
  private boolean reading;
  private boolean wholeSent;
  private boolean over;
  private @Nullable ManagedChannel channel;
  private @Nullable ClientCall<InstallSnapshotRequest, InstallSnapshotResponse> call;
  private EventLoop.@Nullable Timer patience;
  private EventLoop.@Nullable Timer pace;

  OutgoingSnapshot(
      SnapshotCodec.Route route,
      SnapshotFile file,
      SnapshotSource source,
      EventLoop loop,
      PeerSettings.Limits limits,
      Consumer<Delivery> done) {
    this.route = route;
    this.file = file;
    this.source = source;
    this.loop = loop;
    this.limits = limits;
    this.done = done;
  }

  void start(ManagedChannel own) {
    channel = own;
    ClientCall<InstallSnapshotRequest, InstallSnapshotResponse> opened =
        own.newCall(PeerMethods.INSTALL_SNAPSHOT, CallOptions.DEFAULT);
    call = opened;
    opened.start(new Listener(), new Metadata());
    opened.request(3);
    opened.sendMessage(
        InstallSnapshotRequest.newBuilder().setOffer(SnapshotCodec.write(route, file)).build());
    await();
  }

  /** Ends the sending; later calls change nothing. */
  void end(Delivery delivery, String how) {
    if (over) {
      return;
    }
    over = true;
    cancel(patience);
    cancel(pace);
    ClientCall<InstallSnapshotRequest, InstallSnapshotResponse> opened = call;
    if (opened != null) {
      opened.cancel(how, null);
    }
    ManagedChannel own = channel;
    if (own != null) {
      own.shutdownNow();
    }
    LOG.debug("snapshot {} to node {}: {}", file.meta().lastIncluded(), route.receiver(), how);
    done.accept(delivery);
  }

  private void onFrame(InstallSnapshotResponse frame) {
    switch (frame.getFrameCase()) {
      case ACCEPTED -> {
        accepted = true;
        nextPieceNanos = loop.nowNanos();
        await();
        advance();
      }
      case OUTCOME -> {
        SnapshotOutcome outcome = frame.getOutcome();
        long missingBytes = Math.max(0, outcome.getMissingBytes());
        end(new Delivery(outcome.getDelivered(), missingBytes), "answered " + outcome);
      }
      case FRAME_NOT_SET -> {
        // A newer peer may send frames that this version can ignore.
      }
    }
  }

  private void advance() {
    ClientCall<InstallSnapshotRequest, InstallSnapshotResponse> opened = call;
    if (!accepted || over || wholeSent || opened == null) {
      return;
    }
    if (opened.isReady()) {
      sendDue(opened);
    }
    if (offset == file.sizeBytes()) {
      wholeSent = true;
      await();
      opened.halfClose();
    } else if (!reading && readOffset < file.sizeBytes() && unsent.size() <= PIECES_PER_READ) {
      reading = true;
      source.read(
          readOffset,
          PIECES_PER_READ * limits.snapshotPieceBytes(),
          bytes -> loop.execute(() -> onRead(bytes)));
    }
  }

  private void onRead(@Nullable Bytes bytes) {
    reading = false;
    if (bytes == null) {
      end(Delivery.FAILED, "the file is damaged or cannot be read");
    } else if (bytes.length() == 0) {
      end(Delivery.FAILED, "the file ends at " + readOffset);
    } else {
      readOffset += bytes.length();
      for (int at = 0; at < bytes.length(); at += limits.snapshotPieceBytes()) {
        unsent.add(
            Bytes.wrap(
                bytes.array(),
                bytes.offset() + at,
                Math.min(limits.snapshotPieceBytes(), bytes.length() - at)));
      }
      advance();
    }
  }

  /** Sends the pieces that the rate limit allows. */
  private void sendDue(ClientCall<InstallSnapshotRequest, InstallSnapshotResponse> opened) {
    while (!unsent.isEmpty()) {
      long early = nextPieceNanos - loop.nowNanos();
      if (early > 0) {
        cancel(pace);
        pace = loop.schedule(this::advance, early);
        return;
      }
      Bytes piece = unsent.remove();
      await();
      opened.sendMessage(
          InstallSnapshotRequest.newBuilder()
              .setPiece(
                  SnapshotPiece.newBuilder().setOffset(offset).setContent(WireBytes.wrap(piece)))
              .build());
      offset += piece.length();
      nextPieceNanos =
          Math.max(loop.nowNanos() - BURST_NANOS, nextPieceNanos)
              + piece.length() * SECOND / limits.snapshotBytesPerSecond();
    }
  }

  /** Restarts the timer that stops the transfer when it makes no progress. */
  private void await() {
    cancel(patience);
    long installNanos = wholeSent ? file.sizeBytes() / INSTALL_BYTES_PER_SECOND * SECOND : 0;
    patience =
        loop.schedule(
            () -> end(Delivery.FAILED, "no progress"),
            limits.snapshotPatienceNanos() + installNanos);
  }

  private static void cancel(EventLoop.@Nullable Timer timer) {
    if (timer != null) {
      timer.cancel();
    }
  }

  /** Receives the call's events. */
  private final class Listener extends ClientCall.Listener<InstallSnapshotResponse> {
    @Override
    public void onReady() {
      loop.execute(OutgoingSnapshot.this::advance);
    }

    @Override
    public void onMessage(InstallSnapshotResponse frame) {
      loop.execute(() -> {
        if (!over) {
          onFrame(frame);
        }
      });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      loop.execute(() -> end(Delivery.FAILED, LinkFailure.words(status)));
    }
  }
}
