package raftkv.node.snapshots;

import java.util.function.Consumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.integrity.LogComparison;
import raftkv.node.integrity.ReplicaCheck;
import raftkv.node.requests.RequestRouters;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TextFormat;
import raftkv.ports.SnapshotAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSink;
import raftkv.ports.SnapshotStore.Incoming;
import raftkv.ports.SnapshotStore.Received;
import raftkv.ports.StateCapture;
import raftkv.ports.StateImage;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.SnapshotMeta;

/**
 * Receives a snapshot from the leader. Stores its pieces, and when the snapshot is durable, gives
 * it to the core and the state machine. A fenced replica accepts any snapshot after which its log
 * continues. Only this lifts the fence (safety rule 7.1). Owned by the loop; calls of the transport
 * on other threads are passed to the loop.
 */
final class SnapshotReceiving {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  private final NodeContext context;
  private final NodePorts ports;
  private final Inbox inbox;
  private final Snapshotter snapshotter;
  private final ReplicaCheck replicas;
  private final RequestRouters routers;
  final SnapshotDemand demand;
  private @Nullable Arrival arriving;

  /** The snapshot that has arrived in this turn, until the core has accepted it. */
  private @Nullable SnapshotFile arrived;

  /** Installs the state that the worker has built from it, in the next turn. */
  private volatile @Nullable Runnable loaded;

  /** Whether the snapshot replaces the state of a fenced replica. */
  private boolean heals;

  /** The last snapshot that did not fit, until another one is admitted. */
  private @Nullable SnapshotFile tooLarge;

  private long missingBytes;

  SnapshotReceiving(
      NodeContext context,
      NodePorts ports,
      Inbox inbox,
      Snapshotter snapshotter,
      ReplicaCheck replicas,
      RequestRouters routers,
      LogComparison comparison) {
    this.context = context;
    this.ports = ports;
    this.inbox = inbox;
    this.snapshotter = snapshotter;
    this.replicas = replicas;
    this.routers = routers;
    this.demand = new SnapshotDemand(context, ports, comparison, () -> arriving != null);
  }

  /** Whether this node reaches the state at that index by applying its own log. */
  private boolean reachesByLog(long index) {
    return !context.state.isFenced()
        && index <= context.raft.commitIndex()
        && !demand.unblocks(index);
  }

  /** Answers a peer that offers a snapshot. */
  void offered(NodeId from, long term, SnapshotFile file, Consumer<SnapshotAnswer> answer) {
    SnapshotAnswer refusal = makeWayFor(from, term, file);
    if (refusal == null) {
      receive(from, term, file, answer);
    } else {
      answer.accept(refusal);
    }
  }

  /** Returns why the snapshot is not taken, or null if this node is now ready to store it. */
  private @Nullable SnapshotAnswer makeWayFor(NodeId from, long term, SnapshotFile file) {
    long index = file.meta().lastIncluded().index();
    boolean fenced = context.state.isFenced();
    if (context.state.isEnded() || inbox.failure() != null) {
      return new SnapshotAnswer.Declined("stopping");
    } else if (term < context.raft.term()) {
      return new SnapshotAnswer.Declined("it is from an earlier term");
    } else if (reachesByLog(index)) {
      return new SnapshotAnswer.Have();
    } else if (fenced && context.state.reportedFence() == null) {
      return new SnapshotAnswer.Declined("the fence is being written");
    } else if (index < context.raft.logBase().index()) {
      return new SnapshotAnswer.Declined("the log begins after it");
    } else if (context.state.loadsState() || !giveUpFor(from)) {
      return new SnapshotAnswer.Declined("another snapshot is being stored");
    } else if (!snapshotter.hold()) {
      return new SnapshotAnswer.Declined("a snapshot is being written");
    }
    return null;
  }

  private void receive(NodeId from, long term, SnapshotFile file, Consumer<SnapshotAnswer> answer) {
    StateCapture present =
        ports.machine().storedValueBytes() > 0 ? ports.machine().captureState() : null;
    Incoming incoming = ports.snapshots().receive(file, present);
    Arrival arrival = new Arrival(from, term, file, incoming);
    arriving = arrival;
    incoming.whenAdmitted(
        () -> inbox.onLoop(() -> answer.accept(arrival.admit())),
        refused -> inbox.onLoop(() -> arrival.decline(refused, answer)));
  }

  /** A snapshot that does not fit is offered again every few seconds, but logged only once. */
  private void onRefused(Arrival arrival, Received.Refused refused) {
    if (refused.missingBytes() == 0) {
      LOG.warn("refused the snapshot from {}: {} {}", arrival.from, refused.reason(), place());
      return;
    }
    if (!arrival.file.equals(tooLarge)) {
      LOG.warn(
          "refused the snapshot from {}: it has {}, and needs {} more disk space {}",
          arrival.from,
          TextFormat.bytes(arrival.file.sizeBytes()),
          TextFormat.bytes(refused.missingBytes()),
          place());
    }
    tooLarge = arrival.file;
    missingBytes = refused.missingBytes();
  }

  /** The disk space that this node lacks for a snapshot that it still needs, or 0. */
  long missingBytes() {
    return tooLarge == null || reachesByLog(tooLarge.meta().lastIncluded().index())
        ? 0
        : missingBytes;
  }

  /**
   * Abandons the snapshot that is arriving, because a new one is offered. A leader sends one at a
   * time, so the old one is from an earlier leader or its sender has abandoned it. Returns false if
   * the old one is already complete.
   */
  private boolean giveUpFor(NodeId from) {
    Arrival arrival = arriving;
    if (arrival == null) {
      return true;
    } else if (arrival.finishing) {
      return false;
    }
    LOG.info(
        "abandoned the snapshot from {}, because {} is sending a new one {}",
        arrival.from,
        from,
        place());
    arrival.giveUp();
    return true;
  }

  /** The snapshot that is arriving, for the status, or null. */
  @Nullable SnapshotFile arrivingFile() {
    Arrival arrival = arriving;
    return arrival == null ? null : arrival.file;
  }

  /**
   * Abandons the arriving snapshot if the log contains its entries by now, or if its term has
   * ended. The sender does the same. Called once a turn.
   */
  void check() {
    arrived = null;
    Arrival arrival = arriving;
    if (arrival != null && (arrival.isNeedless() || arrival.isOutdated())) {
      arrival.giveUp();
    }
  }

  /** Handles the store's result for a complete snapshot. */
  void onReceived(Received received) {
    Arrival arrival = Check.present(arriving, "a snapshot is arriving");
    arriving = null;
    snapshotter.release();
    switch (received) {
      case Received.Durable durable -> {
        arrival.delivered(true);
        onDurable(arrival, durable);
      }
      case Received.Refused refused -> {
        onRefused(arrival, refused);
        arrival.delivered(false);
      }
      case Received.Failed(var failure) -> throw failure;
    }
  }

  private void onDurable(Arrival arrival, Received.Durable durable) {
    SnapshotMeta meta = durable.file().meta();
    arrived = durable.file();
    demand.onStored(context.now() - arrival.sinceNanos);
    heals = context.state.reportedFence() != null;
    if (heals) {
      heals = context.raft.restoreFenced(arrival.from, arrival.term, meta);
    } else if (demand.unblocks(meta.lastIncluded().index())) {
      context.raft.restoreFenced(arrival.from, arrival.term, meta);
    } else {
      context.raft.snapshotArrived(arrival.from, arrival.term, meta);
    }
  }

  /**
   * Replaces the state machine's state by the snapshot's; at startup it has that state already. The
   * old state is released first, because the heap may not hold both. Until the new one is loaded,
   * apply is paused and reads wait.
   */
  void restore(SnapshotMeta meta) {
    LogPosition position = meta.lastIncluded();
    SnapshotFile file = arrived;
    arrived = null;
    if (file == null) {
      onRestored(position);
      return;
    }
    Check.that(snapshotter.hold(), "no snapshot is written while one arrives");
    context.state.setLoadsState(true);
    context.state.replayTo(context.raft.commitIndex());
    ports.machine().release();
    replicas.onRestored();
    ports
        .snapshots()
        .load(
            file,
            image -> {
              loaded = () -> install(position, image);
              inbox.wake();
            },
            inbox::failed);
  }

  /** Called at the beginning of each turn. */
  void takeLoaded() {
    Runnable install = loaded;
    if (install != null) {
      loaded = null;
      install.run();
    }
  }

  private void install(LogPosition position, StateImage image) {
    ports.machine().restore(image);
    context.state.setLoadsState(false);
    snapshotter.deletes.onInstalled(heals);
    snapshotter.release();
    onRestored(position);
    LOG.info("state restored from a snapshot: {} {}", position, place());
    if (heals) {
      heals = false;
      replicas.lowerFence();
    }
  }

  /** Settles the writes and reads that wait for an index in the snapshot. */
  private void onRestored(LogPosition position) {
    Check.that(
        ports.machine().appliedIndex() == position.index(),
        "the state machine is at the snapshot's index",
        ports.machine().appliedIndex(),
        position.index());
    snapshotter.onRestored(position);
    replicas.onRestored();
    context.state.replayTo(context.raft.commitIndex());
    routers.onRestored(position);
  }

  private String place() {
    return "node=" + context.self() + " term=" + context.raft.term();
  }

  /** A snapshot that is arriving. The transport calls its methods on any thread. */
  private final class Arrival implements SnapshotSink {
    private final NodeId from;
    private final long term;
    private final SnapshotFile file;
    private final Incoming incoming;
    private final long sinceNanos = context.now();

    // Owned by the loop.
    private boolean over;
    private boolean finishing;
    private @Nullable Consumer<Boolean> sender;

    Arrival(NodeId from, long term, SnapshotFile file, Incoming incoming) {
      this.from = from;
      this.term = term;
      this.file = file;
      this.incoming = incoming;
    }

    SnapshotAnswer admit() {
      if (over) {
        return new SnapshotAnswer.Declined("it was abandoned");
      }
      tooLarge = null;
      LOG.info(
          "a snapshot arrives from {}: {}, {} {}",
          from,
          file.meta().lastIncluded(),
          TextFormat.bytes(file.sizeBytes()),
          place());
      return new SnapshotAnswer.Take(this);
    }

    /** Ends the transfer at once. After the last piece, the store also reports the result. */
    void decline(Received.Refused refused, Consumer<SnapshotAnswer> answer) {
      answer.accept(new SnapshotAnswer.Declined(refused.reason(), refused.missingBytes()));
      if (!over && !finishing) {
        onRefused(this, refused);
        giveUp();
      }
    }

    @Override
    public void take(Bytes piece, Runnable next) {
      inbox.onLoop(() -> {
        if (over) {
          next.run();
        } else {
          incoming.take(piece, next);
        }
      });
    }

    @Override
    public void finish(Consumer<Boolean> delivered) {
      inbox.onLoop(() -> {
        if (over) {
          delivered.accept(isNeedless());
        } else {
          finishing = true;
          sender = delivered;
          // Queued behind a decline, which tells the sender how much space is missing.
          incoming.finish(how -> inbox.onLoop(() -> inbox.snapshotReceived(how)));
        }
      });
    }

    @Override
    public void abandon() {
      inbox.onLoop(() -> {
        if (!over && !finishing) {
          LOG.info("the snapshot transfer from {} was interrupted {}", from, place());
          giveUp();
        }
      });
    }

    /**
     * Whether the log contains all entries of the snapshot by now. This counts as delivered (safety
     * rule 1.3).
     */
    boolean isNeedless() {
      long index = file.meta().lastIncluded().index();
      return !finishing && reachesByLog(index);
    }

    /**
     * Whether the sender's leadership has ended. The sender may be paused or dead, and then does
     * not end the transfer itself.
     */
    boolean isOutdated() {
      return !finishing && term < context.raft.term();
    }

    void giveUp() {
      over = true;
      arriving = null;
      snapshotter.release();
      incoming.abandon();
    }

    void delivered(boolean whole) {
      over = true;
      Consumer<Boolean> waiting = sender;
      if (waiting != null) {
        waiting.accept(whole);
      }
    }
  }
}
