package raftkv.simulation.node;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.LogCapacity;
import raftkv.ports.LogFiles;
import raftkv.ports.LogStore;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;
import raftkv.raft.NodeId;
import raftkv.raft.Write;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.time.ProcessLifetime;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.Timeline;
import raftkv.storage.DataDirectory;
import raftkv.storage.wal.SegmentedWal;

/**
 * Reports calls to the production log store, and delivers calls and completions at the clock of
 * their sender. Without this delay, the event loop would learn of a force before it has ended,
 * since a simulated task runs without interruption.
 */
final class ObservedLogStore implements LogStore {
  private final SegmentedWal wal;
  private final NodeId node;
  private final PortObserver observer;
  private final Timeline timeline;
  private final ProcessLifetime lifetime;
  private final SimEventLoop loop;

  ObservedLogStore(
      SegmentedWal wal,
      NodeId node,
      PortObserver observer,
      Timeline timeline,
      ProcessLifetime lifetime,
      SimEventLoop loop) {
    this.wal = wal;
    this.node = node;
    this.observer = observer;
    this.timeline = timeline;
    this.lifetime = lifetime;
    this.loop = loop;
  }

  @Override
  public void append(Write write) {
    loop.onOutwardCall();
    observer.writing(node, write);
    if (timeline.isAhead()) {
      timeline.after(0, () -> appendNow(write));
    } else {
      appendNow(write);
    }
  }

  private void appendNow(Write write) {
    if (lifetime.isRunning()) {
      observer.appended(node, write);
      wal.append(write);
    }
  }

  @Override
  public void compact(long throughIndex) {
    loop.onOutwardCall();
    timeline.after(
        0,
        () -> {
          if (lifetime.isRunning()) {
            observer.compacted(node, throughIndex);
            wal.compact(throughIndex);
          }
        });
  }

  @Override
  public long locate(LogPosition position) {
    return wal.locate(position);
  }

  @Override
  public void load(LogSpan span, int maxBytes, Consumer<Loaded> done) {
    wal.load(span, maxBytes, done);
  }

  @Override
  public long indexBefore(long throughIndex, long entryBytes) {
    return wal.indexBefore(throughIndex, entryBytes);
  }

  @Override
  public LogFiles files() {
    return wal.files();
  }

  @Override
  public LogCapacity room(long moreBytes) {
    return wal.room(moreBytes);
  }

  @Override
  public @Nullable Shortage shortage() {
    return wal.shortage();
  }

  @Override
  public long unwrittenBytes() {
    return wal.unwrittenBytes();
  }

  /** Never called: waiting would block the only thread. {@link NodeRun#stop} closes the log. */
  @Override
  public void close() {
    throw new UnsupportedOperationException("the simulator must not block");
  }

  /** Passes completions of the log store on, at the disk worker's clock. */
  static final class Completions implements Listener {
    private final Listener target;
    private final NodeId node;
    private final PortObserver observer;
    private final Timeline timeline;
    private final ProcessLifetime lifetime;
    private final SimDisk disk;

    Completions(
        Listener target,
        NodeId node,
        PortObserver observer,
        Timeline timeline,
        ProcessLifetime lifetime,
        SimDisk disk) {
      this.target = target;
      this.node = node;
      this.observer = observer;
      this.timeline = timeline;
      this.lifetime = lifetime;
      this.disk = disk;
    }

    @Override
    public void persisted(long ticket) {
      observer.claimedDurable(node, !disk.isDirty(DataDirectory.SEGMENT_PREFIX, ".wal"));
      timeline.after(
          0,
          () -> {
            if (lifetime.isRunning()) {
              observer.persisted(node, ticket);
              target.persisted(ticket);
            }
          });
    }

    @Override
    public void failed(StorageFailure failure) {
      timeline.after(
          0,
          () -> {
            if (lifetime.isRunning()) {
              target.failed(failure);
            }
          });
    }
  }
}
