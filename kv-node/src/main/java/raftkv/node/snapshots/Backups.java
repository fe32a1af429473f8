package raftkv.node.snapshots;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.Backup;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.requests.ReadRouter;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.raft.Bytes;

/**
 * Opens snapshots for clients. A backup contains every write that was acknowledged before it was
 * requested: a linearizable read says from which index on a snapshot does. Owned by the loop.
 */
public final class Backups {
  /** The number of files that are sent at the same time. */
  private static final int MAX_OPEN = 2;

  /** The time for finding a leader. Writing a large snapshot may take much longer. */
  private static final long READ_NANOS = 10_000_000_000L;

  private final NodeContext context;
  private final NodePorts ports;
  private final ReadRouter reads;
  private final Snapshotter snapshotter;
  private int open;

  Backups(NodeContext context, NodePorts ports, ReadRouter reads, Snapshotter snapshotter) {
    this.context = context;
    this.ports = ports;
    this.reads = reads;
    this.snapshotter = snapshotter;
  }

  /** Takes a snapshot, unless the newest one is new enough, and opens it. */
  public void begin(SnapshotRequest request, Consumer<Outcome<Backup>> answer) {
    if (open >= MAX_OPEN) {
      answer.accept(Outcome.refused(Refusal.overloaded("concurrent backups")));
      return;
    }
    open++;
    Consumer<Outcome<Backup>> counted =
        outcome -> {
          if (outcome.refusal() != null) {
            open--;
          }
          answer.accept(outcome);
        };
    long readBy = Math.min(request.deadlineNanos(), context.now() + READ_NANOS);
    reads.begin(
        new ReadRequest(new ReadRequest.Linearizable(), readBy),
        read -> {
          if (read.refusal() != null) {
            counted.accept(Outcome.refused(read.refusal()));
          } else {
            take(ports.machine().appliedIndex(), request, counted);
          }
        });
  }

  /**
   * Takes a snapshot from that index on. One that was being written when the request came may be
   * older; then the next one is taken.
   */
  private void take(long minIndex, SnapshotRequest request, Consumer<Outcome<Backup>> answer) {
    snapshotter.begin(
        request,
        taken -> {
          if (taken.refusal() != null) {
            answer.accept(Outcome.refused(taken.refusal()));
          } else if (taken.get().meta().lastIncluded().index() < minIndex) {
            take(minIndex, request, answer);
          } else {
            answer.accept(Outcome.of(open(taken.get())));
          }
        });
  }

  private Backup open(SnapshotFile file) {
    return new Backup(file, new Counted(ports.snapshots().openBackup(file)));
  }

  /** Gives its place free when it is closed. */
  private final class Counted implements SnapshotSource {
    private final SnapshotSource source;
    private boolean closed;

    Counted(SnapshotSource source) {
      this.source = source;
    }

    @Override
    public void read(long offset, int maxBytes, Consumer<@Nullable Bytes> piece) {
      source.read(offset, maxBytes, piece);
    }

    @Override
    public Refusal failure() {
      return source.failure();
    }

    @Override
    public void close() {
      if (!closed) {
        closed = true;
        open--;
        source.close();
      }
    }
  }
}
