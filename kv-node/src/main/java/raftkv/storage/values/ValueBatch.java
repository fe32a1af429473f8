package raftkv.storage.values;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;
import raftkv.values.ValueReceiver;
import raftkv.values.ValueUnavailable;

/**
 * Reads many values at the speed of the page cache if they are in it, and at that of the volume if
 * not (ADR 114). For one thread.
 *
 * <pre>
 *   one value at a time --- a read was slow ---&gt; waves
 *            ^                                     |
 *            +------ no read of a wave was slow ---+
 * </pre>
 *
 * <p>The first slow read puts the remaining values in file order. A wave merges neighbors into one
 * read, and has several reads in flight. It is only a shortcut: a value that it does not find
 * intact is read again by {@link ValueFiles#read}, which alone reports damage.
 */
final class ValueBatch {
  /** A cloud volume transfers about this much in the time that another read would take. */
  private static final int MAX_GAP_BYTES = 40 << 10;

  /** What is read around a value if {@link ValueReceiver#expectsMore}. */
  private static final int BLOCK_BYTES = 64 << 10;

  /** Volumes split larger reads. */
  static final int MAX_READ_BYTES = 256 << 10;

  /** The location is fixed here, because that of a handle can change while they are sorted. */
  private record Placed(long location, ValueHandle handle) {}

  private final ValueFiles files;
  private final ReadResources resources;
  private final List<ValueHandle> handles;
  private final ValueReceiver receiver;
  private final byte[][] buffers = new byte[ReadResources.DEPTH][];

  /** Replaces {@link #handles} after the first slow read. */
  private @Nullable List<Placed> inFileOrder;

  private int next;
  private boolean cold;

  /** The value whose slow read has begun the next wave. */
  private @Nullable ValueHandle missed;

  ValueBatch(ValueFiles files, List<ValueHandle> handles, ValueReceiver receiver) {
    this.files = files;
    this.resources = files.resources();
    this.handles = handles;
    this.receiver = receiver;
  }

  /** Returns a batch that goes on as this one has ended: with waves, or without. */
  ValueBatch followedBy(List<ValueHandle> others) {
    ValueBatch following = new ValueBatch(files, others, receiver);
    System.arraycopy(buffers, 0, following.buffers, 0, buffers.length);
    following.cold = cold;
    return following;
  }

  boolean hasNext() {
    return next < (inFileOrder == null ? handles : inFileOrder).size();
  }

  /** Reads one value or one wave, and returns whether that had to wait for the device. */
  boolean step() {
    cold = cold ? readWave(sorted()) : probe();
    return cold;
  }

  private boolean probe() {
    ValueHandle handle = inFileOrder == null ? handles.get(next) : inFileOrder.get(next).handle;
    next++;
    boolean slow = readAlone(handle);
    missed = slow ? handle : null;
    return slow;
  }

  private boolean readAlone(ValueHandle handle) {
    if (!receiver.wants(handle)) {
      return false;
    }
    long start = resources.nowNanos();
    byte[] value;
    try {
      value = files.read(handle);
    } catch (ValueUnavailable failure) {
      receiver.failed(handle, failure);
      return false;
    }
    boolean slow = resources.wasSlow(start, value.length);
    receiver.accept(handle, Bytes.wrap(value));
    return slow;
  }

  private List<Placed> sorted() {
    if (inFileOrder == null) {
      List<Placed> rest = new ArrayList<>(handles.size() - next);
      for (ValueHandle handle : handles.subList(next, handles.size())) {
        rest.add(new Placed(handle.location(), handle));
      }
      rest.sort(Comparator.comparingLong(Placed::location));
      inFileOrder = rest;
      next = 0;
    }
    return inFileOrder;
  }

  private boolean readWave(List<Placed> values) {
    List<Read> wave = plan(values);
    for (int i = 0; i < wave.size(); i++) {
      wave.get(i).buffer = buffer(i, wave.get(i).length());
    }
    resources.runTogether(wave);
    boolean slow = false;
    for (Read read : wave) {
      read.deliver();
      slow |= read.slow;
    }
    return slow;
  }

  private List<Read> plan(List<Placed> values) {
    List<Read> wave = new ArrayList<>();
    long location = missed == null ? ValueLocation.NONE : missed.location();
    if (location != ValueLocation.NONE && receiver.expectsMore()) {
      wave.add(new Read(location));
    }
    missed = null;
    int depth = resources.depth();
    for (; next < values.size(); next++) {
      Placed value = values.get(next);
      if (value.location == ValueLocation.NONE) {
        readAlone(value.handle);
      } else if (receiver.wants(value.handle) && !add(value, wave, depth)) {
        break;
      }
    }
    return wave;
  }

  /** Returns false if the wave is full, which it is with half as many reads of the largest size. */
  private boolean add(Placed value, List<Read> wave, int depth) {
    if (wave.isEmpty() || !wave.getLast().reaches(value)) {
      long bytes = wave.stream().mapToLong(Read::length).sum();
      if (wave.size() == depth || bytes + BLOCK_BYTES > (long) depth * MAX_READ_BYTES / 2) {
        return false;
      }
      wave.add(new Read(value.location));
    }
    wave.getLast().add(value);
    return true;
  }

  /**
   * The waves of a batch share their buffers, or a backup would allocate several times its size.
   */
  private byte[] buffer(int slot, int bytes) {
    if (bytes > MAX_READ_BYTES) {
      return new byte[bytes];
    }
    if (buffers[slot] == null || buffers[slot].length < bytes) {
      buffers[slot] = new byte[bytes];
    }
    return buffers[slot];
  }

  /** One read of a wave. Its bounds are locations, so those in different files are far apart. */
  private final class Read implements Runnable {
    private final List<Placed> values = new ArrayList<>();
    private final long start;
    private long end;
    private byte[] buffer = new byte[0];
    private int count;
    private boolean slow;

    Read(long location) {
      start = blockStart(location);
      end = blockEnd(location);
    }

    private long blockStart(long location) {
      return receiver.expectsMore() ? location - location % BLOCK_BYTES : location;
    }

    private long blockEnd(long location) {
      return receiver.expectsMore() ? blockStart(location) + BLOCK_BYTES : location;
    }

    private long endWith(Placed value) {
      long valueEnd = value.location + value.handle.length();
      return Math.max(end, Math.max(valueEnd, blockEnd(value.location)));
    }

    boolean reaches(Placed value) {
      return value.location >= start
          && blockStart(value.location) - end <= MAX_GAP_BYTES
          && endWith(value) - start <= MAX_READ_BYTES;
    }

    void add(Placed value) {
      end = endWith(value);
      values.add(value);
    }

    int length() {
      return (int) (end - start);
    }

    @Override
    public void run() {
      long begun = resources.nowNanos();
      count = files.readUnverified(start, ByteBuffer.wrap(buffer, 0, length()));
      slow = resources.wasSlow(begun, count);
    }

    void deliver() {
      for (Placed value : values) {
        int from = (int) (value.location - start);
        int to = from + value.handle.length();
        if (to > count || !ValueFiles.isIntact(Bytes.wrap(buffer, from, to - from), value.handle)) {
          readAlone(value.handle);
        } else if (receiver.wants(value.handle)) {
          receiver.accept(value.handle, Bytes.wrap(Arrays.copyOfRange(buffer, from, to)));
        }
      }
    }
  }
}
