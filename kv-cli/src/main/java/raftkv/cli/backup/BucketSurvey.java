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
  private volatile Holdings listing = new Holdings();

  private @Nullable Long fullNanos;

  /** Reads the local archive, which most passes do not need. */
  interface Scan {
    Archive run() throws IOException;
  }

  /**
   * What a pass has found.
   *
   * @param holdings the listing, and the uploads since
   * @param verdict null if the pass could not reach one
   * @param index the last index of the object that the verdict is about
   */
  private record Result(
      Holdings holdings, long listedNanos, @Nullable Verdict verdict, long index) {}

  BucketSurvey(ObjectStore store, BucketHistory history, ArchiverLog log, ArchiverClock clock) {
    this.store = store;
    this.history = history;
    this.log = log;
    this.clock = clock;
    this.result = new Result(listing, 0, null, 0);
  }

  /** What the bucket was last known to hold of the cluster's history. */
  Holdings holdings() {
    Result last = result;
    return last.verdict == Verdict.SAME ? last.holdings : new Holdings();
  }

  /** The last index that a restore from the bucket would reach; 0 while that is unknown. */
  long endIndex() {
    Result last = result;
    return verdictOf(last) == Verdict.SAME ? last.holdings.endIndex() : 0;
  }

  /** Whether the bucket's history is the cluster's; null without a recent result. */
  @Nullable Verdict verdict() {
    return verdictOf(result);
  }

  private @Nullable Verdict verdictOf(Result last) {
    return clock.nanos() - last.listedNanos <= VALIDITY.toNanos() ? last.verdict : null;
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
    listing.add(name, sizeBytes);
    result.holdings.add(name, sizeBytes);
    proven.put(name, sizeBytes);
  }

  /** One pass; see {@link CopyLane.Pass}. */
  Duration run(BucketUrl directory, Scan local) throws IOException, InterruptedException {
    long startNanos = clock.nanos();
    Holdings found = list(directory, local);
    Result next = new Result(found, startNanos, null, 0);
    try {
      next = judge(next, directory, local);
    } catch (BucketHistory.DamagedObjectException damage) {
      damaged.add(damage.name());
      throw damage;
    } finally {
      result = next;
    }
    if (next.verdict == Verdict.DIFFERENT) {
      log.warn(
          HISTORY,
          ("nothing is copied: " + directory + " has another history of this cluster, which")
              + (" differs at index " + next.index + ". A restore from there returns that history.")
              + " If the cluster was rolled back or cloned, give --copy-to a new prefix, or move"
              + " those objects away");
    } else if (log.clear(HISTORY)) {
      log.info(directory + " no longer has another history");
    }
    return INTERVAL;
  }

  /** The first listing is complete, since a segment of any age may reach into the newest chain. */
  private Holdings list(BucketUrl directory, Scan local) throws IOException {
    Holdings known = result.holdings;
    Holdings found = new Holdings();
    listing = found;
    Set<FileName> stillDamaged = new HashSet<>();
    ObjectStore.Visitor visitor =
        item -> {
          FileName name = FileName.parse(item.name());
          if (name != null && damaged.contains(name)) {
            stillDamaged.add(name);
          } else if (name != null) {
            found.add(name, item.sizeBytes());
          }
          return true;
        };
    store.list(directory, "base-", "", visitor);
    long from = known.startOfLogAfter(found.newestBaseIndex());
    boolean isFull = fullNanos == null || clock.nanos() - fullNanos >= FULL_INTERVAL.toNanos();
    if (isFull) {
      from = Math.min(from, firstIndexOf(local.run()));
    } else {
      found.addLogBefore(from, known);
    }
    store.list(directory, "log-", FileName.ofSegment(from, 0).toString(), visitor);
    fullNanos = isFull ? Long.valueOf(clock.nanos()) : fullNanos;
    damaged.retainAll(stillDamaged);
    return found;
  }

  private static long firstIndexOf(Archive archive) {
    return archive.log().isEmpty() ? Long.MAX_VALUE : archive.log().get(0).firstIndex();
  }

  /** Log after a gap is not part of the chain, but proves nothing about the chain's end either. */
  private Result judge(Result listed, BucketUrl directory, Scan local)
      throws IOException, InterruptedException {
    Map<FileName, Long> all = listed.holdings.sizes();
    if (all.isEmpty() && !history.mayBegin()) {
      return listed;
    }
    long base = listed.holdings.newestBaseIndex();
    Map<FileName, Long> chain = new HashMap<>(all);
    chain.keySet().removeIf(name -> name.lastIndex() < base);
    proven.keySet().retainAll(chain.keySet());
    chain.entrySet().removeAll(proven.entrySet());
    Verdict verdict = Verdict.SAME;
    long index = 0;
    for (FileName object : newestOf(chain.keySet(), listed.holdings.endIndex())) {
      Verdict its = history.compare(directory, object, all.keySet(), local.run());
      if (its != Verdict.SAME && verdict != Verdict.DIFFERENT) {
        verdict = its;
        index = object.lastIndex();
      }
    }
    if (verdict == Verdict.SAME) {
      proven.putAll(chain);
      history.forget();
    }
    return new Result(listed.holdings, listed.listedNanos, verdict, index);
  }

  /** The last object up to an index, and the last after it. A segment is preferred to a base. */
  private static List<FileName> newestOf(Set<FileName> objects, long index) {
    Comparator<FileName> order =
        Comparator.comparingLong(FileName::lastIndex).thenComparing(name -> !name.isBase());
    return Stream.concat(
            objects.stream().filter(name -> name.lastIndex() <= index).max(order).stream(),
            objects.stream().filter(name -> name.lastIndex() > index).max(order).stream())
        .toList();
  }
}
