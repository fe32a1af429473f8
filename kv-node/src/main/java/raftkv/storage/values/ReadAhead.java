package raftkv.storage.values;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;
import raftkv.values.ValueReceiver;
import raftkv.values.ValueUnavailable;

/**
 * Reads the values of a snapshot, which needs them in key order (ADR 114). While they are in the
 * page cache, it reads each when it is asked for, and holds nothing. After several slow reads it
 * opens a window on the next values, and sweeps over the files again and again to load them.
 *
 * <pre>
 *   listed --&gt; waiting --the sweep passes its location--&gt; loaded --&gt; taken by the reader
 * </pre>
 *
 * <p>The more values wait, the more of them are neighbors on disk, and the fewer reads they need.
 * Each value that is loaded makes room for another to wait, as in replacement selection. So one
 * sweep loads about twice as much as the window's heap can hold.
 *
 * <p>A value that the window lacks, for whatever reason, is read alone. For one thread, except that
 * any thread may drop the window.
 */
public final class ReadAhead implements AutoCloseable {
  /** The window opens after this many slow reads, unless they are rare. */
  private static final int SLOW_READS = 8;

  /** So many fast reads make up for a slow one, which may only have lost the processor. */
  private static final int FAST_READS_PER_SLOW = 16;

  /** On a slow volume, the first sweep takes longer than a receiver waits for the next piece. */
  private static final long NANOS_PER_PIECE = 2_000_000_000L;

  private static final long MIN_WINDOW_BYTES = 2L * ValueBatch.MAX_READ_BYTES;
  private static final int BATCH_VALUES = 1_024;

  /** The heap for a {@link Slot}. An eighth of a window's heap is for these. */
  private static final int SLOT_BYTES = 192;

  private final ValueFiles files;
  private final ReadResources resources;
  private final Supplier<Iterator<List<ValueHandle>>> order;
  private volatile @Nullable Window window;
  private int slowness;

  /** The time for reading ahead counts from its first use in a piece. */
  private boolean hasDeadline;

  private long deadlineNanos;

  /**
   * Creates a reader, which must be closed.
   *
   * @param order lists the values in the order in which they will be read, in batches of bounded
   *     work. The reader may leave some out
   */
  public ReadAhead(ValueFiles files, Supplier<Iterator<List<ValueHandle>>> order) {
    this.files = files;
    this.resources = files.resources();
    this.order = order;
  }

  /** Renews the time that the next reads may spend on values that are needed only later. */
  public void beginPiece() {
    hasDeadline = false;
  }

  /** As {@link ValueFiles#read}. */
  public byte[] read(ValueHandle handle) {
    Window open = window;
    byte[] value = open != null && gains(handle) ? open.take(handle) : null;
    if (value == null) {
      long start = resources.nowNanos();
      value = files.read(handle);
      if (open == null && gains(handle)) {
        openIfCold(resources.wasSlow(start, value.length));
      }
    }
    return value;
  }

  /** A large value is read at the volume's speed anyway. */
  private static boolean gains(ValueHandle handle) {
    return handle.length() < ValueBatch.MAX_READ_BYTES && handle.location() != ValueLocation.NONE;
  }

  private void openIfCold(boolean readWasSlow) {
    slowness = Math.max(0, slowness + (readWasSlow ? FAST_READS_PER_SLOW : -1));
    if (slowness >= SLOW_READS * FAST_READS_PER_SLOW) {
      slowness = 0;
      long heapBytes = resources.claimHeap(this);
      window = heapBytes < MIN_WINDOW_BYTES ? null : new Window(heapBytes);
    }
  }

  /** Returns false if the time of this piece is up. */
  private boolean takeTime() {
    if (!hasDeadline) {
      hasDeadline = true;
      deadlineNanos = resources.nowNanos() + NANOS_PER_PIECE;
    }
    return resources.nowNanos() - deadlineNanos < 0;
  }

  /** The most heap that the window will take. */
  long claimedBytes() {
    Window open = window;
    return open == null ? 0 : open.heapBytes;
  }

  void dropWindow() {
    window = null;
  }

  @Override
  public void close() {
    dropWindow();
    resources.releaseHeap(this);
  }

  /** A value in the window. Versions that share a value have a slot each. */
  private static final class Slot {
    static final Comparator<Slot> FILE_ORDER =
        Comparator.<Slot>comparingLong(slot -> slot.handle.location())
            .thenComparingLong(slot -> slot.number);

    /** A copy, whose location does not change. */
    final ValueHandle handle;

    final long number;
    int @Nullable [] pages;
    boolean loaded;
    boolean failed;

    Slot(ValueHandle original, long number) {
      this.handle = new ValueHandle(original.location(), original.length(), original.checksum());
      this.number = number;
    }

    int pageCount() {
      return Pages.countFor(handle.length());
    }
  }

  private final class Window implements ValueReceiver {
    private final long heapBytes;
    private final Pages pages;
    private final Iterator<List<ValueHandle>> unlisted = order.get();
    private final Queue<ValueHandle> listed = new ArrayDeque<>();

    /** All slots, in the reader's order. */
    private final Queue<Slot> slots = new ArrayDeque<>();

    private final TreeSet<Slot> waiting = new TreeSet<>(Slot.FILE_ORDER);
    private final Map<ValueHandle, Slot> inBatch = new HashMap<>();
    private ValueBatch batch = new ValueBatch(files, List.of(), this);

    /** Where the sweep is; null at its beginning. */
    private @Nullable Slot swept;

    private long slotCount;
    private long waitingPages;
    private long sweptPages;

    Window(long heapBytes) {
      this.heapBytes = heapBytes;
      this.pages = new Pages(heapBytes / 8 * 7);
    }

    /** Returns null if the value is not listed, has failed, or is not loaded in time. */
    byte @Nullable [] take(ValueHandle handle) {
      if (!skipTo(handle.location())) {
        return null;
      }
      Slot slot = slots.element();
      boolean progresses = true;
      while (progresses && !slot.loaded && !slot.failed) {
        progresses = takeTime() && sweep();
      }
      boolean isSame =
          slot.handle.length() == handle.length() && slot.handle.checksum() == handle.checksum();
      byte[] value =
          slot.loaded && isSame && slot.pages != null
              ? pages.read(slot.pages, handle.length())
              : null;
      removeFirst();
      return value;
    }

    /** Drops what the reader has left out, and returns whether the first slot is that value's. */
    private boolean skipTo(long location) {
      while (!slots.isEmpty() && slots.element().handle.location() != location) {
        removeFirst();
      }
      while (slots.isEmpty() && listMore()) {
        ValueHandle next = listed.remove();
        if (next.location() == location) {
          addSlot(next);
        }
      }
      return !slots.isEmpty();
    }

    /** Returns false at the end of the list, or if the time is up. */
    private boolean listMore() {
      while (listed.isEmpty() && unlisted.hasNext() && takeTime()) {
        unlisted.next().stream().filter(ReadAhead::gains).forEach(listed::add);
      }
      return !listed.isEmpty();
    }

    private void addSlot(ValueHandle handle) {
      Slot slot = new Slot(handle, slotCount++);
      if (gains(slot.handle)) {
        slots.add(slot);
        waiting.add(slot);
        waitingPages += slot.pageCount();
      }
    }

    private void removeFirst() {
      Slot slot = slots.remove();
      if (slot.pages == null) {
        waiting.remove(slot);
        waitingPages -= slot.pageCount();
      } else {
        inBatch.remove(slot.handle);
        pages.release(slot.pages);
      }
    }

    /** Reads one value or wave. Returns false if the reader has to free some pages first. */
    private boolean sweep() {
      if (!batch.hasNext()) {
        addSlots();
        batch = batch.followedBy(nextValues());
      }
      boolean hasRoom = batch.hasNext();
      if (hasRoom) {
        batch.step();
      }
      return hasRoom;
    }

    /**
     * In the steady state, as many values are loaded as are waiting. But the reader can take none
     * during the first sweep, which loads 1.7 times as many. So the number starts lower.
     */
    private void addSlots() {
      long limit = Math.min(pages.capacity() / 10 * 9L, pages.capacity() / 2 + sweptPages / 8);
      while (waitingPages < limit && slots.size() < heapBytes / 8 / SLOT_BYTES && listMore()) {
        addSlot(listed.remove());
      }
    }

    /** Reserves pages for the next waiting values in file order. */
    private List<ValueHandle> nextValues() {
      List<ValueHandle> handles = new ArrayList<>();
      long endPages = sweptPages + pages.capacity() / 16;
      Slot slot = swept == null ? null : waiting.higher(swept);
      slot = slot == null && !waiting.isEmpty() ? waiting.first() : slot;
      for (; slot != null && slot.pageCount() <= pages.free(); slot = waiting.higher(slot)) {
        waiting.remove(slot);
        waitingPages -= slot.pageCount();
        sweptPages += slot.pageCount();
        slot.pages = pages.reserve(slot.pageCount());
        inBatch.put(slot.handle, slot);
        handles.add(slot.handle);
        swept = slot;
        if (handles.size() == BATCH_VALUES || sweptPages >= endPages) {
          break;
        }
      }
      return handles;
    }

    @Override
    public boolean wants(ValueHandle handle) {
      return inBatch.containsKey(handle);
    }

    @Override
    public void accept(ValueHandle handle, Bytes value) {
      Slot slot = inBatch.remove(handle);
      if (slot != null && slot.pages != null) {
        pages.write(slot.pages, value);
        slot.loaded = true;
      }
    }

    /** The reader will try it again, and get the failure itself. */
    @Override
    public void failed(ValueHandle handle, ValueUnavailable failure) {
      Slot slot = inBatch.remove(handle);
      if (slot != null) {
        slot.failed = true;
      }
    }
  }
}
