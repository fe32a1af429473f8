package raftkv.cli.backup;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.Contents;
import raftkv.bucket.ObjectStore;
import raftkv.bucket.SingleBackup;
import raftkv.cli.backup.HistoryCheck.Verdict;

/**
 * Finds out what the bucket holds of one cluster, and whether the archiver may add to it. Each pass
 * lists the {@link Contents} from the newest base on, which is what a restore would read. If that
 * has objects that this process has not uploaded, {@link BucketHistory} examines the newest of
 * them:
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
 * <p>A verdict holds until the next pass has ended, however long that takes. The reported index
 * expires after {@link #VALIDITY}. One thread runs the passes; the other methods can be called from
 * any.
 */
final class BucketSurvey {
  /** Costs 11,520 listings a day, or 21,000 if the bucket keeps a day's small segments. */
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
  private final Set<String> damaged = ConcurrentHashMap.newKeySet();

  private volatile Result result = new Result(new Contents(), null, 0);
  private volatile long listedNanos;
  private volatile boolean isListingFailing;

  /** What a listing in progress has found. It must not miss what is uploaded meanwhile. */
  private volatile Contents uploadsTo = new Contents();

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
  private record Result(Contents listing, @Nullable Verdict verdict, long index) {}

  BucketSurvey(ObjectStore store, BucketHistory history, ArchiverLog log, ArchiverClock clock) {
    this.store = store;
    this.history = history;
    this.log = log;
    this.clock = clock;
  }

  /** What the bucket was last known to hold of the cluster's history. */
  Contents contents() {
    Result last = result;
    return last.verdict == Verdict.SAME ? last.listing : new Contents();
  }

  /** The last index that a restore from the bucket would reach; 0 while that is unknown. */
  long endIndex() {
    boolean isRecent = clock.nanos() - listedNanos <= VALIDITY.toNanos();
    Result last = result;
    return isRecent && verdictOf(last) == Verdict.SAME ? last.listing.endIndex() : 0;
  }

  /** Whether the bucket's history is the cluster's; null if that is not known. */
  @Nullable Verdict verdict() {
    return verdictOf(result);
  }

  private @Nullable Verdict verdictOf(Result last) {
    return isListingFailing ? null : last.verdict;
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
    damaged.remove(name.toString());
    uploadsTo.add(name, sizeBytes);
    result.listing.add(name, sizeBytes);
    proven.put(name, sizeBytes);
  }

  /** One pass; see {@link CopyLane.Pass}. */
  Duration run(BucketUrl directory, Scan local) throws IOException, InterruptedException {
    long startNanos = clock.nanos();
    SingleBackup rival = result.listing.rival();
    Contents found = list(directory, local);
    Result next = new Result(found, null, 0);
    try {
      next = judge(found, directory, local);
    } catch (BucketHistory.DamagedObjectException damage) {
      damaged.add(damage.name().toString());
      throw damage;
    } finally {
      result = next;
      listedNanos = startNanos;
      isListingFailing = false;
    }
    long seconds = Duration.ofNanos(clock.nanos() - startNanos).toSeconds();
    if (seconds >= VALIDITY.toSeconds()) {
      log.warn("listing " + directory + " took " + seconds + " s, too long to confirm the copy");
    }
    // For a few seconds, a new backup is ahead of any archive.
    if (rival != null && rival.equals(found.rival())) {
      log.warn(
          "copy-rival",
          "a restore would refuse: "
              + directory.child(rival.name())
              + " may be newer than the archive");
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
  private Contents list(BucketUrl directory, Scan local) throws IOException {
    long startNanos = clock.nanos();
    boolean isFull = fullNanos == null || startNanos - fullNanos >= FULL_INTERVAL.toNanos();
    Contents found = new Contents();
    uploadsTo = found;
    try {
      long from = isFull ? firstIndexOf(local.run()) : Long.MAX_VALUE;
      found.list(store, directory, damaged, result.listing, from);
    } catch (IOException | RuntimeException failed) {
      isListingFailing = true;
      throw failed;
    }
    fullNanos = isFull ? Long.valueOf(startNanos) : fullNanos;
    damaged.retainAll(found.suspects.keySet().stream().map(FileName::toString).toList());
    return found;
  }

  private static long firstIndexOf(Archive archive) {
    return archive.log().isEmpty() ? Long.MAX_VALUE : archive.log().get(0).firstIndex();
  }

  /** Log after a gap is not part of the chain, but proves nothing about the chain's end either. */
  private Result judge(Contents listed, BucketUrl directory, Scan local)
      throws IOException, InterruptedException {
    Map<FileName, Long> all = listed.held().sizes();
    if (all.isEmpty() && !history.mayBegin()) {
      return new Result(listed, null, 0);
    }
    long base = listed.readable.newestBaseIndex();
    Map<FileName, Long> chain = new HashMap<>(all);
    // A segment that ends at the base belongs to the chain before, which may be in cold storage.
    chain.keySet().removeIf(name -> name.lastIndex() < (name.isBase() ? base : base + 1));
    Map<FileName, Long> cold = listed.cold.sizes();
    long readableEnd = chain.keySet().stream().mapToLong(FileName::lastIndex).max().orElse(0);
    // Of a base and a segment that end together, the base: the directory keeps that unchanged.
    cold.keySet().stream()
        .filter(name -> name.lastIndex() > readableEnd)
        .max(Comparator.comparingLong(FileName::lastIndex).thenComparing(FileName::isBase))
        .ifPresent(name -> chain.put(name, cold.getOrDefault(name, 0L)));
    proven.keySet().retainAll(chain.keySet());
    chain.entrySet().removeAll(proven.entrySet());
    BucketHistory.Listed objects = BucketHistory.Listed.of(all.keySet(), cold.keySet());
    Verdict verdict = Verdict.SAME;
    long index = 0;
    for (FileName object : newestOf(chain.keySet(), listed.readable.endIndex())) {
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
