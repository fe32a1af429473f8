package raftkv.archive;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.os.OperatingSystem;

/** Checks the files of a directory one by one. An archiver may be changing it meanwhile. */
final class Inventory {
  private static final int MAX_LISTINGS = 10;

  final List<Base> bases = new ArrayList<>();
  final List<Segment> segments = new ArrayList<>();
  final List<Problem> problems = new ArrayList<>();

  /** The files that are damaged or unreadable, or have a newer format. */
  final List<FileName> unusable = new ArrayList<>();

  private final Path directory;
  private final Predicate<String> readsWhole;
  private final LongConsumer progress;

  /** See {@link #skippingCovered}; null to open every file. */
  private @Nullable String coveringCluster;

  private Archive.@Nullable Remote remote;
  private Set<String> suspects = Set.of();
  private Map<FileName, Long> remoteSizes = Map.of();

  Inventory(Path directory, Predicate<String> readsWhole, LongConsumer progress) {
    this.directory = directory;
    this.readsWhole = readsWhole;
    this.progress = progress;
  }

  /**
   * Opens no segment whose entries a usable one of this cluster has too.
   *
   * @param clusterId empty for any
   */
  Inventory skippingCovered(String clusterId) {
    coveringCluster = clusterId;
    return this;
  }

  /** Lists this instead of the directory, and opens only the suspects and what follows a gap. */
  void fetchingFrom(Archive.Remote source, Set<String> suspectNames) {
    remote = source;
    suspects = suspectNames;
  }

  /** Fetches a remote file, and checks what was assumed about it. Its reader reports an absence. */
  void fetch(Path file) throws IOException {
    FileName name = FileName.parse(file);
    if (remote == null || name == null) {
      return;
    }
    remote.fetch(name);
    if (!Files.exists(file)) {
      return;
    }
    String clusterId;
    if (name.isBase()) {
      Base base = Base.open(file);
      requireName(file, name, FileName.ofBase(base.index()));
      clusterId = base.clusterId();
    } else {
      Segment segment = Segment.open(file);
      requireName(file, name, segment.name());
      clusterId = segment.clusterId();
    }
    if (!clusterId.equals(remote.clusterId())) {
      throw ArchiveException.damaged(file, "it belongs to cluster " + clusterId);
    }
  }

  /** Returns false if a remote file cannot be fetched. */
  boolean tryFetch(FileName name) {
    return remote == null || remote.tryFetch(name);
  }

  /** What messages call the directory, or a file in it. */
  String nameOf(Path path) {
    return remote == null ? path.toString() : remote.nameOf(path);
  }

  void take() throws IOException {
    Map<FileName, Long> coverage = new HashMap<>();
    Set<Path> others = new TreeSet<>();
    boolean vanished = true;
    for (int i = 0; vanished && i < MAX_LISTINGS; i++) {
      vanished = !checkNew(list(others), coverage);
    }
    bases.sort(Comparator.comparingLong(Base::index));
    segments.sort(Comparator.comparingLong(Segment::firstIndex));
    for (Path file : others) {
      String name = String.valueOf(file.getFileName());
      if (!name.equals(FileName.LOCK)
          && !name.equals(FileName.RESTORES)
          && !name.startsWith(FileName.REFUSED)
          && !FileName.isClusterId(name)
          && !OperatingSystem.isClutter(name)
          && !name.endsWith(FileName.UNFINISHED)) {
        problems.add(new Problem(Problem.Kind.NOTE, file + " is not part of the archive"));
      }
    }
  }

  /** A listing may skip a file that is created during it, and still show the next one. */
  private List<FileName> list(Set<Path> others) throws IOException {
    if (remote != null) {
      remoteSizes = remote.list(suspects);
      return remoteSizes.keySet().stream().sorted(FileName.ORDER).toList();
    }
    long highest =
        FileName.list(directory).stream().mapToLong(FileName::lastIndex).max().orElse(-1);
    List<FileName> names = FileName.list(directory, others::add);
    names.removeIf(name -> name.lastIndex() > highest);
    return names;
  }

  /**
   * Returns false if a file no longer exists.
   *
   * @param coverage for each file that was checked, the index up to which it makes others needless
   */
  private boolean checkNew(List<FileName> names, Map<FileName, Long> coverage) {
    boolean allExist = true;
    long covered = -1;
    for (FileName name : names) {
      if (name.lastIndex() > covered && !coverage.containsKey(name)) {
        int usable = segments.size();
        allExist &= isAssumed(name, covered) || check(name);
        boolean covers = segments.size() > usable && covers(segments.get(usable));
        coverage.put(name, covers ? name.lastIndex() : -1);
      }
      covered = Math.max(covered, coverage.getOrDefault(name, -1L));
    }
    return allExist;
  }

  /**
   * Adds a remote file by its name. After a gap, only the header says if that was intended. If that
   * cannot be fetched, and the newest chain does not need it, the gap counts as intended.
   */
  private boolean isAssumed(FileName name, long covered) {
    long known = bases.isEmpty() ? covered : Math.max(covered, bases.get(0).index());
    boolean followsGap = !name.isBase() && name.firstIndex() > known + 1;
    if (remote == null || readsWhole.test(name.toString())) {
      return false;
    }
    if (followsGap && (!precedesABase(name) || tryFetch(name))) {
      return false;
    }
    Path file = name.in(directory);
    String id = remote.clusterId();
    long size = remoteSizes.getOrDefault(name, 0L);
    if (name.isBase()) {
      bases.add(new Base(file, id, name.firstIndex(), "", size));
    } else {
      segments.add(
          new Segment(file, id, name.firstIndex(), name.lastIndex(), size, followsGap, false));
    }
    return true;
  }

  private boolean precedesABase(FileName segment) {
    return bases.stream().anyMatch(base -> base.index() >= segment.lastIndex());
  }

  /** Before the cluster's first base, it does not matter whose files a segment hides. */
  private boolean covers(Segment segment) {
    String id = coveringCluster;
    return id != null
        && (id.isEmpty()
            || id.equals(segment.clusterId())
            || bases.stream()
                .filter(base -> base.clusterId().equals(id))
                .findFirst()
                .filter(first -> segment.lastIndex() < first.index())
                .isPresent());
  }

  /** Returns false if the file no longer exists. */
  private boolean check(FileName name) {
    Path file = name.in(directory);
    try {
      fetch(file);
      if (Files.exists(file) && !Files.isRegularFile(file)) {
        throw ArchiveException.damaged(file, "it is not a regular file");
      } else if (name.isBase()) {
        checkBase(name, Base.open(file));
      } else {
        checkSegment(name, Segment.open(file));
      }
    } catch (NoSuchFileException deleted) {
      return false;
    } catch (ArchiveException invalid) {
      unusable.add(name);
      problems.add(invalid.problem(this::nameOf));
    } catch (IOException failed) {
      String reason =
          failed instanceof AccessDeniedException ? "permission denied" : failed.getMessage();
      unusable.add(name);
      problems.add(
          new Problem(Problem.Kind.UNREADABLE, nameOf(file) + " cannot be read: " + reason));
    }
    return true;
  }

  private void checkBase(FileName name, Base base) throws IOException {
    requireName(base.path(), name, FileName.ofBase(base.index()));
    if (readsWhole.test(name.toString())) {
      base.verify(progress);
    }
    bases.add(base);
  }

  private void checkSegment(FileName name, Segment segment) throws IOException {
    requireName(segment.path(), name, segment.name());
    if (readsWhole.test(name.toString())) {
      segment.read(block -> progress.accept(Segment.sizeOf(block)));
    }
    segments.add(segment);
  }

  private static void requireName(Path file, FileName actual, FileName expected)
      throws ArchiveException {
    if (!actual.equals(expected)) {
      throw ArchiveException.damaged(file, "it has the contents of " + expected);
    }
  }

  /**
   * The clusters that have files here, by their highest index. Log that ends before the oldest base
   * is left over from pruning, whoever wrote it.
   */
  List<String> clusterIds() {
    Map<String, Long> highest = new HashMap<>();
    bases.forEach(base -> highest.merge(base.clusterId(), base.index(), Math::max));
    for (Segment segment : segments) {
      if (bases.isEmpty() || segment.lastIndex() >= bases.get(0).index()) {
        highest.merge(segment.clusterId(), segment.lastIndex(), Math::max);
      }
    }
    return highest.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().thenComparing(Map.Entry::getKey))
        .map(Map.Entry::getKey)
        .toList();
  }
}
