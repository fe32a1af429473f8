package raftkv.bucket;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.Base;
import raftkv.archive.FileName;

/**
 * Decides what a cluster's directory in a bucket can restore. The restore, the drill, the off-site
 * lag and {@code --keep} all use this listing (ADR 123). The archiver reads fewer headers, so it
 * can miss a reason to refuse.
 *
 * <p>A restore takes the archive if there is a base, and otherwise the single backup with the
 * highest index. The last step is {@link #newer}: the restore refuses if anything that was listed
 * may be newer than that, unless the operator has chosen a point or a file.
 *
 * <p>One thread lists, and any may record uploads and deletions.
 */
public final class Contents {
  /** Each costs a request, which would delay the archiver's uploads. */
  private static final int SURVEYED_HEADERS = 100;

  /** More than a segment has. */
  private static final long MAX_SEGMENT_ENTRIES = 1 << 26;

  public final Holdings readable = new Holdings();
  public final Holdings cold = new Holdings();

  /** They replace no other object, and count as absent in {@link #endIndex}. */
  public final Map<FileName, Long> suspects = new HashMap<>();

  private List<SingleBackup> backups = List.of();

  /** When the archive last got an object, by the server's clock. */
  private volatile Instant archived = Instant.EPOCH;

  private int maxHeaders = SURVEYED_HEADERS;

  /** Reads the header of every single backup, and not only of the last uploads. */
  public static Contents forRestore() {
    Contents contents = new Contents();
    contents.maxHeaders = Integer.MAX_VALUE;
    return contents;
  }

  /**
   * A local archive with single backups in it, such as a downloaded bucket. File times do not
   * count.
   *
   * @param cluster whose files count; null for the only cluster
   * @return empty if there is no single backup, or a cluster has to be chosen first
   */
  public static Contents of(Path directory, @Nullable String cluster) throws IOException {
    Contents contents = new Contents();
    List<SingleBackup> all = SingleBackup.in(directory);
    if (all.isEmpty()) {
      return contents;
    }
    Archive archive = Archive.survey(directory, Objects.requireNonNullElse(cluster, ""), Set.of());
    if (cluster != null || archive.clusterIds().size() == 1) {
      archive.chains().forEach(chain -> contents.add(FileName.ofBase(chain.base().index()), 0));
      archive.log().forEach(segment -> contents.add(segment.name(), 0));
      contents.backups =
          all.stream()
              .filter(one -> cluster == null || mayBeOf(cluster, directory.resolve(one.name())))
              .toList();
    }
    return contents;
  }

  private static boolean mayBeOf(String cluster, Path backup) {
    try {
      return Base.open(backup).clusterId().equals(cluster);
    } catch (IOException unreadable) {
      return true;
    }
  }

  /**
   * Lists the directory, once.
   *
   * @param earlier the last listing, or an empty one. Its older log is taken over
   * @param firstIndex the log is listed from here, or from the newest base if that is earlier
   */
  public void list(
      ObjectStore store,
      BucketUrl directory,
      Set<String> suspectNames,
      Contents earlier,
      long firstIndex)
      throws IOException {
    Lister lister = new Lister(store, directory, suspectNames);
    backups = SingleBackup.list(store, directory, maxHeaders, earlier.backups);
    store.list(directory, "base-", "", lister);
    List<Long> bases =
        files().keySet().stream()
            .filter(FileName::isBase)
            .map(FileName::lastIndex)
            .sorted()
            .toList();
    long from = Math.min(firstIndex, earlier.held().startOfLogAfter(readable.newestBaseIndex()));
    readable.addLogBefore(from, earlier.readable);
    cold.addLogBefore(from, earlier.cold);
    lister.listLog(from);
    for (long base : bases) {
      if (base >= from) {
        lister.findLogAt(base);
      }
    }
  }

  /**
   * SeaweedFS silently ends a listing at a long run of delete markers, such as pruning leaves. So
   * the log is also sought after the last segment, and at each base that it has not reached.
   */
  private final class Lister implements ObjectStore.Visitor {
    private final ObjectStore store;
    private final BucketUrl directory;
    private final Set<String> suspectNames;
    private String last = "";

    Lister(ObjectStore store, BucketUrl directory, Set<String> suspectNames) {
      this.store = store;
      this.directory = directory;
      this.suspectNames = suspectNames;
    }

    void listLog(long firstIndex) throws IOException {
      last = FileName.ofSegment(firstIndex, 0).toString();
      for (String after = ""; after.compareTo(last) < 0; ) {
        after = last;
        store.list(directory, "log-", after, this);
      }
    }

    /** The segment that continues a base may begin long before it. */
    void findLogAt(long base) throws IOException {
      for (long back = 0; back < MAX_SEGMENT_ENTRIES; back = 4 * back + 1) {
        if (Math.max(readable.reachOfLogAt(base), cold.reachOfLogAt(base)) < base - back) {
          listLog(base + 1 - back);
        }
      }
    }

    @Override
    public boolean visit(ObjectStore.Item item) {
      last = item.name();
      FileName name = FileName.parse(last);
      if (name != null && suspectNames.contains(last)) {
        suspects.put(name, item.sizeBytes());
      } else if (name != null) {
        (item.isCold() ? cold : readable).add(name, item.sizeBytes());
        onStored(item.stored());
      }
      return true;
    }
  }

  /** Records an upload, which is later than all that was listed. */
  public void add(FileName name, long sizeBytes) {
    readable.add(name, sizeBytes);
    cold.remove(name);
    onStored(Instant.MAX);
  }

  private synchronized void onStored(Instant time) {
    archived = time.isAfter(archived) ? time : archived;
  }

  public void remove(FileName name) {
    readable.remove(name);
    cold.remove(name);
  }

  /** What need not be uploaded: only the chains before the newest may be in cold storage. */
  public Holdings held() {
    Holdings held = new Holdings();
    long base = readable.newestBaseIndex();
    cold.sizes()
        .forEach((name, size) -> {
          if (name.lastIndex() <= base) {
            held.add(name, size);
          }
        });
    readable.sizes().forEach(held::add);
    held.addLogBefore(Long.MAX_VALUE, readable);
    return held;
  }

  /** What a restore chooses from. It needs no cold segment whose entries were uploaded again. */
  public Map<FileName, Long> files() {
    Map<FileName, Long> files = cold.sizes();
    files.keySet().removeIf(name -> !name.isBase() && readable.hasLogOf(name));
    files.putAll(readable.sizes());
    files.putAll(suspects);
    return files;
  }

  /** The bases first, since log without a base is what pruning leaves anyway. */
  public List<FileName> filesBefore(long index) {
    return Stream.of(files().keySet(), readable.segments(), cold.segments())
        .<FileName>flatMap(Collection::stream)
        .filter(name -> name.lastIndex() < index)
        .distinct()
        .sorted(Comparator.comparing(FileName::toString))
        .toList();
  }

  public boolean isEmpty() {
    return backups.isEmpty() && files().isEmpty();
  }

  /** 0 if there is no such backup. */
  public long sizeOfBackup(String name) {
    return backups.stream()
        .filter(backup -> backup.name().equals(name))
        .mapToLong(backup -> backup.item().sizeBytes())
        .sum();
  }

  public boolean hasBase() {
    return files().keySet().stream().anyMatch(FileName::isBase);
  }

  /** The highest index in the archive, even if it cannot be restored; 0 without an archive. */
  public long archiveIndex() {
    return files().keySet().stream().mapToLong(FileName::lastIndex).reduce(0, Math::max);
  }

  public @Nullable SingleBackup newestBackup() {
    return backups.isEmpty() ? null : SingleBackup.byIndex(backups).get(backups.size() - 1);
  }

  /**
   * The name of an object that may be newer than what a restore would take; null if there is none.
   * It has a higher index, or was made later and has a lower or unknown one, as after a rollback.
   */
  public @Nullable String newer() {
    SingleBackup newest = newestBackup();
    FileName last =
        files().keySet().stream().max(Comparator.comparingLong(FileName::lastIndex)).orElse(null);
    if (newest != null && last != null && !hasBase()) {
      boolean mayBeRolledBack =
          last.lastIndex() < newest.index() && newest.endedLongBefore(archived);
      if (last.lastIndex() > newest.index() || mayBeRolledBack) {
        return last.toString();
      }
    }
    SingleBackup rival = rival();
    return rival == null ? null : rival.name();
  }

  /** The same among the single backups. */
  public @Nullable SingleBackup rival() {
    SingleBackup newest = newestBackup();
    if (newest == null) {
      return null;
    }
    if (!hasBase()) {
      Instant stored = newest.item().stored();
      return backups.stream()
          .filter(other -> other.index() < newest.index())
          .filter(other -> other.beganAfter(stored) || other.isNamedAfter(newest))
          .reduce((earlier, later) -> later)
          .orElse(null);
    }
    long end = archiveIndex();
    SingleBackup last = backups.getLast();
    boolean mayBeRolledBack = (last.index() < end || !last.isRead()) && last.beganAfter(archived);
    return mayBeRolledBack ? last : newest.index() > end ? newest : null;
  }

  /** The index that a restore of the archive reaches; 0 if it would refuse. */
  public long endIndex() {
    long end = readable.endIndex();
    boolean isCold =
        cold.newestBaseIndex() > readable.newestBaseIndex()
            || cold.sizes().keySet().stream().anyMatch(name -> name.lastIndex() > end);
    boolean hasHole = readable.startOfLogAfter(Long.MAX_VALUE - 1) > end;
    return isCold || hasHole || rival() != null ? 0 : end;
  }
}
