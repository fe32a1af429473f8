package raftkv.storage.snapshot;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskBudget;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.SnapshotStore;
import raftkv.ports.StateCapture;
import raftkv.ports.StateImage;
import raftkv.ports.StateReader;
import raftkv.ports.StoredValue;
import raftkv.ports.Worker;
import raftkv.raft.Check;
import raftkv.raft.LogPosition;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.Shortages;
import raftkv.storage.values.ValueFiles;

/**
 * Snapshots in the data directory. The loop calls this class; the worker does the work, in steps of
 * about a megabyte, so that reading a snapshot for a peer does not wait until another one is
 * written.
 *
 * <p>Keeps the newest snapshot and the one before. A snapshot from a peer replaces all others: the
 * log after them is gone, or their state was found to be wrong (safety rule 7.1).
 */
public final class FileSnapshotStore implements SnapshotStore {
  private static final int KEPT = 2;

  private final Disk disk;
  private final ValueFiles values;
  private final Worker worker;
  private final WriteThrottle throttle;
  private final Readers readers;
  private final Consumer<String> warnings;
  private final StoredSnapshots stored;
  private final Leftovers leftovers;
  private final AtomicLong damaged = new AtomicLong();

  /** Set on the loop, cleared on the worker; never both at a time. */
  private volatile boolean saving;

  private volatile boolean hurried;
  private volatile boolean abandoned;

  private final AtomicLong savedBytes = new AtomicLong();
  private volatile long loadedBytes;

  private @Nullable SnapshotReceiver incoming;

  /**
   * Factories of the readers that parse a state.
   *
   * @param building makes readers that build the state; callable from any thread
   * @param checking makes readers that only compute the state's hash; callable from any thread
   */
  public record Readers(Supplier<StateReader> building, Supplier<StateReader> checking) {}

  /**
   * Creates the store over the snapshots that {@link SnapshotRecovery} has found.
   *
   * @param worker a thread of its own: what else runs there would wait for the store
   * @param throttle limits how fast snapshots are written
   * @param found the valid snapshots, newest first
   * @param warnings takes a line that an operator should see; called on the worker
   */
  public FileSnapshotStore(
      ValueFiles values,
      Worker worker,
      WriteThrottle throttle,
      Readers readers,
      List<StoredSnapshot> found,
      Consumer<String> warnings) {
    this.values = values;
    this.disk = values.disk();
    this.worker = worker;
    this.throttle = throttle;
    this.readers = readers;
    this.warnings = warnings;
    this.leftovers = new Leftovers(disk);
    this.stored = new StoredSnapshots(found);
  }

  @Override
  public @Nullable SnapshotFile newest() {
    StoredSnapshot newest = stored.newest();
    return newest == null ? null : newest.file();
  }

  @Override
  public @Nullable SnapshotFile previous() {
    List<StoredSnapshot> all = stored.all();
    return all.size() < 2 ? null : all.get(1).file();
  }

  @Override
  public long newestStoredBytes() {
    StoredSnapshot newest = stored.newest();
    return newest == null ? 0 : newest.storedBytes();
  }

  @Override
  public void save(StateCapture capture, long term, Consumer<Saved> done) {
    Check.that(!saving, "one snapshot is saved at a time");
    saving = true;
    hurried = false;
    abandoned = false;
    worker.execute(() -> begin(capture, term, done));
  }

  @Override
  public long damagedCount() {
    return damaged.get();
  }

  @Override
  public void hurry() {
    hurried = true;
  }

  @Override
  public void abandon() {
    abandoned = true;
  }

  @Override
  public Progress progress() {
    return new Progress(
        savedBytes.get(), incoming == null ? 0 : incoming.progressBytes(), loadedBytes);
  }

  @Override
  public void trim() {
    worker.execute(() -> prune(1));
  }

  @Override
  public SnapshotSource open(SnapshotFile file) {
    return sender(file);
  }

  @Override
  public SnapshotSource openBackup(SnapshotFile file) {
    return sender(file).withoutSecrets();
  }

  @Override
  public Scan scan(Consumer<StoredValue> listener) {
    return new SnapshotScan(disk, worker, stored, readers.checking(), listener, this::quarantine);
  }

  private SnapshotSender sender(SnapshotFile file) {
    StoredSnapshot opened = stored.at(file.meta().lastIncluded());
    stored.hold(file.meta().lastIncluded());
    return new SnapshotSender(
        values,
        worker,
        file,
        readers.checking(),
        warnings,
        what -> quarantine(opened, what),
        () -> {
          stored.release(file.meta().lastIncluded());
          prune(KEPT);
        });
  }

  @Override
  public Incoming receive(SnapshotFile offered, @Nullable StateCapture present) {
    if (incoming != null) {
      incoming.abandon();
    }
    SnapshotReceiver next =
        new SnapshotReceiver(values, worker, offered, this::replaceAllBy, leftovers);
    worker.execute(() -> {
      freeSpaceFor(budget -> budget.missingForSnapshot(offered.sizeBytes(), 0) == 0);
      next.begin(readers.checking().get(), present);
    });
    incoming = next;
    return next;
  }

  @Override
  public void load(
      SnapshotFile file, Consumer<StateImage> loaded, Consumer<StorageFailure> failed) {
    LogPosition position = file.meta().lastIncluded();
    StoredSnapshot next = Check.present(stored.at(position), "a snapshot that is loaded is stored");
    // Not on the worker: the log is dropped meanwhile, and readers of the old state need it.
    values.references().replaceLive(next.valueFiles());
    worker.execute(() -> {
      String name = SnapshotNames.of(position);
      try (SnapshotFileReader reading =
          new SnapshotFileReader(disk.open(name), new SnapshotParser(readers.building().get()))) {
        loaded.accept(read(reading));
        prune(KEPT);
      } catch (IOException | DamagedSnapshot e) {
        if (e instanceof IOException error && Shortages.of(error) != null) {
          throttle.retry(() -> load(file, loaded, failed));
        } else {
          failed.accept(
              new StorageFailure(
                  ExitCode.WRITE_FAILED,
                  disk.describe(name) + " cannot be read back: " + e.getMessage(),
                  e));
        }
      }
    });
  }

  private StateImage read(SnapshotFileReader file) throws IOException, DamagedSnapshot {
    try {
      SnapshotParser.Verified verified = null;
      while (verified == null) {
        verified = file.step();
        loadedBytes = file.offset();
      }
      return verified.image();
    } finally {
      loadedBytes = 0;
    }
  }

  private void begin(StateCapture capture, long term, Consumer<Saved> done) {
    StoredSnapshot before = stored.at(new LogPosition(capture.index(), term));
    if (before != null
        && !(before.file().hash().equals(capture.hash()) && capture.valueHandles().hasNext())) {
      end(sameAs(before.file(), capture), done);
    } else if (!freeSpaceFor(DiskBudget::admitsCheckpoint)) {
      end(new Saved.RanOut(Shortage.ROOM), done);
    } else {
      step(new SnapshotSaver(values, capture, term, readers.checking(), leftovers), done);
    }
  }

  private void step(SnapshotSaver job, Consumer<Saved> done) {
    Saved saved = abandoned ? job.abandon() : job.step();
    if (saved == null) {
      savedBytes.addAndGet(SnapshotSaver.STEP_BYTES);
      values.space().setInUseBytes(job.reserveInUseBytes());
      Runnable next = () -> worker.execute(() -> step(job, done));
      if (hurried) {
        next.run();
      } else {
        throttle.next(next);
      }
      return;
    }
    if (saved instanceof Saved.Durable) {
      // A state is rewritten only to reclaim space, which the older checkpoint would keep occupied.
      boolean rewritten = stored.at(job.meta().lastIncluded()) != null;
      add(job.result());
      prune(rewritten || !keepsOlder() ? 1 : KEPT);
    }
    end(saved, done);
  }

  /** Measures again, because the last budget counts the new checkpoint's space as free. */
  private boolean keepsOlder() {
    List<StoredSnapshot> all = stored.all();
    return all.size() < KEPT
        || values.space().measure().keepsOlderCheckpoint(all.get(1).storedBytes());
  }

  private void add(StoredSnapshot file) {
    values.references().retain(file.position(), file.valueFiles());
    stored.add(file);
  }

  private void end(Saved saved, Consumer<Saved> done) {
    values.space().setInUseBytes(0);
    values.space().refresh();
    savedBytes.set(0);
    saving = false;
    done.accept(saved);
  }

  /** A snapshot of this position exists: it is not written again, only compared. */
  private static Saved sameAs(SnapshotFile before, StateCapture capture) {
    return before.hash().equals(capture.hash())
        ? new Saved.Durable(before)
        : new Saved.Differs(capture.hash(), before.hash());
  }

  /**
   * Deletes the older snapshot if the disk is too full; returns whether there is enough space now.
   */
  private boolean freeSpaceFor(Predicate<DiskBudget> fits) {
    if (!fits.test(values.space().measure())) {
      prune(1);
    }
    return fits.test(values.space().measure());
  }

  /**
   * Deletes the other snapshots once a peer's snapshot is durable. Those that a restart would
   * prefer to it are deleted even while they are being sent, which ends the sending.
   *
   * @throws IOException if one of these cannot be deleted: the fence must stay then
   */
  private void replaceAllBy(StoredSnapshot theirs) throws IOException {
    add(theirs);
    LogPosition position = theirs.position();
    for (StoredSnapshot other : stored.all()) {
      if (other.position().index() >= position.index() && !other.equals(theirs)) {
        delete(other);
      }
    }
    prune(1);
  }

  private void prune(int kept) {
    leftovers.retry();
    for (StoredSnapshot old : stored.beyond(kept)) {
      try {
        delete(old);
      } catch (IOException e) {
        warnings.accept("cannot delete an old snapshot: " + IoCause.of(e));
      }
    }
    values.space().setStoredBytes(newestStoredBytes());
    try {
      values.sweep();
    } catch (IOException e) {
      warnings.accept("cannot delete an unused value file: " + IoCause.of(e));
    }
  }

  /** If the file cannot be deleted, it stays in the list, to be deleted later. */
  private void delete(StoredSnapshot file) throws IOException {
    String name = SnapshotNames.of(file.position());
    stored.remove(file.position());
    try {
      disk.delete(name);
    } catch (IOException e) {
      stored.add(file);
      throw Shortages.of(e) != null
          ? e
          : new IOException("deletion of " + disk.describe(name) + ": " + IoCause.of(e), e);
    }
    disk.forceDirectory();
    values.references().release(file.position());
  }

  /**
   * Renames a damaged snapshot, so that no restart uses it. A reader that finds the damage late
   * must not quarantine the replacement, which may have the same name.
   */
  private void quarantine(@Nullable StoredSnapshot file, String what) {
    if (file == null || !stored.isCurrent(file)) {
      return;
    }
    damaged.incrementAndGet();
    // Even if the rename fails: a damaged checkpoint is never loaded.
    values.references().release(file.position());
    stored.remove(file.position());
    String name = SnapshotNames.of(file.position());
    try {
      if (!disk.exists(name)) {
        warnings.accept("the snapshot " + disk.describe(name) + " is missing");
        return;
      }
      Quarantine quarantine = new Quarantine(disk, warnings);
      quarantine.put(name, what);
      SnapshotFile newest = newest();
      if (newest != null) {
        quarantine.deleteOlder(newest.meta().lastIncluded().index());
      }
    } catch (IOException e) {
      warnings.accept("cannot quarantine a damaged snapshot: " + e.getMessage());
    }
  }
}
