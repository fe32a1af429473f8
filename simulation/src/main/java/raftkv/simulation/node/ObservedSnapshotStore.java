package raftkv.simulation.node;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.errors.StorageFailure;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateCapture;
import raftkv.ports.StateImage;
import raftkv.ports.StoredValue;
import raftkv.raft.Bytes;
import raftkv.simulation.time.ProcessLifetime;
import raftkv.simulation.time.Timeline;
import raftkv.storage.DataDirectory;

/** Reports calls to the production snapshot store, and delivers results at its worker's clock. */
final class ObservedSnapshotStore implements SnapshotStore {
  private static final String SUFFIX = ".snap";
  private static final int LONG_PAUSE_EVERY = 5;
  private static final long LONG_PAUSE_NANOS = 1_500 * Timeline.MILLI;

  private final SnapshotStore store;
  private final NodeEnvironment environment;
  private final ProcessLifetime lifetime;
  private final HeapChecker heap;

  /** Begins the save that is being delayed, if any. */
  private @Nullable Runnable delayedSave;

  ObservedSnapshotStore(
      SnapshotStore store,
      NodeEnvironment environment,
      ProcessLifetime lifetime,
      HeapChecker heap) {
    this.heap = heap;
    this.store = store;
    this.environment = environment;
    this.lifetime = lifetime;
  }

  /** Runs a callback at the clock of the reporting task, unless the process has ended. */
  private void report(Runnable task) {
    environment
        .timeline()
        .after(
            0,
            () -> {
              if (lifetime.isRunning()) {
                task.run();
              }
            });
  }

  private void reportDurable(SnapshotFile file, boolean received) {
    String prefix = DataDirectory.SNAPSHOT_PREFIX;
    boolean clean =
        !environment.disk().isDirty(prefix, SUFFIX)
            && !environment.disk().isNameDirty(prefix, SUFFIX);
    environment.observer().snapshotDurable(environment.id(), file, received, clean);
  }

  @Override
  public @Nullable SnapshotFile newest() {
    return store.newest();
  }

  @Override
  public void save(StateCapture capture, long term, Consumer<Saved> done) {
    heap.onSaving(capture);
    Runnable save = () -> saveNow(capture, term, done);
    long delayNanos = environment.disk().faults().checkpointDelayNanos();
    if (delayNanos == 0) {
      save.run();
    } else {
      delayedSave = save;
      environment.timeline().after(delayNanos, () -> report(this::endDelay));
    }
  }

  private void endDelay() {
    Runnable save = delayedSave;
    delayedSave = null;
    if (save != null) {
      save.run();
    }
  }

  @Override
  public void abandon() {
    endDelay();
    store.abandon();
  }

  private void saveNow(StateCapture capture, long term, Consumer<Saved> done) {
    store.save(
        capture,
        term,
        saved ->
            report(() -> {
              if (saved instanceof Saved.Durable durable) {
                reportDurable(durable.file(), false);
              }
              reportSaved(capture, () -> done.accept(saved));
            }));
  }

  /**
   * A tiny checkpoint ends at once. Some that have paused apply are drawn out beyond an election.
   */
  private void reportSaved(StateCapture capture, Runnable done) {
    Runnable end =
        () -> {
          heap.onSaved();
          done.run();
        };
    if (heap.hasPausedApply() && capture.index() % LONG_PAUSE_EVERY == 0) {
      environment.timeline().after(LONG_PAUSE_NANOS, () -> report(end));
    } else {
      end.run();
    }
  }

  @Override
  public long newestStoredBytes() {
    return store.newestStoredBytes();
  }

  @Override
  public @Nullable SnapshotFile previous() {
    return store.previous();
  }

  @Override
  public Scan scan(Consumer<StoredValue> values) {
    Scan scan = store.scan(value -> values.accept(environment.values().foundInCheckpoint(value)));
    return hasMore -> scan.next(more -> report(() -> hasMore.accept(more)));
  }

  @Override
  public Progress progress() {
    return store.progress();
  }

  @Override
  public void trim() {
    store.trim();
  }

  @Override
  public long damagedCount() {
    return store.damagedCount();
  }

  @Override
  public void hurry() {
    store.hurry();
  }

  @Override
  public SnapshotSource open(SnapshotFile file) {
    return observed(store.open(file));
  }

  @Override
  public SnapshotSource openBackup(SnapshotFile file) {
    return observed(store.openBackup(file));
  }

  private SnapshotSource observed(SnapshotSource source) {
    return new SnapshotSource() {
      @Override
      public void read(long offset, int maxBytes, Consumer<@Nullable Bytes> piece) {
        source.read(offset, maxBytes, bytes -> report(() -> piece.accept(bytes)));
      }

      @Override
      public Refusal failure() {
        return source.failure();
      }

      @Override
      public void close() {
        source.close();
      }
    };
  }

  @Override
  public void load(
      SnapshotFile file, Consumer<StateImage> loaded, Consumer<StorageFailure> failed) {
    environment.values().loading();
    store.load(
        file,
        image -> report(() -> loaded.accept(image)),
        failure -> report(() -> failed.accept(failure)));
  }

  @Override
  public Incoming receive(SnapshotFile offered, @Nullable StateCapture present) {
    Incoming incoming = store.receive(offered, present);
    return new Incoming() {
      @Override
      public void whenAdmitted(Runnable admitted, Consumer<Received.Refused> refused) {
        incoming.whenAdmitted(() -> report(admitted), why -> report(() -> refused.accept(why)));
      }

      @Override
      public void take(Bytes piece, Runnable next) {
        incoming.take(piece, () -> report(next));
      }

      @Override
      public void finish(Consumer<Received> done) {
        environment.observer().snapshotComplete(environment.id(), offered);
        incoming.finish(received ->
            report(() -> {
              if (received instanceof Received.Durable durable) {
                reportDurable(durable.file(), true);
              }
              done.accept(received);
            }));
      }

      @Override
      public void abandon() {
        incoming.abandon();
      }
    };
  }
}
