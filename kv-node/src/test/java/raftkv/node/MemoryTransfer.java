package raftkv.node;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.SnapshotAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSink;
import raftkv.ports.SnapshotSource;
import raftkv.ports.Transport;
import raftkv.ports.Transport.Delivery;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;

/** The transfer of a snapshot over the {@link MemoryNetwork}. It ends when a piece is lost. */
final class MemoryTransfer {
  record Route(NodeId from, NodeId to, long term) {}

  private final VirtualTime time;
  private final MemoryNetwork network;
  private final Route route;
  private final SnapshotSource source;
  private final Consumer<Delivery> done;
  private @Nullable SnapshotSink sink;
  private long offset;
  private boolean over;

  MemoryTransfer(
      VirtualTime time,
      MemoryNetwork network,
      Route route,
      SnapshotSource source,
      Consumer<Delivery> done) {
    this.time = time;
    this.network = network;
    this.route = route;
    this.source = source;
    this.done = done;
  }

  void offer(SnapshotFile file, Transport.Receiver receiver) {
    if (!network.losesOffers) {
      travel(() -> receiver.snapshotOffered(route.from(), route.term(), file, this::onAnswer));
    }
  }

  /** Ends the transfer, if it has not ended yet. */
  void end(boolean delivered) {
    end(new Delivery(delivered, 0));
  }

  private void end(Delivery delivery) {
    if (over) {
      return;
    }
    over = true;
    SnapshotSink taken = sink;
    if (taken != null && !delivery.delivered() && network.tellsReceivers) {
      time.after(network.latencyNanos, taken::abandon);
    }
    done.accept(delivery);
  }

  private void onAnswer(SnapshotAnswer answer) {
    if (answer instanceof SnapshotAnswer.Take take) {
      sink = take.sink();
      travel(() -> send(take.sink()));
    } else if (answer instanceof SnapshotAnswer.Declined declined) {
      travel(() -> end(new Delivery(false, declined.missingBytes())));
    } else {
      travel(() -> end(true));
    }
  }

  private void send(SnapshotSink to) {
    source.read(
        offset,
        network.pieceBytes,
        piece -> {
          if (piece == null) {
            end(false);
          } else if (piece.length() == 0) {
            travel(() -> to.finish(delivered -> travel(() -> settle(delivered))));
          } else {
            offset += piece.length();
            network.snapshotBytes += piece.length();
            Bytes copy = Bytes.wrap(piece.toByteArray());
            travel(() -> to.take(copy, () -> travel(() -> send(to))));
          }
        });
  }

  private void settle(boolean delivered) {
    sink = null;
    end(delivered);
  }

  private void travel(Runnable arrival) {
    time.after(
        network.latencyNanos,
        () -> {
          if (over || route.from().equals(network.stalled)) {
            return;
          }
          if (network.passes(route.from(), route.to())) {
            arrival.run();
          } else {
            end(false);
          }
        });
  }
}
