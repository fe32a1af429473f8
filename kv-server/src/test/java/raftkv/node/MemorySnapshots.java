package raftkv.node;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Shortage;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateCapture;
import raftkv.ports.StateHash;
import raftkv.ports.StateImage;
import raftkv.ports.StateMachine;
import raftkv.ports.StateReader;
import raftkv.ports.StorageFailure;
import raftkv.raft.Bytes;
import raftkv.raft.LogPosition;
import raftkv.raft.SnapshotMeta;

/** The snapshots of one node in memory. They survive the process, and writing takes time. */
public final class MemorySnapshots {
  private record Stored(SnapshotFile file, Bytes content) {}

  private final VirtualTime time;
  private final TreeMap<Long, Stored> stored = new TreeMap<>();
  private @Nullable Store current;

  /** The duration of each step. */
  long stepNanos = 1_000_000;

  /** Whether there is no space for another snapshot. */
  boolean full;

  /** Whether the written snapshot differs from the captured state. */
  boolean lies;

  /** The number of calls of {@code hurry}. */
  int hurried;

  int taken;
  public int arrived;

  public MemorySnapshots(VirtualTime time) {
    this.time = time;
  }

  @Nullable SnapshotFile newest() {
    return stored.isEmpty() ? null : stored.lastEntry().getValue().file();
  }

  public long newestIndex() {
    return stored.isEmpty() ? 0 : stored.lastKey();
  }

  /** Returns the newest state for a process that starts. */
  @Nullable StateImage image(StateMachine machine) {
    if (stored.isEmpty()) {
      return null;
    }
    StateReader reader = machine.reader();
    reader.take(stored.lastEntry().getValue().content());
    return reader.finish();
  }

  /** Opens the store for a new process. */
  public Store open(StateMachine machine) {
    current = new Store(machine);
    return current;
  }

  /** Discards unfinished snapshots, because the process has died. */
  void crash() {
    if (current != null) {
      current.dead = true;
    }
  }

  void wipe() {
    stored.clear();
  }

  private void keep(SnapshotFile file, byte[] content) {
    stored.put(file.meta().lastIncluded().index(), new Stored(file, Bytes.wrap(content)));
    while (stored.size() > 2) {
      stored.pollFirstEntry();
    }
  }

  public final class Store implements SnapshotStore {
    private final StateMachine machine;
    private boolean dead;

    private Store(StateMachine machine) {
      this.machine = machine;
    }

    private void later(Runnable task) {
      time.after(
          stepNanos,
          () -> {
            if (!dead) {
              task.run();
            }
          });
    }

    @Override
    public @Nullable SnapshotFile newest() {
      return MemorySnapshots.this.newest();
    }

    @Override
    public void save(StateCapture capture, long term, Consumer<Saved> done) {
      later(() -> done.accept(saved(capture, term)));
    }

    @Override
    public @Nullable SnapshotFile previous() {
      return stored.size() < 2 ? null : stored.firstEntry().getValue().file();
    }

    @Override
    public void hurry() {
      hurried++;
    }

    private Saved saved(StateCapture capture, long term) {
      if (full) {
        return new Saved.RanOut(Shortage.ROOM);
      }
      if (lies) {
        return new Saved.Differs(capture.hash(), new StateHash(6, 6));
      }
      ByteArrayOutputStream content = new ByteArrayOutputStream();
      capture
          .pieces()
          .forEachRemaining(piece -> content.write(piece.array(), piece.offset(), piece.length()));
      LogPosition position = new LogPosition(capture.index(), term);
      SnapshotFile file =
          new SnapshotFile(
              new SnapshotMeta(position, capture.membership()), capture.hash(), content.size());
      keep(file, content.toByteArray());
      taken++;
      return new Saved.Durable(file);
    }

    @Override
    public SnapshotSource openBackup(SnapshotFile file) {
      return open(file);
    }

    @Override
    public SnapshotSource open(SnapshotFile file) {
      Stored opened = stored.get(file.meta().lastIncluded().index());
      return new SnapshotSource() {
        @Override
        public void read(long offset, int maxBytes, Consumer<@Nullable Bytes> piece) {
          int from = (int) offset;
          int to = Math.min(opened.content().length(), from + maxBytes);
          later(
              () ->
                  piece.accept(Bytes.wrap(Arrays.copyOfRange(opened.content().array(), from, to))));
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public void load(
        SnapshotFile file, Consumer<StateImage> loaded, Consumer<StorageFailure> failed) {
      StateReader reader = machine.reader();
      reader.take(stored.get(file.meta().lastIncluded().index()).content());
      later(() -> loaded.accept(reader.finish()));
    }

    @Override
    public Incoming receive(SnapshotFile offered, @Nullable StateCapture present) {
      ByteArrayOutputStream content = new ByteArrayOutputStream();
      return new Incoming() {
        @Override
        public void take(Bytes piece, Runnable next) {
          content.writeBytes(piece.toByteArray());
          later(next);
        }

        @Override
        public void finish(Consumer<Received> done) {
          later(() -> done.accept(received(offered, content.toByteArray())));
        }

        @Override
        public void abandon() {}
      };
    }

    private Received received(SnapshotFile offered, byte[] content) {
      StateReader reader = machine.reader();
      reader.take(Bytes.wrap(content));
      StateImage image = reader.finish();
      if (!image.hash().equals(offered.hash())) {
        return new Received.Refused("its hash differs");
      }
      stored.tailMap(offered.meta().lastIncluded().index(), true).clear();
      keep(offered, content);
      arrived++;
      return new Received.Durable(offered);
    }
  }
}
