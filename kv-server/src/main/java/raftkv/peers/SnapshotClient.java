package raftkv.peers;

import io.grpc.ManagedChannel;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.ports.EventLoop;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.Transport.Delivery;
import raftkv.raft.NodeId;

/**
 * Sends snapshots to one peer, one at a time, while there is a link to it. Each snapshot has its
 * own connection: on the link's connection, unread pieces would fill the flow-control window that
 * heartbeats need. Owned by the loop.
 */
final class SnapshotClient {
  private final NodeId self;
  private final NodeId peer;
  private final EventLoop loop;
  private final Supplier<ManagedChannel> channels;
  private final PeerLink link;
  private final PeerSettings.Limits limits;
  private @Nullable OutgoingSnapshot sending;

  SnapshotClient(
      NodeId self,
      NodeId peer,
      EventLoop loop,
      Supplier<ManagedChannel> channels,
      PeerLink link,
      PeerSettings.Limits limits) {
    this.self = self;
    this.peer = peer;
    this.loop = loop;
    this.channels = channels;
    this.link = link;
    this.limits = limits;
    link.onDrop(() -> abandon("the link broke"));
  }

  /** Sends a snapshot. Calls {@code done} once, on the loop. */
  void send(long term, SnapshotFile file, SnapshotSource source, Consumer<Delivery> done) {
    if (sending != null || !link.isConnected()) {
      loop.execute(() -> done.accept(Delivery.FAILED));
      return;
    }
    SnapshotCodec.Route route = new SnapshotCodec.Route(self, peer, term);
    OutgoingSnapshot next =
        new OutgoingSnapshot(
            route,
            file,
            source,
            loop,
            limits,
            delivery -> {
              sending = null;
              done.accept(delivery);
            });
    sending = next;
    next.start(channels.get());
  }

  /** Ends the current snapshot, if there is one. */
  void abandon(String why) {
    OutgoingSnapshot current = sending;
    if (current != null) {
      current.end(Delivery.FAILED, why);
    }
  }
}
