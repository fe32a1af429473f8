package raftkv.cli.backup;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.Holdings;
import raftkv.bucket.ObjectStore;
import raftkv.cli.backup.HistoryCheck.Verdict;

/**
 * Finds out what the bucket holds of one cluster, and whether the archiver may add to it. Each pass
 * lists the bases and the log after the newest one, which is what a restore would read. If that has
 * objects that this process has not uploaded, {@link BucketHistory} examines the newest of them:
 *
 * <pre>
 *   its history is   the archiver adds                            the reported index is
 *   the same         everything                                   the end of the newest chain
 *   unknown          only a later base, which starts a new chain  0
 *   different        nothing                                      0
 * </pre>
 *
 * <p>An object in cold storage restores nothing, but it belongs to a history all the same. So it is
 * examined too, if it goes beyond all readable ones.
 *
 * <p>A result expires after {@link #VALIDITY}, so nothing is added or reported on the strength of
 * an old listing. One thread runs the passes; the other methods can be called from any.
 */
final class BucketSurvey {
  /** Costs 5,760 listings a day, or 17,000 if the bucket keeps a day's small segments. */
  private static final Duration INTERVAL = Duration.ofSeconds(30);

  private static final Duration VALIDITY = Duration.ofSeconds(40);

  /** This often, the listing covers the older chains too, to find what others have deleted. */
  private static final Duration FULL_INTERVAL = Duration.ofHours(1);

  private static final String HISTORY = "copy-history";

  private final ObjectStore store;
  private final BucketHistory history;
  private final ArchiverLog log;
  private final ArchiverClock clock;

  /** The sizes of the newest chain's objects that are of the cluster's history. */
  private final Map<FileName, Long> proven = new ConcurrentHashMap<>();

  /** Objects that count as absent, so that their entries are uploaded again. */
  private final Set<FileName> damaged = ConcurrentHashMap.newKeySet();

  private volatile Result result;

  /** What a listing in progress has found. It must not miss what is uploaded meanwhile. */
  private volatile Holdings uploadsTo = new Holdings();

  private @Nullable Long fullNanos;

  /** Reads the local archive, which most passes do not need. */
  interface Scan {
    Archive run() throws IOException;
  }

  /**
   * What a pass has found.
   *
   * @param verdict null if the pass could not reach one
   * @param index the last index of the object that the verdict is about
   */
  private record Result(Listing listing, @Nullable Verdict verdict, long index) {}

  /**
   * The objects that a pass has listed, and those uploaded since. A lifecycle rule may move older
   * chains to cold storage. In the newest chain, a cold object counts as absent, like a damaged
   * one.
   */
  private final class Listing implements ObjectStore.Visitor {
    final long startNanos = clock.nanos();
    final Holdings holdings = new Holdings();
    final Holdings cold = new Holdings();
    final Set<FileName> stillDamaged = new HashSet<>();

    /** The cold bases after the last readable one. A restore would choose the last of them. */
    private final Map<FileName, Long> coldBases = new HashMap<>();

    @Override
    public boolean visit(ObjectStore.Item item) {
      FileName name = FileName.parse(item.name());
      if (name == null) {
        return true;
      }
      if (item.isCold()) {
        cold.add(name, item.sizeBytes());
      }
      if (damaged.contains(name)) {
        stillDamaged.add(name);
      } else if (name.isBase() && item.isCold()) {
        coldBases.put(name, item.sizeBytes());
      } else if (name.isBase()) {
        coldBases.forEach(holdings::add);
        coldBases.clear();
        holdings.add(name, item.sizeBytes());
      } else if (!item.isCold() || name.lastIndex() <= holdings.newestBaseIndex()) {
        holdings.add(name, item.sizeBytes());
      }
      return true;
    }

    /** 0 if a restore would refuse, because its base or end is cold, or the log has a hole. */
    long endIndex() {
      long base = holdings.newestBaseIndex();
      long end = holdings.endIndex();
      boolean isCold =
          coldBases.keySet().stream().anyMatch(name -> name.lastIndex() > base)
              || newestColdAfter(end) != null;
      boolean hasHole = holdings.startOfLogAfter(Long.MAX_VALUE - 1) > end;
      return isCold || hasHole ? 0 : end;
    }

    /** Of a base and a segment that end together, the base: the directory keeps that unchanged. */
    @Nullable FileName newestColdAfter(long index) {
      return cold.sizes().keySet().stream()
          .filter(name -> name.lastIndex() > index)
          .max(Comparator.comparingLong(FileName::lastIndex).thenComparing(FileName::isBase))
          .orElse(null);
    }
  }

  BucketSurvey(ObjectStore store, BucketHistory history, ArchiverLog log, ArchiverClock clock) {
    this.store = store;
    this.history = history;
    this.log = log;
    this.clock = clock;
    this.result = new Result(new Listing(), null, 0);
  }

  /** What the bucket was last known to hold of the cluster's history. */
  Holdings holdings() {
    Result last = result;
    return last.verdict == Verdict.SAME ? last.listing.holdings : new Holdings();
  }

  /** The last index that a restore from the bucket would reach; 0 while that is unknown. */
  long endIndex() {
    Result last = result;
    return verdictOf(last) == Verdict.SAME ? last.listing.endIndex() : 0;
  }

  /** Whether the bucket's history is the cluster's; null without a recent result. */
  @Nullable Verdict verdict() {
    return verdictOf(result);
  }

  private @Nullable Verdict verdictOf(Result last) {
    return clock.nanos() - last.listing.startNanos <= VALIDITY.toNanos() ? last.verdict : null;
  }

  /** The index at which the history is different or unknown. */
  long examinedIndex() {
    return result.index;
  }

  boolean mayAdd(FileName name) {
    Result last = result;
    Verdict verdict = verdictOf(last);
    return verdict == Verdict.SAME
        || (verdict == Verdict.UNKNOWN && name.isBase() && name.lastIndex() > last.index);
  }

  boolean hasUploaded(FileName name) {
    return proven.containsKey(name);
  }

  void onUploaded(FileName name, long sizeBytes) {
    damaged.remove(name);
    uploadsTo.add(name, sizeBytes);
    result.listing.holdings.add(name, sizeBytes);
    proven.put(name, sizeBytes);
  }

  /** One pass; see {@link CopyLane.Pass}. */
  Duration run(BucketUrl directory, Scan local) throws IOException, InterruptedException {
    Listing found = list(directory, local);
    Result next = new Result(found, null, 0);
    try {
      next = judge(found, directory, local);
    } catch (BucketHistory.DamagedObjectException damage) {
      damaged.add(damage.name());
      throw damage;
    } finally {
      result = next;
    }
    if (next.verdict == Verdict.DIFFERENT) {
      log.warn(
          HISTORY,
          ("nothing is copied: " + directory + " has another history of this cluster, up")
              + (" to index " + next.index + ". A restore from there returns that history.")
              + " If the cluster was rolled back or cloned, move those objects away, or give"
              + " --copy-to a new prefix and run 'kv-cli backup-alerts --retire-archiver'");
    } else if (next.verdict != null && log.clear(HISTORY)) {
      log.info(directory + " no longer has another history");
    }
    return INTERVAL;
  }

  /** The first listing is complete, since a segment of any age may reach into the newest chain. */
  private Listing list(BucketUrl directory, Scan local) throws IOException {
    Holdings known = result.listing.holdings;
    Listing found = new Listing();
    uploadsTo = found.holdings;
    store.list(directory, "base-", "", found);
    long from = known.startOfLogAfter(found.holdings.newestBaseIndex());
    boolean isFull = fullNanos == null || clock.nanos() - fullNanos >= FULL_INTERVAL.toNanos();
    if (isFull) {
      from = Math.min(from, firstIndexOf(local.run()));
    } else {
      found.holdings.addLogBefore(from, known);
      found.cold.addLogBefore(from, result.listing.cold);
    }
    store.list(directory, "log-", FileName.ofSegment(from, 0).toString(), found);
    fullNanos = isFull ? Long.valueOf(found.startNanos) : fullNanos;
    damaged.retainAll(found.stillDamaged);
    return found;
  }

  private static long firstIndexOf(Archive archive) {
    return archive.log().isEmpty() ? Long.MAX_VALUE : archive.log().get(0).firstIndex();
  }

  /** Log after a gap is not part of the chain, but proves nothing about the chain's end either. */
  private Result judge(Listing listed, BucketUrl directory, Scan local)
      throws IOException, InterruptedException {
    Map<FileName, Long> all = listed.holdings.sizes();
    if (all.isEmpty() && !history.mayBegin()) {
      return new Result(listed, null, 0);
    }
    long base = listed.holdings.newestBaseIndex();
    Map<FileName, Long> chain = new HashMap<>(all);
    // A segment that ends at the base belongs to the chain before, which may be in cold storage.
    chain.keySet().removeIf(name -> name.lastIndex() < (name.isBase() ? base : base + 1));
    Map<FileName, Long> cold = listed.cold.sizes();
    long readableEnd = chain.keySet().stream().mapToLong(FileName::lastIndex).max().orElse(0);
    FileName coldEnd = listed.newestColdAfter(readableEnd);
    if (coldEnd != null) {
      chain.put(coldEnd, cold.getOrDefault(coldEnd, 0L));
    }
    proven.keySet().retainAll(chain.keySet());
    chain.entrySet().removeAll(proven.entrySet());
    BucketHistory.Listed objects = BucketHistory.Listed.of(all.keySet(), cold.keySet());
    Verdict verdict = Verdict.SAME;
    long index = 0;
    for (FileName object : newestOf(chain.keySet(), listed.holdings.endIndex())) {
      Verdict its = history.compare(directory, object, objects, local.run());
      if (its == null || its == Verdict.DIFFERENT) {
        return new Result(listed, its, object.lastIndex());
      } else if (its == Verdict.UNKNOWN) {
        verdict = its;
        index = object.lastIndex();
      }
    }
    if (verdict == Verdict.SAME) {
      proven.putAll(chain);
      history.forget(directory);
    }
    return new Result(listed, verdict, index);
  }

  /** The last object up to an index, and the last after it. */
  private static List<FileName> newestOf(Set<FileName> objects, long index) {
    Comparator<FileName> order = Comparator.comparingLong(FileName::lastIndex);
    return Stream.concat(
            objects.stream().filter(name -> name.lastIndex() <= index).max(order).stream(),
            objects.stream().filter(name -> name.lastIndex() > index).max(order).stream())
        .toList();
  }
}
