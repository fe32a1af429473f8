package raftkv.node.snapshots;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.WriteRequest;
import raftkv.node.integrity.ReplicaCheck;
import raftkv.node.limits.Retention;
import raftkv.node.requests.WriteRouter;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TextFormat;
import raftkv.ports.LimitBook;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.Transport.Delivery;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.raft.SnapshotTransfer;

/**
 * Sends the newest snapshot to peers that need it. While this node leads, these are followers whose
 * next entries are not in the log any more, and fenced replicas. Peers that have lost a part of
 * their log get a snapshot from any node. A majority has confirmed every stored snapshot (safety
 * rule 7.2), so a node may send it even when its own state is in doubt.
 *
 * <p>If a peer has no disk space for the snapshot, this node makes a smaller one if it can (ADR
 * 74). Owned by the loop.
 */
public final class SnapshotSending {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long SECOND = 1_000_000_000L;

  /** The longest pause before a snapshot is offered again to a peer that had no space for it. */
  private static final long OFFER_PAUSE_NANOS = 5 * SECOND;

  /** The same if the peer ran out of space during the transfer, which costs more than an offer. */
  private static final long TRANSFER_PAUSE_NANOS = 300 * SECOND;

  /**
   * A snapshot that did not fit on a peer's disk.
   *
   * @param roomBytes the size that would have fitted
   */
  private record TooLarge(SnapshotFile file, long roomBytes, long sinceNanos, long pauseNanos) {}

  /**
   * A snapshot under way.
   *
   * @param asLeader whether the transfer ends when this node stops leading that term
   */
  private record Outgoing(
      SnapshotFile file, MeteredSource source, long term, boolean asLeader, long sinceNanos) {}

  /** How much of a snapshot the transport has taken. */
  public record Progress(long sentBytes, long totalBytes) {}

  /** Remembers how far the transport has read. */
  private static final class MeteredSource implements SnapshotSource {
    private final SnapshotSource source;
    private volatile long readBytes;
    private volatile boolean wasRead;

    MeteredSource(SnapshotSource source) {
      this.source = source;
    }

    @Override
    public void read(long offset, int maxBytes, Consumer<@Nullable Bytes> piece) {
      readBytes = offset;
      wasRead = true;
      source.read(offset, maxBytes, piece);
    }

    @Override
    public Refusal failure() {
      return source.failure();
    }

    @Override
    public void close() {
      source.close();
    }
  }

  private final NodeContext context;
  private final NodePorts ports;
  private final Snapshotter snapshotter;
  private final CatchUps catchUps;
  private final ReplicaCheck replicas;
  private final WriteRouter writes;
  private final Map<NodeId, Outgoing> underWay = new TreeMap<>();
  private final Map<NodeId, TooLarge> tooLarge = new TreeMap<>();

  SnapshotSending(
      NodeContext context,
      NodePorts ports,
      Snapshotter snapshotter,
      CatchUps catchUps,
      ReplicaCheck replicas,
      WriteRouter writes) {
    this.replicas = replicas;
    this.context = context;
    this.ports = ports;
    this.snapshotter = snapshotter;
    this.catchUps = catchUps;
    this.writes = writes;
  }

  /**
   * Sends a snapshot at the core's request. The core learns the result and may request it again.
   */
  void onTransfer(SnapshotTransfer transfer) {
    NodeId to = transfer.to();
    send(to, 0, delivered -> context.raft.snapshotSent(to, delivered));
  }

  /** Sends a snapshot to a replica that requests it. */
  public void onWanted(NodeId peer, long minIndex) {
    if (context.raft.isLeader()) {
      send(peer, minIndex, delivered -> {});
    }
  }

  private void send(NodeId to, long minIndex, Consumer<Boolean> done) {
    SnapshotFile newest = fitting(minIndex);
    if (newest == null || !mayOffer(to, newest)) {
      done.accept(false);
    } else {
      send(to, newest, context.raft.term(), true, done);
    }
  }

  /**
   * Offers a snapshot to a peer that has lost log entries and requests it (safety rule 6.2). All
   * its entries are committed, so this node need not be the leader. The message has the snapshot's
   * own term, because this node may name only a term that is durable (safety rule 1.1).
   */
  void offer(NodeId to, SnapshotFile file) {
    if (mayOffer(to, file)) {
      send(to, file, file.meta().lastIncluded().term(), false, delivered -> {});
    }
  }

  private boolean mayOffer(NodeId to, SnapshotFile file) {
    TooLarge last = tooLarge.get(to);
    return !underWay.containsKey(to)
        && (last == null
            || file.sizeBytes() <= last.roomBytes()
            || context.now() - last.sinceNanos() >= last.pauseNanos());
  }

  /** Ends the pause for a peer, because it may restart with another disk. */
  public void onLinkLost(NodeId peer) {
    tooLarge.remove(peer);
  }

  /** A snapshot that did not fit is offered every few seconds, which would flood the log. */
  private Level logLevel(NodeId to, SnapshotFile file, Level usual) {
    TooLarge last = tooLarge.get(to);
    return last != null && last.file().equals(file) ? Level.DEBUG : usual;
  }

  private void send(
      NodeId to, SnapshotFile file, long term, boolean asLeader, Consumer<Boolean> done) {
    MeteredSource source = new MeteredSource(ports.snapshots().open(file));
    Outgoing outgoing = new Outgoing(file, source, term, asLeader, context.now());
    underWay.put(to, outgoing);
    catchUps.onSending(to, file.meta().lastIncluded().index());
    LOG.log(
        logLevel(to, file, Level.INFO),
        "sending a snapshot to {}: {}, {} node={} term={}",
        to,
        file.meta().lastIncluded(),
        TextFormat.bytes(file.sizeBytes()),
        context.self(),
        term);
    snapshotter.deletes.sendTo(to);
    SnapshotFile offered = file.offeredWith(replicas.lineageFor(to));
    ports
        .transport()
        .sendSnapshot(to, term, offered, source, delivery -> onSent(to, outgoing, delivery, done));
  }

  /**
   * Returns the newest snapshot if the log continues after it. Otherwise requests a new one and
   * returns null.
   */
  private @Nullable SnapshotFile fitting(long minIndex) {
    SnapshotFile newest = ports.snapshots().newest();
    long needed = Math.max(minIndex, context.raft.logBase().index());
    if (newest != null && newest.meta().lastIncluded().index() >= needed) {
      return newest;
    }
    snapshotter.want();
    return null;
  }

  /** Called between two turns, so it schedules the next one. */
  private void onSent(NodeId to, Outgoing outgoing, Delivery delivery, Consumer<Boolean> done) {
    boolean delivered = delivery.delivered();
    underWay.remove(to);
    catchUps.onSent(to, delivered);
    outgoing.source().close();
    context.wake();
    if (context.state.isEnded()) {
      return;
    }
    if (!delivered && delivery.missingBytes() > 0) {
      onTooLarge(to, outgoing, delivery.missingBytes());
      done.accept(false);
      return;
    }
    tooLarge.remove(to);
    LOG.info(
        "snapshot {} {} {} after {} node={} term={}",
        outgoing.file().meta().lastIncluded(),
        delivered ? "delivered to" : "not delivered to",
        to,
        TextFormat.seconds(context.now() - outgoing.sinceNanos()),
        context.self(),
        outgoing.term());
    done.accept(delivered);
  }

  private void onTooLarge(NodeId to, Outgoing outgoing, long missingBytes) {
    SnapshotFile file = outgoing.file();
    LOG.log(
        logLevel(to, file, Level.WARN),
        "node {} needs {} more disk space for the snapshot {} node={} term={}",
        to,
        TextFormat.bytes(missingBytes),
        file.meta().lastIncluded(),
        context.self(),
        outgoing.term());
    TooLarge last = tooLarge.get(to);
    long longest = outgoing.source().wasRead ? TRANSFER_PAUSE_NANOS : OFFER_PAUSE_NANOS;
    long pause = last == null ? SECOND : Math.min(2 * last.pauseNanos(), longest);
    long room = Math.max(0, file.sizeBytes() - missingBytes);
    tooLarge.put(to, new TooLarge(file, room, context.now(), pause));
    shrinkTo(room, context.members().isVoter(to));
  }

  /**
   * Takes a new snapshot if it can be as small as that. History is dropped only if that is enough,
   * and only for a voter (safety rule 13.18).
   */
  private void shrinkTo(long roomBytes, boolean mayTrim) {
    LimitBook book = ports.machine().limitBook();
    if (book == null || book.bytesWithoutHistory() > roomBytes) {
      return;
    }
    long historyBytes = roomBytes - book.bytesWithoutHistory();
    if (book.historyBytes() <= historyBytes) {
      snapshotter.want();
      return;
    }
    // The other half is for the writes until the snapshot, and for the peer's log after it.
    long kept = historyBytes / 2;
    long undroppable = Math.min(book.newestBytes(), book.floorBytes());
    long oldest = Retention.byDisk(book, Math.max(kept, undroppable));
    if (mayTrim && oldest > book.oldestRevision()) {
      writes.begin(
          new WriteRequest(
              book.trimCommand(oldest), true, WriteRequest.Routing.ANY, context.now() + SECOND),
          outcome -> snapshotter.want());
    }
  }

  /** The progress of the snapshot in flight to a peer; zero bytes if there is none. */
  public Progress progress(NodeId peer) {
    Outgoing outgoing = underWay.get(peer);
    return outgoing == null
        ? new Progress(0, 0)
        : new Progress(outgoing.source().readBytes, outgoing.file().sizeBytes());
  }

  /** Abandons transfers of an earlier leadership, and to removed members. Called once a turn. */
  void check() {
    if (underWay.isEmpty()) {
      return;
    }
    long ledTerm = context.raft.isLeader() && !context.state.isEnded() ? context.raft.term() : -1;
    for (Map.Entry<NodeId, Outgoing> each : List.copyOf(underWay.entrySet())) {
      Outgoing outgoing = each.getValue();
      if (outgoing.asLeader()
          ? outgoing.term() != ledTerm || !context.members().isMember(each.getKey())
          : context.state.isEnded()) {
        ports.transport().abandonSnapshot(each.getKey());
      }
    }
  }
}
