package raftkv.storage.values;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.ports.StateCapture;
import raftkv.raft.Bytes;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;
import raftkv.values.ValueReceiver;
import raftkv.values.ValueUnavailable;

/**
 * Prepares the values of a captured state for its checkpoint, like a copying garbage collector. The
 * first pass counts the live bytes of each file. The second lists the values of mostly dead files,
 * and those that are only in memory, which are then copied to new files in file order. Runs in
 * steps on the snapshot worker.
 */
public final class Reclamation implements AutoCloseable {
  private static final int STEP_BYTES = 2 << 20;
  private static final int STEP_BATCHES = 16;

  private record Source(ValueHandle handle, long location) {}

  private record Move(ValueHandle handle, long from, long to) {}

  private final ValueFiles files;
  private final StateCapture capture;
  private final ValueWriter writer;
  private final Map<Long, long[]> liveBytes = new TreeMap<>();
  private final Set<Long> inUse = new LinkedHashSet<>();

  /** The values to copy, by file. They take one reference each, beside their entries. */
  private final TreeMap<Long, List<ValueHandle>> selected = new TreeMap<>();

  /** The rest of the file that is being copied, in file order. */
  private final Queue<Source> toCopy = new ArrayDeque<>();

  private Iterator<List<ValueHandle>> batches;
  private long copiedBytes;

  /** The files to evacuate, including file 0 for values without a location. Null while counting. */
  private @Nullable Set<Long> victims;

  public Reclamation(ValueFiles files, StateCapture capture) {
    this.files = files;
    this.capture = capture;
    this.writer = new ValueWriter(files);
    this.batches = capture.valueHandles();
  }

  /** Does a bounded amount of work, and returns whether more is left. */
  public boolean step() throws IOException {
    if (victims == null) {
      count();
    } else {
      select(victims);
      if (!batches.hasNext()) {
        copy();
      }
    }
    return batches.hasNext() || hasMoreToCopy();
  }

  /** The files that the captured state refers to after the last step. */
  public Set<Long> filesInUse() {
    return inUse;
  }

  /** The size of the values that were copied so far. */
  public long copiedBytes() {
    return copiedBytes;
  }

  private void count() {
    for (int i = 0; i < STEP_BATCHES && batches.hasNext(); i++) {
      for (ValueHandle handle : batches.next()) {
        long file = ValueLocation.file(handle.location());
        liveBytes.computeIfAbsent(file, any -> new long[1])[0] += handle.length();
      }
    }
    if (!batches.hasNext() && !liveBytes.isEmpty()) {
      chooseVictims();
    }
  }

  private void chooseVictims() {
    List<ReclaimPolicy.Usage> candidates = new ArrayList<>();
    liveBytes.forEach((file, bytes) -> {
      // Files that are being sent cannot be deleted, so copies would only take more space.
      if (files.sizeOf(file) > 0 && !files.references().isBeingSent(file)) {
        candidates.add(new ReclaimPolicy.Usage(file, files.sizeOf(file), bytes[0]));
      }
    });
    victims = ReclaimPolicy.victims(files.space().measure(), candidates);
    if (liveBytes.containsKey(ValueLocation.file(ValueLocation.NONE))) {
      victims.add(ValueLocation.file(ValueLocation.NONE));
    }
    inUse.addAll(liveBytes.keySet());
    inUse.removeAll(victims);
    if (!victims.isEmpty()) {
      batches = capture.valueHandles();
    }
  }

  private void select(Set<Long> evacuated) {
    for (int i = 0; i < STEP_BATCHES && batches.hasNext(); i++) {
      for (ValueHandle handle : batches.next()) {
        long file = ValueLocation.file(handle.location());
        if (evacuated.contains(file)) {
          selected.computeIfAbsent(file, any -> new ArrayList<>()).add(handle);
        }
      }
    }
  }

  private boolean hasMoreToCopy() {
    return !toCopy.isEmpty() || !selected.isEmpty();
  }

  /** Versions can share a handle, which is copied only once. */
  private ValueHandle nextToCopy() {
    if (toCopy.isEmpty()) {
      selected.pollFirstEntry().getValue().stream()
          .distinct()
          .map(handle -> new Source(handle, handle.location()))
          .sorted(Comparator.comparingLong(Source::location))
          .forEach(toCopy::add);
    }
    return toCopy.remove().handle;
  }

  private void copy() throws IOException {
    List<Source> sources = new ArrayList<>();
    long bytes = 0;
    long spareBytes = hasMoreToCopy() ? spareBytes() : 0;
    while (bytes < STEP_BYTES && hasMoreToCopy()) {
      ValueHandle handle = nextToCopy();
      long from = handle.location();
      bytes += handle.length();
      if (bytes > spareBytes && from != ValueLocation.NONE) {
        inUse.add(ValueLocation.file(from));
      } else {
        sources.add(new Source(handle, from));
      }
    }
    Read read = new Read(new LinkedHashMap<>());
    files.readAll(sources.stream().map(Source::handle).toList(), read);
    List<Move> moves = new ArrayList<>();
    for (Source source : sources) {
      Bytes value = read.values.get(source.handle);
      if (value == null) {
        inUse.add(ValueLocation.file(source.location));
      } else {
        moves.add(new Move(source.handle, source.location, writer.append(value)));
        copiedBytes += value.length();
      }
    }
    writer.sync();
    moves.forEach(this::publish);
  }

  /** The disk may have filled since the victims were chosen, and the WAL may be taking more. */
  private long spareBytes() {
    long promised = files.space().preparingBytes();
    return files.space().measure().maxCopyBytes() - promised;
  }

  private void publish(Move move) {
    if (inUse.add(ValueLocation.file(move.to))) {
      files.references().addLive(ValueLocation.file(move.to));
    }
    move.handle.move(move.from, move.to);
    if (move.from == ValueLocation.NONE) {
      files.stored.add(move.handle);
    }
  }

  @Override
  public void close() {
    writer.close();
  }

  private record Read(Map<ValueHandle, Bytes> values) implements ValueReceiver {
    @Override
    public void accept(ValueHandle handle, Bytes value) {
      values.put(handle, value);
    }

    @Override
    public void failed(ValueHandle handle, ValueUnavailable failure) {
      // The read has reported any damage. The value stays where it is until it is repaired.
    }
  }
}
