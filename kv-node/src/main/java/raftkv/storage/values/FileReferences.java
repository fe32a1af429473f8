package raftkv.storage.values;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import raftkv.ports.ValueStore;

/**
 * Knows which value files are in use. Nothing is counted per value: each checkpoint finds the files
 * of the live state by walking it, which begins a new generation. Values written since then are in
 * segments that the log still needs. Thread-safe, and never blocks.
 */
public final class FileReferences {
  private final Map<Object, Set<Long>> byOwner = new LinkedHashMap<>();

  /** For each file, the last generation in which the live state may have referred to it. */
  private final Map<Long, Long> lastUsed = new LinkedHashMap<>();

  /** The number of readers by the generation in which they began. */
  private final TreeMap<Long, Integer> readers = new TreeMap<>();

  private final Set<Object> transfers = new LinkedHashSet<>();
  private long generation;
  private long highest;

  /** Stays false below level 3, where the directory must not get value files. */
  private volatile boolean everUsed;

  FileReferences() {}

  /** Sets the files that a checkpoint, a transfer or a writer needs. */
  public synchronized void retain(Object owner, Set<Long> files) {
    byOwner.put(owner, new LinkedHashSet<>(files));
    files.forEach(this::taken);
  }

  /** Retains the files of a snapshot that is being sent, which can take minutes. */
  public synchronized void retainForTransfer(Object owner, Set<Long> files) {
    retain(owner, files);
    transfers.add(owner);
  }

  synchronized boolean hasTransfers() {
    return !transfers.isEmpty();
  }

  synchronized boolean isBeingSent(long file) {
    return transfers.stream()
        .anyMatch(owner -> byOwner.getOrDefault(owner, Collections.emptySet()).contains(file));
  }

  public synchronized void release(Object owner) {
    transfers.remove(owner);
    byOwner.remove(owner);
  }

  /** Begins a generation in which the live state refers to these files, and to the log's tail. */
  public synchronized void replaceLive(Set<Long> files) {
    generation++;
    long oldest = oldestGeneration();
    lastUsed.values().removeIf(used -> used < oldest);
    files.forEach(this::addLive);
  }

  /** Keeps a file at least until the next generation. */
  public synchronized void addLive(long file) {
    everUsed = true;
    lastUsed.put(file, generation);
  }

  /** From now on readers may hold values in the log, even if no checkpoint has any. */
  void enable() {
    everUsed = true;
  }

  synchronized ValueStore.Pin pin() {
    long pinned = generation;
    readers.merge(pinned, 1, Integer::sum);
    return () -> unpin(pinned);
  }

  private synchronized void unpin(long pinned) {
    readers.computeIfPresent(pinned, (any, count) -> count == 1 ? null : count - 1);
  }

  private long oldestGeneration() {
    return readers.isEmpty() ? generation : readers.firstKey();
  }

  synchronized boolean isNeeded(long file) {
    return lastUsed.getOrDefault(file, -1L) >= oldestGeneration()
        || byOwner.values().stream().anyMatch(files -> files.contains(file));
  }

  /** A reader of an earlier generation may hold values that no checkpoint has ever seen. */
  synchronized boolean claimSegment(long file) {
    if (everUsed && oldestGeneration() < generation) {
      lastUsed.merge(file, generation - 1, Math::max);
    }
    return isNeeded(file);
  }

  synchronized void taken(long file) {
    highest = Math.max(highest, file);
  }

  /** Returns an odd id above every id that is on disk or named by a checkpoint. */
  synchronized long nextFile() {
    highest = (highest + 1) | 1;
    return highest;
  }

  /** The highest file id that is on disk or named by a checkpoint. */
  public synchronized long highest() {
    return highest;
  }
}
