package raftkv.node.recovery;

import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.EventLoop;
import raftkv.ports.SnapshotSink;
import raftkv.ports.SnapshotStore.Incoming;
import raftkv.ports.SnapshotStore.Received;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;

/**
 * Receives a peer's snapshot that covers lost log entries, and stores it. The sender may disappear
 * without ending the transfer. The transport calls its methods on any thread; everything else
 * belongs to the loop.
 */
final class CoveringSnapshot implements SnapshotSink {
  private static final long PATIENCE_NANOS = 10_000_000_000L;

  private final NodeId from;
  private final EventLoop loop;
  private final Incoming incoming;
  private final BiConsumer<CoveringSnapshot, Received> received;
  private final Consumer<CoveringSnapshot> broken;
  private long movedNanos;
  private boolean finishing;
  private boolean over;
  private @Nullable Consumer<Boolean> sender;

  /**
   * Prepares to receive the snapshot.
   *
   * @param received called once, on the loop, with the result if the snapshot arrived completely
   * @param broken called on the loop if it did not
   */
  CoveringSnapshot(
      NodeId from,
      EventLoop loop,
      Incoming incoming,
      BiConsumer<CoveringSnapshot, Received> received,
      Consumer<CoveringSnapshot> broken) {
    this.from = from;
    this.loop = loop;
    this.incoming = incoming;
    this.received = received;
    this.broken = broken;
    this.movedNanos = loop.nowNanos();
  }

  NodeId from() {
    return from;
  }

  /** Whether no piece has arrived for so long that the transfer has probably ended. */
  boolean isStalled() {
    return !finishing && loop.nowNanos() - movedNanos > PATIENCE_NANOS;
  }

  /** Abandons the transfer and deletes the unfinished file. */
  void drop() {
    if (!over && !finishing) {
      over = true;
      incoming.abandon();
    }
  }

  @Override
  public void take(Bytes piece, Runnable next) {
    loop.execute(
        () -> {
          movedNanos = loop.nowNanos();
          if (over) {
            next.run();
          } else {
            incoming.take(piece, next);
          }
        });
  }

  @Override
  public void finish(Consumer<Boolean> delivered) {
    loop.execute(
        () -> {
          if (over) {
            delivered.accept(false);
          } else {
            finishing = true;
            sender = delivered;
            incoming.finish(how -> loop.execute(() -> end(how)));
          }
        });
  }

  private void end(Received how) {
    over = true;
    Consumer<Boolean> waiting = sender;
    if (waiting != null) {
      waiting.accept(how instanceof Received.Durable);
    }
    received.accept(this, how);
  }

  @Override
  public void abandon() {
    loop.execute(
        () -> {
          if (!over && !finishing) {
            broken.accept(this);
          }
        });
  }
}
