package raftkv.storage.values;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.DiskBudget;
import raftkv.ports.ValueStore;
import raftkv.ports.Worker;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;
import raftkv.values.ValueScope;

/** Gives the loop access to the {@link ValueFiles}, through workers. */
public final class FileValueStore implements ValueStore {
  private final ValueFiles files;
  private final Worker loader;

  /** The loader needs a thread of its own. */
  public FileValueStore(ValueFiles files, Worker loader) {
    this.files = files;
    this.loader = reading(loader);
  }

  @Override
  public Pin pin() {
    return files.references().pin();
  }

  @Override
  public Worker reading(Worker worker) {
    return task -> {
      Pin pin = pin();
      worker.execute(
          () -> {
            try {
              ValueScope.run(handle -> Bytes.wrap(files.read(handle)), task);
            } finally {
              pin.release();
            }
          });
    };
  }

  @Override
  public Worker loader() {
    return loader;
  }

  @Override
  public byte[] readDirect(long location, ValueHandle handle) {
    return files.readDirect(location, handle);
  }

  @Override
  public @Nullable String directIoProblem() {
    return files.disk().directIoProblem();
  }

  @Override
  public @Nullable ValueHandle pollStored() {
    return files.stored.poll();
  }

  @Override
  public long fileBytes() {
    return files.totalBytes();
  }

  @Override
  public boolean hasExcess(long liveBytes, boolean diskFull) {
    // Files that are being sent cannot be deleted, so only a full disk is worth an attempt.
    return (diskFull || !files.references().hasTransfers())
        && ReclaimPolicy.hasExcess(budget(), files.totalBytes(), liveBytes, diskFull);
  }

  @Override
  public void onDamage(Consumer<ValueHandle> listener) {
    files.onDamage(listener);
  }

  @Override
  public void enable() {
    files.references().enable();
  }

  @Override
  public void reserve(long checkpointBytes, long withoutHistoryBytes) {
    files.space().setCheckpointBytes(checkpointBytes, withoutHistoryBytes);
  }

  @Override
  public DiskBudget budget() {
    return files.space().last();
  }
}
