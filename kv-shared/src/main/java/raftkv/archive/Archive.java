package raftkv.archive;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.units.TimeSearch;

/**
 * What a directory held when it was read: its chains, and what is wrong with it. A file that cannot
 * be used is reported and treated as absent.
 *
 * <p>A directory with the files of several clusters has no chains until one is chosen with {@link
 * #of}. Neither the number of files nor their indexes tell which one the reader wants.
 */
public final class Archive {
  private final Path directory;
  private final Inventory files;
  private final String clusterId;
  private final List<Problem> problems;
  private final List<Segment> log = new ArrayList<>();
  private final List<Chain> chains = new ArrayList<>();

  /**
   * Consecutive indexes that can all be restored.
   *
   * @param firstMark the first mark with a time in the range, if any
   */
  public record Range(
      long firstIndex, long lastIndex, @Nullable Mark firstMark, @Nullable Mark lastMark) {}

  /**
   * The marks around a time.
   *
   * @param before the last mark at or before the time
   * @param covered whether {@code before} is known to be the state at that time, give or take the
   *     few seconds between two marks
   */
  public record Moment(@Nullable Mark before, @Nullable Mark after, boolean covered) {
    /** What came after an archive's last mark is unknown, however soon. */
    public static Moment of(TimeSearch<Mark> search, long timeMillis) {
      Mark before = search.before();
      boolean isEnclosed =
          search.after() != null || (before != null && before.timeMillis() == timeMillis);
      return new Moment(before, search.after(), isEnclosed && search.isCovered());
    }
  }

  /** Where the files of one cluster come from, if they are fetched only when they are read. */
  public interface Remote {
    String clusterId();

    /**
     * The names and sizes. Segments that another contains may be left out, unless it is a suspect.
     */
    Map<FileName, Long> list(Set<String> suspects);

    /** Puts a file into the archive's directory, unless it is there or no longer exists. */
    void fetch(FileName name);

    /**
     * The same for a file that the reader can do without. It may be in cold storage, for example.
     *
     * @return false if it cannot be fetched
     */
    default boolean tryFetch(FileName name) {
      fetch(name);
      return true;
    }

    /** What messages call the archive's directory, or a file in it. */
    default String nameOf(Path path) {
      return path.toString();
    }
  }

  private Archive(Path directory, Inventory files, String clusterId) {
    this.directory = directory;
    this.files = files;
    this.clusterId = clusterId;
    this.problems = new ArrayList<>(files.problems);
    allSegments().forEach(this::addToLog);
    files.bases.stream()
        .filter(base -> base.clusterId().equals(clusterId))
        .forEach(base -> chains.add(chainOf(base)));
    if (clusterId.isEmpty() && clusterIds().size() > 1) {
      String ids = String.join(", ", clusterIds());
      report(Problem.Kind.FOREIGN, directory + " has the files of several clusters: " + ids);
    } else {
      findGaps();
    }
  }

  private static Archive read(Path directory, Inventory files) throws IOException {
    files.take();
    List<String> ids = files.clusterIds();
    return new Archive(directory, files, ids.size() == 1 ? ids.get(0) : "");
  }

  /**
   * Reads an archive and checks every byte.
   *
   * @param progress receives the number of bytes read since its last call
   */
  public static Archive verify(Path directory, LongConsumer progress) throws IOException {
    return read(directory, new Inventory(directory, name -> true, progress));
  }

  /**
   * Checks only the headers and sizes of the files. Asking for times reads more.
   *
   * @param suspects names of files that are checked whole nevertheless
   */
  public static Archive scan(Path directory, Set<String> suspects) throws IOException {
    return read(directory, new Inventory(directory, suspects::contains, bytes -> {}));
  }

  /**
   * Like {@link #scan}, for a reader. It opens none of the small segments that a merged one
   * replaces, of which a copy that never deletes has 300 times as many.
   *
   * @param clusterId the cluster to choose; empty to choose none
   */
  public static Archive survey(Path directory, String clusterId, Set<String> suspects)
      throws IOException {
    Inventory files = new Inventory(directory, suspects::contains, bytes -> {});
    Archive all = read(directory, files.skippingCovered(clusterId));
    return clusterId.isEmpty() ? all : all.of(clusterId);
  }

  /**
   * Like {@link #survey}, but takes each file to be what its name says until it is {@linkplain
   * #fetch fetched}.
   *
   * @param directory for the fetched files
   */
  public static Archive survey(Path directory, Remote remote, Set<String> suspects)
      throws IOException {
    Inventory files = new Inventory(directory, suspects::contains, bytes -> {});
    files.skippingCovered(remote.clusterId()).fetchingFrom(remote, suspects);
    return read(directory, files).of(remote.clusterId());
  }

  /**
   * Makes a base or segment of a {@link Remote} readable. Does nothing for a local archive.
   *
   * @throws ArchiveException if it is not what its name says
   */
  public void fetch(Path file) throws IOException {
    files.fetch(file);
  }

  /** What messages call one of its files: the path, unless a {@link Remote} has another name. */
  public String nameOf(Path file) {
    return files.nameOf(file);
  }

  /** Whether a path is a directory with a base or segment. */
  public static boolean isArchive(Path path) throws IOException {
    if (!Files.isDirectory(path)) {
      return false;
    }
    try (Stream<Path> files = Files.list(path)) {
      return files.anyMatch(file -> FileName.parse(file) != null);
    }
  }

  /** The size of the bases and segments in a directory. */
  public static long sizeBytes(Path directory) throws IOException {
    return FileName.list(directory).stream()
        .mapToLong(name -> name.in(directory).toFile().length())
        .sum();
  }

  /** The cluster's id as 32 hex digits; empty if no file is usable, or a cluster must be chosen. */
  public String clusterId() {
    return clusterId;
  }

  /** All clusters that have files in the directory, in the order of their highest indexes. */
  public List<String> clusterIds() {
    return files.clusterIds();
  }

  /** The same directory without the files of other clusters. Reads nothing. */
  public Archive of(String clusterId) {
    return new Archive(directory, files, clusterId);
  }

  /** One chain for each intact base, oldest first. */
  public List<Chain> chains() {
    return List.copyOf(chains);
  }

  /** The intact segments in ascending order, without those that another one contains. */
  public List<Segment> log() {
    return List.copyOf(log);
  }

  public List<Problem> problems() {
    return List.copyOf(problems);
  }

  /** The chain with the newest base from which an index can be restored, or null. */
  public @Nullable Chain chainFor(long index) {
    Chain found = null;
    for (Chain chain : chains) {
      if (chain.base().index() <= index && index <= chain.lastIndex()) {
        found = chain;
      }
    }
    return found;
  }

  /** The last index that can be restored; 0 if there is none. */
  public long endIndex() {
    return chains.isEmpty() ? 0 : chains.getLast().lastIndex();
  }

  /** The highest index that the cluster is known to have reached, even if it is not restorable. */
  public long highestIndex() {
    long highest = Math.max(endIndex(), log.isEmpty() ? 0 : log.getLast().lastIndex());
    return files.unusable.stream().mapToLong(FileName::lastIndex).reduce(highest, Math::max);
  }

  /** The indexes that can be restored, in ascending order. */
  public List<Range> ranges() throws IOException {
    List<Range> ranges = new ArrayList<>();
    for (Chain chain : rangeChains()) {
      ranges.add(rangeOf(chain, firstMarkOf(chain), lastMarkOf(chain)));
    }
    return ranges;
  }

  /** The same, with only the {@link #lastMark} and the marks of the newest chain. */
  public List<Range> rangesWithRecentMarks() throws IOException {
    List<Range> ranges = new ArrayList<>();
    for (Chain chain : rangeChains()) {
      Mark first = chain.base().index() == newestBaseIndex() ? firstMarkOf(chain) : null;
      ranges.add(rangeOf(chain, first, chain.lastIndex() == endIndex() ? lastMark() : null));
    }
    return ranges;
  }

  /** The last mark with a time in the last range; null if it has none. */
  public @Nullable Mark lastMark() throws IOException {
    List<Chain> starts = rangeChains();
    return starts.isEmpty() ? null : lastMarkOf(starts.getLast());
  }

  /** Finds the marks around a Unix time. Their indexes need not be restorable. */
  public Moment at(long timeMillis) throws IOException {
    return Moment.of(search(timeMillis), timeMillis);
  }

  /** Like {@link #at}, and also tells what else the time could mean. */
  public TimeSearch<Mark> search(long timeMillis) throws IOException {
    return new Marks(files).search(log, chains.stream().map(Chain::base).toList(), timeMillis);
  }

  List<Segment> allSegments() {
    return files.segments.stream().filter(each -> each.clusterId().equals(clusterId)).toList();
  }

  List<FileName> unusableFiles() {
    return files.unusable;
  }

  private void addToLog(Segment segment) {
    Segment last = log.isEmpty() ? null : log.getLast();
    if (last == null || segment.lastIndex() > last.lastIndex()) {
      if (last != null && last.firstIndex() == segment.firstIndex()) {
        log.removeLast();
      }
      log.add(segment);
    }
  }

  private Chain chainOf(Base base) {
    List<Segment> segments = new ArrayList<>();
    long end = base.index();
    for (Segment segment : log) {
      if (segment.firstIndex() <= end + 1 && segment.lastIndex() > end) {
        segments.add(segment);
        end = segment.lastIndex();
      }
    }
    return new Chain(base, List.copyOf(segments));
  }

  /** For each range, the chain of its oldest base. */
  private List<Chain> rangeChains() {
    List<Chain> starts = new ArrayList<>();
    long end = -1;
    for (Chain chain : chains) {
      if (chain.base().index() > end) {
        starts.add(chain);
        end = chain.lastIndex();
      }
    }
    return starts;
  }

  private static Range rangeOf(Chain chain, @Nullable Mark first, @Nullable Mark last) {
    return new Range(chain.base().index(), chain.lastIndex(), first, last);
  }

  private long newestBaseIndex() {
    return chains.getLast().base().index();
  }

  private @Nullable Mark firstMarkOf(Chain chain) throws IOException {
    return new Marks(files).first(chain.segments(), chain.base().index(), newestBaseIndex());
  }

  private @Nullable Mark lastMarkOf(Chain chain) throws IOException {
    return new Marks(files).last(chain.segments(), chain.base().index(), newestBaseIndex());
  }

  /** Gaps before the oldest base are left over from pruning. */
  private void findGaps() {
    if (chains.isEmpty()) {
      report(
          Problem.Kind.MISSING,
          (nameOf(directory) + " has no intact base backup (base-*.snap)")
              + (log.isEmpty()
                  ? ""
                  : " for " + nameOf(log.get(0).path()) + " of cluster " + clusterId));
      return;
    }
    Base oldest = chains.get(0).base();
    if (!log.isEmpty() && !log.get(0).startsLog() && log.get(0).lastIndex() < oldest.index()) {
      report(
          Problem.Kind.NOTE,
          "the log before " + nameOf(oldest.path()) + " has no base: it was pruned, or is missing");
    }
    long end = oldest.index();
    Path previous = oldest.path();
    for (Segment segment : log) {
      if (segment.firstIndex() > end + 1) {
        reportGap(end + 1, previous, segment);
      }
      if (segment.lastIndex() > end) {
        end = segment.lastIndex();
        previous = segment.path();
      }
    }
    Base newest = chains.getLast().base();
    if (newest.index() > end) {
      report(
          Problem.Kind.NOTE,
          ("no file has entries " + (end + 1) + " to " + newest.index() + ", before ")
              + (nameOf(newest.path()) + ": they are not archived, or this copy is incomplete"));
    }
  }

  private void reportGap(long firstIndex, Path previous, Segment next) {
    long lastIndex = next.firstIndex() - 1;
    String entries = "entries " + firstIndex + " to " + lastIndex;
    if (next.startsLog()) {
      report(Problem.Kind.NOTE, entries + " were never archived: the archiver was too far behind");
      if (!hasBase(next)) {
        report(
            Problem.Kind.MISSING,
            "the base backup for the log from "
                + nameOf(next.path())
                + " on is missing or unfinished");
      }
    } else if (!isExplained(firstIndex, lastIndex)) {
      report(
          Problem.Kind.MISSING,
          nameOf(FileName.ofSegment(firstIndex, lastIndex).in(directory))
              + (" is missing: no file has " + entries)
              + (", between " + previous.getFileName() + " and " + next.path().getFileName()));
    }
  }

  /** Whether a base was taken for the log that starts with this segment. */
  private boolean hasBase(Segment start) {
    long nextStart =
        log.stream()
            .filter(segment -> segment.startsLog() && segment.firstIndex() > start.firstIndex())
            .mapToLong(segment -> segment.firstIndex() - 1)
            .findFirst()
            .orElse(Long.MAX_VALUE);
    return chains.stream()
        .map(Chain::base)
        .anyMatch(base -> base.index() >= start.firstIndex() - 1 && base.index() < nextStart);
  }

  /** Whether files that were already reported account for the whole gap. */
  private boolean isExplained(long firstIndex, long lastIndex) {
    long next = firstIndex;
    for (FileName name : files.unusable) {
      if (!name.isBase() && name.firstIndex() <= next) {
        next = Math.max(next, name.lastIndex() + 1);
      }
    }
    return next > lastIndex;
  }

  private void report(Problem.Kind kind, String message) {
    problems.add(new Problem(kind, message));
  }
}
