package raftkv.simulation.net;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.SnapshotAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSink;
import raftkv.ports.SnapshotSource;
import raftkv.ports.Transport.Delivery;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;

/** Sends a snapshot to a peer, one piece at a time, on a stream of its own. */
final class SnapshotStream {
  private static final int PIECE_BYTES = 2 << 10;

  /** Over a high latency, small pieces would take too long, since each waits for the last one. */
  private static final int FAR_PIECE_BYTES = 64 << 10;

  private final SimNetwork network;
  private final SimTransport sender;
  private final NodeId to;
  private final SnapshotSource source;
  private final Consumer<Delivery> done;
  private @Nullable SimTransport receiver;
  private @Nullable SnapshotSink sink;
  private long offset;
  private boolean ended;

  SnapshotStream(
      SimNetwork network,
      SimTransport sender,
      NodeId to,
      SnapshotSource source,
      Consumer<Delivery> done) {
    this.network = network;
    this.sender = sender;
    this.to = to;
    this.source = source;
    this.done = done;
  }

  NodeId to() {
    return to;
  }

  void offer(long term, SnapshotFile file) {
    SimTransport target = network.at(to);
    if (target == null || !network.isUp(sender.self(), to)) {
      end(false);
      return;
    }
    receiver = target;
    atReceiver(() -> target.receiver().snapshotOffered(sender.self(), term, file, this::onAnswer));
  }

  /** Runs at the receiver, which has to abandon the snapshot if the stream has ended meanwhile. */
  private void onAnswer(SnapshotAnswer answer) {
    if (answer instanceof SnapshotAnswer.Take take) {
      sink = take.sink();
      if (ended) {
        network.timeline().after(0, take.sink()::abandon);
      }
    }
    atSender(() -> on(answer));
  }

  private void on(SnapshotAnswer answer) {
    if (answer instanceof SnapshotAnswer.Take) {
      sendNext();
    } else if (answer instanceof SnapshotAnswer.Declined declined) {
      end(new Delivery(false, declined.missingBytes()));
    } else {
      end(true);
    }
  }

  private void sendNext() {
    int bytes = network.faults().hasDistance() ? FAR_PIECE_BYTES : PIECE_BYTES;
    source.read(
        offset,
        bytes,
        piece -> {
          long nanos = network.faults().transmissionNanos(piece == null ? 0 : piece.length());
          network.timeline().after(nanos, () -> send(piece));
        });
  }

  private void send(@Nullable Bytes piece) {
    SnapshotSink target = sink;
    if (ended || target == null) {
      return;
    }
    if (piece == null) {
      end(false);
    } else if (piece.length() == 0) {
      atReceiver(() -> target.finish(delivered -> atSender(() -> end(delivered))));
    } else {
      offset += piece.length();
      atReceiver(() -> target.take(piece, () -> atSender(this::sendNext)));
    }
  }

  /** Runs a task at the receiver, unless the stream has ended meanwhile. */
  private void atReceiver(Runnable task) {
    SimTransport target = receiver;
    if (target != null) {
      network.stream(sender, target, () -> unlessEnded(task));
    }
  }

  /** Runs a task back at the sender, unless the stream has ended meanwhile. */
  private void atSender(Runnable task) {
    SimTransport target = receiver;
    if (target != null) {
      network.stream(sender, target, () -> unlessEnded(task));
    }
  }

  private void unlessEnded(Runnable task) {
    if (!ended) {
      task.run();
    }
  }

  /** Ends the transfer and tells both sides. */
  void end(boolean delivered) {
    end(new Delivery(delivered, 0));
  }

  private void end(Delivery delivery) {
    if (ended) {
      return;
    }
    ended = true;
    SnapshotSink target = sink;
    if (!delivery.delivered() && target != null) {
      network.timeline().after(0, target::abandon);
    }
    sender.ended(this, () -> done.accept(delivery));
  }
}
