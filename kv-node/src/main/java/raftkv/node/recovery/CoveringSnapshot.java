package raftkv.node.recovery;

import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.EventLoop;
import raftkv.ports.SnapshotAnswer;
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
   * @param received called once, on the loop, if the snapshot was stored or refused
   * @param broken called on the loop if the transfer was interrupted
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

  /** Answers the offer, and declines it as soon as the store refuses the snapshot. */
  void begin(Consumer<SnapshotAnswer> answer) {
    incoming.whenAdmitted(
        () -> answer.accept(new SnapshotAnswer.Take(this)),
        refused -> {
          answer.accept(new SnapshotAnswer.Declined(refused.reason(), refused.missingBytes()));
          loop.execute(() -> onRefused(refused));
        });
  }

  private void onRefused(Received.Refused refused) {
    if (!over && !finishing) {
      drop();
      received.accept(this, refused);
    }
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
    loop.execute(() -> {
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
    loop.execute(() -> {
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
    loop.execute(() -> {
      if (!over && !finishing) {
        broken.accept(this);
      }
    });
  }
}
