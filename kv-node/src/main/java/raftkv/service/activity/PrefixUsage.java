package raftkv.service.activity;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import raftkv.raft.Bytes;
import raftkv.state.ReadView;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Rejection;
import raftkv.state.store.KvView;

/**
 * The space that the folders under a prefix take, from the lengths in the key index and the
 * history. It reads no value.
 *
 * <p>Entries are visited in key order, so a folder is complete once a key outside it comes. Only
 * the open folders and the largest complete ones are kept, and a reference to each old version.
 */
public final class PrefixUsage {
  /** A slash after this many bytes does not make a folder. This bounds the size of a response. */
  static final int MAX_FOLDER_BYTES = 1_024;

  private static final Comparator<Folder> LARGEST_FIRST =
      Comparator.<Folder>comparingLong(folder -> -(folder.liveBytes + folder.historyBytes))
          .thenComparing((a, b) -> Arrays.compareUnsigned(a.key, 0, a.length, b.key, 0, b.length));

  /** The sums of one folder. Bytes are those of keys and values. */
  public static final class Folder {
    private final byte[] key;
    private final int length;
    private long keys;
    private long liveBytes;
    private long historyVersions;
    private long historyBytes;

    private Folder(byte[] key, int length) {
      this.key = key;
      this.length = length;
    }

    private boolean contains(byte[] other) {
      return other.length >= length && Arrays.equals(key, 0, length, other, 0, length);
    }

    private void add(KvEntry entry, boolean isLive) {
      if (isLive) {
        keys++;
        liveBytes += entry.sizeBytes();
      } else {
        historyVersions++;
        historyBytes += entry.sizeBytes();
      }
    }

    public byte[] prefix() {
      return Arrays.copyOf(key, length);
    }

    public long keys() {
      return keys;
    }

    public long liveBytes() {
      return liveBytes;
    }

    public long historyVersions() {
      return historyVersions;
    }

    public long historyBytes() {
      return historyBytes;
    }
  }

  private final Folder total;
  private final int depth;
  private final int limit;

  /** The folders that contain the last key, innermost first. */
  private final Deque<Folder> open = new ArrayDeque<>();

  private final PriorityQueue<Folder> largest = new PriorityQueue<>(LARGEST_FIRST.reversed());
  private long omitted;
  private int nextVersion;

  private PrefixUsage(byte[] prefix, int depth, int limit) {
    this.total = new Folder(prefix, prefix.length);
    this.depth = depth;
    this.limit = limit;
  }

  /**
   * Sums the entries under a prefix. It always moves to the read worker.
   *
   * @param limit the number of folders to keep
   */
  public static PrefixUsage of(ReadView view, Bytes prefix, int depth, int limit) throws Rejection {
    view.requireCaptured();
    KeyRange range = KeyRange.prefix(prefix);
    List<KvEntry> versions = view.oldVersions(range);
    versions.sort(Comparator.comparing(KvEntry::keyArray, Arrays::compareUnsigned));
    PrefixUsage usage = new PrefixUsage(range.from(), depth, limit);
    KvView entries = view.entriesAt(0);
    view.spend(entries.count(range));
    entries.scan(
        range,
        false,
        entry -> {
          usage.addVersionsBefore(entry.keyArray(), versions);
          usage.add(entry, true);
          return true;
        });
    versions.subList(usage.nextVersion, versions.size()).forEach(old -> usage.add(old, false));
    usage.open.forEach(usage::close);
    return usage;
  }

  private void addVersionsBefore(byte[] key, List<KvEntry> versions) {
    while (nextVersion < versions.size()
        && Arrays.compareUnsigned(versions.get(nextVersion).keyArray(), key) < 0) {
      add(versions.get(nextVersion++), false);
    }
  }

  private void add(KvEntry entry, boolean isLive) {
    byte[] key = entry.keyArray();
    while (!open.isEmpty() && !open.element().contains(key)) {
      close(open.pop());
    }
    int length = Folders.end(key, total.length, Math.min(key.length, MAX_FOLDER_BYTES), depth);
    if (open.isEmpty() || open.element().length != length) {
      open.push(new Folder(key, length));
    }
    open.element().add(entry, isLive);
    total.add(entry, isLive);
  }

  private void close(Folder folder) {
    largest.add(folder);
    if (largest.size() > limit) {
      largest.remove();
      omitted++;
    }
  }

  /** The largest folders, largest first. Each key counts in only one folder. */
  public List<Folder> folders() {
    return largest.stream().sorted(LARGEST_FIRST).toList();
  }

  /** The sums of all folders, including the omitted ones. */
  public Folder total() {
    return total;
  }

  public long omittedFolders() {
    return omitted;
  }
}
