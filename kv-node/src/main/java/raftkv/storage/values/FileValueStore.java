package raftkv.storage.values;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.DiskBudget;
import raftkv.ports.ValueStore;
import raftkv.ports.Worker;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;
import raftkv.values.ValueReceiver;
import raftkv.values.ValueScope;

/** Gives the loop access to the {@link ValueFiles}, through workers. */
public final class FileValueStore implements ValueStore {
  private final ValueFiles files;
  private final Worker loader;
  private final Worker fetcher;
  private final ValueScope.Source source = new FileSource();

  /**
   * Creates the store.
   *
   * @param loader a thread of its own
   * @param fetcher runs several tasks at a time
   */
  public FileValueStore(ValueFiles files, Worker loader, Worker fetcher) {
    this.files = files;
    this.loader = reading(loader);
    this.fetcher = reading(fetcher);
  }

  @Override
  public Pin pin() {
    return files.references().pin();
  }

  @Override
  public Worker reading(Worker worker) {
    return task -> {
      Pin pin = pin();
      worker.execute(() -> {
        try {
          ValueScope.run(source, task);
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
  public Worker fetcher() {
    return fetcher;
  }

  @Override
  public void limitReadAhead(long heapBytes) {
    files.resources().limitHeap(heapBytes);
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
  public void reserve(long checkpointBytes, long valueBytes, long maxSessionBytes) {
    files.space().setCheckpointBytes(checkpointBytes, valueBytes, maxSessionBytes);
  }

  @Override
  public DiskBudget budget() {
    return files.space().last();
  }

  private final class FileSource implements ValueScope.Source {
    @Override
    public Bytes find(ValueHandle handle) {
      return Bytes.wrap(files.read(handle));
    }

    @Override
    public boolean loadAll(List<ValueHandle> handles, ValueReceiver receiver) {
      return files.readAll(handles, receiver);
    }
  }
}
