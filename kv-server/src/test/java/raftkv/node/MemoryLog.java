package raftkv.node;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ExitCode;
import raftkv.ports.LogCapacity;
import raftkv.ports.LogFiles;
import raftkv.ports.LogStore;
import raftkv.ports.Shortage;
import raftkv.ports.StorageFailure;
import raftkv.raft.DurableState;
import raftkv.raft.HardState;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;
import raftkv.raft.SnapshotMeta;
import raftkv.raft.Write;

/** A log in memory. Writes become durable after a delay; others are lost when the process dies. */
public final class MemoryLog {
  private final VirtualTime time;
  private HardState hardState = HardState.BLANK;
  private final List<LogEntry> entries = new ArrayList<>();
  private long commitIndex;

  /** The duration of a force. */
  public long forceNanos = 200_000;

  private LogPosition base = LogPosition.ZERO;

  /**
   * The number of entries in a file, and the size of a file, which does not depend on the entries.
   */
  int fileEntries = 1 << 20;

  long fileBytes = 1 << 20;

  /** The size of the disk, which limits the number of files. */
  long diskBytes = Long.MAX_VALUE;

  long freeDiskBytes = Long.MAX_VALUE;

  /** The capacity that is reported while the disk is not full. */
  public LogCapacity room = LogCapacity.FREE;

  /** The shortage that the log reports. */
  @Nullable public Shortage shortage;

  /** Whether forces hang. */
  public boolean hangs;

  /** The index of an entry that cannot be loaded, or 0. */
  long damagedIndex;

  /** The duration of a load, which returns up to ten entries. */
  long loadNanos = 100_000;

  private Store current;

  MemoryLog(VirtualTime time) {
    this.time = time;
  }

  DurableState durable(@Nullable SnapshotMeta snapshot) {
    return new DurableState(hardState, base, snapshot, List.copyOf(entries), commitIndex);
  }

  DurableState durable() {
    return durable(null);
  }

  /** The position before the first stored entry. */
  LogPosition base() {
    return base;
  }

  /** Opens the log for a new process. */
  Store open(LogStore.Listener listener) {
    current = new Store(listener);
    return current;
  }

  /** Discards writes that are not durable, because the process has died. */
  void crash() {
    current.dead = true;
  }

  void wipe() {
    hardState = HardState.BLANK;
    base = LogPosition.ZERO;
    entries.clear();
    commitIndex = 0;
  }

  public void unhang() {
    hangs = false;
    current.forceLater();
  }

  public void fail(StorageFailure failure) {
    current.listener.failed(failure);
  }

  LogFiles files() {
    return current.files();
  }

  private long[] begins() {
    long last = entries.isEmpty() ? base.index() : entries.get(entries.size() - 1).index();
    return LongStream.rangeClosed(base.index(), Math.max(base.index(), last - 1))
        .filter(index -> index == base.index() || index % fileEntries == 0)
        .toArray();
  }

  private void apply(Write write) {
    hardState = write.hardState();
    SnapshotMeta reset = write.reset();
    if (reset != null) {
      entries.clear();
      base = reset.lastIncluded();
    }
    if (write.cutAt() > 0) {
      entries.removeIf(entry -> entry.index() >= write.cutAt());
    }
    entries.addAll(write.entries());
    commitIndex = write.commitIndex();
  }

  /** The log as one process uses it. */
  final class Store implements LogStore {
    private final Listener listener;
    private final List<Write> queued = new ArrayList<>();
    private boolean dead;
    private boolean forcing;
    private long unwritten;

    private Store(Listener listener) {
      this.listener = listener;
    }

    @Override
    public void append(Write write) {
      queued.add(write);
      unwritten += write.entries().stream().mapToLong(LogEntry::sizeBytes).sum();
      forceLater();
    }

    private void forceLater() {
      if (!forcing && !hangs && !queued.isEmpty()) {
        forcing = true;
        List<Write> batch = List.copyOf(queued);
        queued.clear();
        time.after(forceNanos, () -> forced(batch));
      }
    }

    private void forced(List<Write> batch) {
      if (dead) {
        return;
      }
      batch.forEach(MemoryLog.this::apply);
      forcing = false;
      unwritten = 0;
      for (Write write : queued) {
        unwritten += write.entries().stream().mapToLong(LogEntry::sizeBytes).sum();
      }
      listener.persisted(batch.get(batch.size() - 1).ticket());
      forceLater();
    }

    @Override
    public void compact(long throughIndex) {
      while (!entries.isEmpty() && entries.get(0).index() <= throughIndex) {
        base = entries.remove(0).position();
      }
    }

    @Override
    public void load(LogSpan span, int maxBytes, Consumer<Loaded> done) {
      List<LogEntry> page =
          entries.stream()
              .filter(entry -> span.contains(entry.position()))
              .takeWhile(entry -> entry.index() != damagedIndex)
              .limit(10)
              .toList();
      StorageFailure failure =
          page.isEmpty() ? new StorageFailure(ExitCode.DAMAGED, "the log is damaged") : null;
      time.after(loadNanos, () -> done.accept(new Loaded(page, failure)));
    }

    @Override
    public long indexBefore(long throughIndex, long entryBytes) {
      long bytes = 0;
      for (int i = (int) Math.min(entries.size(), throughIndex - base.index()) - 1; i >= 0; i--) {
        bytes += entries.get(i).sizeBytes();
        if (bytes >= entryBytes) {
          return entries.get(i).index();
        }
      }
      return base.index();
    }

    @Override
    public LogFiles files() {
      return new LogFiles(fileBytes, begins());
    }

    @Override
    public long freeDiskBytes() {
      return freeDiskBytes;
    }

    @Override
    public LogCapacity room(long moreBytes) {
      return files().bytes() > diskBytes ? LogCapacity.RESERVE : room;
    }

    @Override
    public @Nullable Shortage shortage() {
      return shortage;
    }

    @Override
    public long unwrittenBytes() {
      return unwritten;
    }

    @Override
    public void close() {
      dead = true;
    }
  }
}
