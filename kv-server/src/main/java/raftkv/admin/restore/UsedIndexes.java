package raftkv.admin.restore;

import static raftkv.admin.restore.RestoreRequest.DEFAULT_GAP;
import static raftkv.admin.restore.RestoreRequest.MAX_FIRST_INDEX;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.archive.FileName;
import raftkv.bucket.BucketUrl;
import raftkv.command.UsageException;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.os.OperatingSystem;

/**
 * Keeps the indexes of a restored cluster, and so its fencing tokens, above those of earlier
 * clusters (safety rule 5.10).
 *
 * <p>The clock covers the clusters of which the source knows nothing. It counts ticks of 10
 * microseconds since 2026. A cluster that began at or below the clock stays below it, unless it
 * averages more than 100,000 indexes a second. Members that are restored separately cannot agree on
 * a time, and a clock can be wrong, so there are records too.
 *
 * <p>A cluster may have issued up to {@link RestoreRequest#DEFAULT_GAP} indexes after the last one
 * that is known. That is the end of its archive, or the start of the range that its restore has
 * recorded. The records are in {@code restores}, in a bucket or a directory that {@code kv-cli
 * backup} manages. Their names say all that is needed: {@code FIRST-LAST-CLUSTER-TAG}, where the
 * tag is the same for all members of one restore, and for no other.
 */
final class UsedIndexes {
  private static final String RECORD = "[0-8]\\d{18}-[0-8]\\d{18}-[0-9a-f]{32}-[0-9a-f]{16}";

  /** Lua prints at most 14 digits of a number. The clock gets here in the year 2057. */
  private static final long FIRST_ROUNDED_IN_LUA = 100_000_000_000_000L;

  private static final Scale TICKS = new Scale(Instant.parse("2026-01-01T00:00:00Z"), 100);

  /**
   * For a source that Lua rounds anyway. It is decades ahead of the ticks, which cannot cover it.
   */
  private static final Scale MICROSECONDS = new Scale(Instant.EPOCH, 1_000);

  /** An empty object among the records. */
  private static final String WRITE_CHECK = "write-check";

  private final RestoreRequest request;
  private final RestoreSource source;
  private final Downloads.@Nullable Copy copy;

  /** The local directory that has the records; null for a bucket, or if there is none. */
  private final @Nullable Path root;

  /** Covers what determines the cluster's id, except for the gap, which depends on the records. */
  private final String tag;

  /** How time is counted as an index. */
  private record Scale(Instant epoch, long perMilli) {}

  /** An index, and where it comes from, for a message. */
  private record Bound(long index, String cause) {
    Bound atLeast(long other, String otherCause) {
      return other > index ? new Bound(other, otherCause) : this;
    }
  }

  UsedIndexes(RestoreRequest request, RestoreSource source, Downloads.@Nullable Copy copy) {
    this.request = request;
    this.source = source;
    this.copy = copy;
    this.root = copy == null ? rootOf(request.source().toAbsolutePath().normalize()) : null;
    this.tag =
        RestoredIdentities.digestOf(
            List.of(
                    request.word(),
                    request.members(),
                    source.last().index(),
                    source.endIndex(),
                    request.flags().withoutUsers(),
                    request.flags().keepLeases())
                .toString());
  }

  /** Fails before any download if the bucket would refuse the record afterwards. */
  static void requireWritable(Downloads.Copy copy) {
    try {
      copy.store.put(recordsOf(copy).child(WRITE_CHECK), new byte[0]);
    } catch (IOException refused) {
      throw needsGap(refused, DEFAULT_GAP);
    }
  }

  private static StorageFailure needsGap(IOException refused, long leastGap) {
    return new StorageFailure(
        ExitCode.UNAVAILABLE,
        (notRecorded(refused) + ". Allow that, or give an --index-gap that is larger than in any")
            + (" earlier restore, and at least " + leastGap));
  }

  private static String notRecorded(IOException refused) {
    return "the restore cannot be recorded: " + Downloads.describe(refused);
  }

  private @Nullable Path rootOf(Path path) {
    String name = String.valueOf(path.getFileName());
    if (source instanceof ArchiveSource) {
      return FileName.isClusterId(name) ? path.getParent() : path;
    }
    return FileName.isDatedBackup(name) ? path.getParent() : null;
  }

  /**
   * Returns the request with a sufficient gap. The members of one restore ignore each other's
   * records, so those that find the same earlier ones agree on it.
   *
   * @param followsClock whether the first index is at least the current time in ticks
   */
  RestoreRequest withSafeGap(long nowMillis, boolean followsClock, Consumer<String> notes)
      throws IOException {
    long end = source.endIndex();
    Scale scale = end < FIRST_ROUNDED_IN_LUA ? TICKS : MICROSECONDS;
    long clock = (nowMillis - scale.epoch().toEpochMilli()) * scale.perMilli();
    // The default gap equals 2.8 hours. Two restores within that time must not start alike.
    Bound first =
        followsClock && clock > end
            ? new Bound(clock, "this machine's clock, " + Instant.ofEpochMilli(nowMillis))
            : new Bound(end + request.indexGap(), RestoreRequest.INDEX_GAP);
    Bound used = highestUsed();
    if (used.index() >= first.index()) {
      long gap = ((used.index() - end) / DEFAULT_GAP + 1) * DEFAULT_GAP;
      first = new Bound(end + gap, used.cause());
      notes.accept("later indexes were used already: continuing after a gap of " + gap);
    }
    checkSize(first, notes);
    if (nowMillis > 0 && first.index() > clock) {
      String from = copy == null && root == null ? "this source" : "a copy of this source";
      notes.accept(
          "warning: the first index is ahead of the clock until "
              + scale.epoch().plusSeconds(first.index() / scale.perMilli() / 1_000 + 1)
              + ("; until then, a further cluster from " + from + " needs --index-gap ")
              + ((first.index() - end + DEFAULT_GAP) + " or more to keep fencing tokens rising"));
    }
    return request.withGap(first.index() - end);
  }

  /** Indexes never fall again, so one wrong clock or stray record would do lasting harm. */
  private void checkSize(Bound first, Consumer<String> notes) {
    UsageException.check(
        first.index() <= MAX_FIRST_INDEX || source.endIndex() > MAX_FIRST_INDEX,
        ("the first index would be " + first.index() + ", but clients that read JSON numbers need")
            + (" at most " + MAX_FIRST_INDEX + ": check " + causeOf(first, MAX_FIRST_INDEX)));
    if (first.index() >= FIRST_ROUNDED_IN_LUA) {
      notes.accept(
          "warning: the first index has more than 14 digits, so Lua clients such as APISIX round it"
              + (" and miss watch events; the cause is " + causeOf(first, FIRST_ROUNDED_IN_LUA)));
    }
  }

  /** If the source alone reaches the limit, removing any other cause would not help. */
  private String causeOf(Bound first, long limit) {
    long end = source.endIndex();
    return end + DEFAULT_GAP >= limit ? "the source, which ends at index " + end : first.cause();
  }

  private Bound highestUsed() throws IOException {
    Bound used =
        new Bound(source.usedIndex(), "the highest index in the source's files")
            .atLeast(highestOfOthers() + DEFAULT_GAP - 1, "another cluster beside the source");
    for (String record : records()) {
      if (request.members().size() == 1 || !record.endsWith(tag)) {
        used = used.atLeast(lastOf(record), "the record " + FileName.RESTORES + "/" + record);
      }
    }
    return used;
  }

  /** Whether another restore or cluster has since gone beyond the range that begins here. */
  boolean isOvertaken(long firstIndex) throws IOException {
    long lastIndex = firstIndex + DEFAULT_GAP - 1;
    return highestOfOthers() > lastIndex
        || records().stream().anyMatch(record -> lastOf(record) > lastIndex);
  }

  /** The highest index in the archives of other clusters, in neighboring directories. */
  private long highestOfOthers() throws IOException {
    String own = String.valueOf(source.machine().clusterId());
    if (copy != null) {
      return copy.highestIndexExcept(own);
    }
    long highest = 0;
    if (root != null && source instanceof ArchiveSource) {
      List<Path> archives = new ArrayList<>(List.of(root));
      for (String name : namesIn(root)) {
        if (FileName.isClusterId(name) && Files.isDirectory(root.resolve(name))) {
          archives.add(root.resolve(name));
        }
      }
      archives.remove(request.source().toAbsolutePath().normalize());
      for (Path archive : archives) {
        for (String name : namesIn(archive)) {
          FileName file = FileName.parse(name);
          highest = file == null ? highest : Math.max(highest, file.lastIndex());
        }
      }
    }
    return highest;
  }

  /**
   * Records the range that begins at the new cluster's first index. The source's machine must have
   * that cluster's state by now.
   *
   * @param isGapGiven whether the operator answers for the gap, if a bucket refuses the record
   */
  void record(long firstIndex, String description, boolean isGapGiven, Consumer<String> notes)
      throws IOException {
    long lastIndex = firstIndex + DEFAULT_GAP - 1;
    String cluster = String.valueOf(source.machine().clusterId());
    String name = FileName.restoreRecord(firstIndex, lastIndex, cluster, tag);
    try {
      write(name, (description + "\n").getBytes(StandardCharsets.UTF_8));
    } catch (IOException refused) {
      if (copy != null && !isGapGiven) {
        throw needsGap(refused, firstIndex - source.endIndex());
      }
      notes.accept(
          "warning: " + notRecorded(refused) + "; give a later restore a larger --index-gap");
      return;
    }
    // Of two restores that run at once, at least one sees the other's record now.
    for (String other : records()) {
      if (!other.endsWith(tag) && lastOf(other) >= firstIndex) {
        throw new StorageFailure(
            ExitCode.UNAVAILABLE, "another restore has just taken these indexes: try again");
      }
    }
  }

  private void write(String name, byte[] text) throws IOException {
    if (copy != null) {
      copy.store.put(recordsOf(copy).child(name), text);
    } else if (root != null) {
      Path directory = Files.createDirectories(root.resolve(FileName.RESTORES));
      Files.write(directory.resolve(name), text);
      OperatingSystem.handOver(directory, root);
      OperatingSystem.syncDirectory(directory);
      OperatingSystem.syncDirectory(root);
    }
  }

  private List<String> records() throws IOException {
    List<String> names = new ArrayList<>();
    if (copy != null) {
      copy.store.list(recordsOf(copy), "", "", item -> names.add(item.name()));
    } else if (root != null && Files.isDirectory(root.resolve(FileName.RESTORES))) {
      names.addAll(namesIn(root.resolve(FileName.RESTORES)));
    }
    names.removeIf(name -> !name.matches(RECORD));
    return names;
  }

  private static BucketUrl recordsOf(Downloads.Copy copy) {
    return copy.root.child(FileName.RESTORES);
  }

  private static List<String> namesIn(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(file -> String.valueOf(file.getFileName())).toList();
    }
  }

  private static long lastOf(String record) {
    int start = record.indexOf('-') + 1;
    return Long.parseLong(record, start, record.indexOf('-', start), 10);
  }
}
