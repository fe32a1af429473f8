package raftkv.cli.backup;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveException;
import raftkv.archive.ArchiveWriter;
import raftkv.archive.Base;
import raftkv.archive.Block;
import raftkv.archive.Chain;
import raftkv.archive.FileName;
import raftkv.archive.Mark;
import raftkv.archive.Segment;
import raftkv.bucket.BucketUrl;
import raftkv.bucket.ObjectStore;
import raftkv.cli.backup.HistoryCheck.Verdict;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.FollowLogResponse;

/**
 * Decides whether an object in the bucket is of the cluster's history. Its name and size do not
 * show that: a cluster that has returned from volume snapshots writes the same indexes again.
 *
 * <p>The object's last state hash, or else its last entries, are compared with the local archive.
 * If that does not have the index, a member is asked. If the member no longer has it either, an
 * earlier object that the archive overlaps can still show a difference.
 */
final class BucketHistory {
  private static final Duration MEMBER_TIMEOUT = Duration.ofSeconds(10);

  /** A pass of the survey examines up to two objects, and one earlier object for each. */
  private static final int MAX_ENDS = 4;

  private final ArchiveWriter writer;
  private final ObjectStore store;
  private final ArchiveUpkeep upkeep;
  private final Supplier<Archiver.@Nullable Source> members;

  /** The ends of objects that are not proven yet, so that no pass downloads them again. */
  private final Map<FileName, Block> ends = new HashMap<>();

  /** The last object that differed. That stays true when the evidence is pruned. */
  private @Nullable FileName different;

  private volatile boolean isClusterGone;

  /** An object fails its checksums. */
  static final class DamagedObjectException extends IOException {
    private static final long serialVersionUID = 1L;

    private final transient FileName name;

    DamagedObjectException(BucketUrl directory, FileName name, ArchiveException cause) {
      super(directory.child(name) + " is damaged, and counts as missing", cause);
      this.name = name;
    }

    FileName name() {
      return name;
    }
  }

  /** The supplier returns null until a member has continued the local archive. */
  BucketHistory(
      ArchiveWriter writer,
      ObjectStore store,
      ArchiveUpkeep upkeep,
      Supplier<Archiver.@Nullable Source> members) {
    this.writer = writer;
    this.store = store;
    this.upkeep = upkeep;
    this.members = members;
  }

  /** A restored cluster has replaced the archive's, so no member can be asked any more. */
  void onClusterGone() {
    isClusterGone = true;
  }

  /** Whether an empty bucket may get this archive, which could be of an abandoned history. */
  boolean mayBegin() {
    return isClusterGone || members.get() != null;
  }

  /**
   * Examines one object.
   *
   * @param all the cluster's objects
   * @return null if a member is needed, and none has responded yet
   * @throws IOException if the bucket or the member that is needed does not respond
   */
  @Nullable Verdict compare(
      BucketUrl directory, FileName object, Set<FileName> all, Archive archive)
      throws IOException, InterruptedException {
    if (different != null && all.contains(different)) {
      return Verdict.DIFFERENT;
    }
    ends.keySet().retainAll(all);
    Verdict verdict = withArchive(directory, object, archive);
    if (verdict == Verdict.UNKNOWN && !isClusterGone) {
      Archiver.Source member = members.get();
      if (member == null) {
        return null;
      }
      verdict = withMember(member, directory, endOf(directory, object));
    }
    FileName earlier = verdict == Verdict.UNKNOWN ? lastOverlap(all, archive) : null;
    if (earlier != null && withArchive(directory, earlier, archive) == Verdict.DIFFERENT) {
      different = earlier;
      return Verdict.DIFFERENT;
    }
    different = verdict == Verdict.DIFFERENT ? object : null;
    return verdict;
  }

  /** The bucket is proven, so a later object with a name that was examined is another one. */
  void forget() {
    ends.clear();
    different = null;
  }

  private static @Nullable FileName lastOverlap(Set<FileName> objects, Archive archive) {
    return objects.stream()
        .filter(name -> !name.isBase())
        .sorted(Comparator.comparingLong(FileName::lastIndex).reversed())
        .filter(name -> segmentWith(name.lastIndex(), archive) != null)
        .findFirst()
        .orElse(null);
  }

  private static @Nullable Segment segmentWith(long index, Archive archive) {
    return archive.log().stream()
        .filter(segment -> segment.firstIndex() <= index && index <= segment.lastIndex())
        .findFirst()
        .orElse(null);
  }

  private Verdict withArchive(BucketUrl directory, FileName object, Archive archive)
      throws IOException {
    Path file = object.in(writer.directory());
    if (!ends.containsKey(object)
        && Files.exists(file)
        && store.holds(directory.child(object), file)) {
      return Verdict.SAME;
    }
    Block end = endOf(directory, object);
    for (Chain chain : archive.chains()) {
      if (chain.base().index() == object.lastIndex() && !end.mark().stateHash().isEmpty()) {
        return Verdict.ofHashes(chain.base().stateHash(), end.mark().stateHash());
      }
    }
    Segment segment = segmentWith(object.lastIndex(), archive);
    return segment == null ? Verdict.UNKNOWN : withSegment(end, segment);
  }

  private Verdict withSegment(Block end, Segment segment) throws IOException {
    Block own;
    try {
      own = writer.entriesBetween(segment, end.previousIndex(), end.mark().index());
    } catch (ArchiveException damage) {
      upkeep.onDamaged(damage);
      throw damage;
    }
    Verdict byHash = Verdict.ofHashes(own.mark().stateHash(), end.mark().stateHash());
    return byHash != Verdict.UNKNOWN || own.entries().isEmpty()
        ? byHash
        : Verdict.of(end.entries().endsWith(own.entries()));
  }

  private Verdict withMember(Archiver.Source member, BucketUrl directory, Block end)
      throws IOException, InterruptedException {
    String failure = "cannot compare " + directory + " with the cluster: ";
    try (Members.Log log = member.followLog(end.mark().index())) {
      FollowLogResponse first = HistoryCheck.next(log, MEMBER_TIMEOUT);
      Archiver.requireCluster(member.clusterId(), first.getHeader());
      return HistoryCheck.compare(member, first, end, MEMBER_TIMEOUT);
    } catch (KvException refused) {
      return switch (refused.reason()) {
        case HistoryCheck.FUTURE_INDEX -> Verdict.DIFFERENT;
        case KvException.COMPACTED -> Verdict.UNKNOWN;
        default -> throw new IOException(failure + refused.getMessage(), refused);
      };
    } catch (TimeoutException | Archiver.WrongCluster unusable) {
      throw new IOException(failure + unusable.getMessage(), unusable);
    }
  }

  /** The object's last entries, if it is a segment, and its last mark. */
  private Block endOf(BucketUrl directory, FileName object) throws IOException {
    Block end = ends.get(object);
    if (end == null) {
      end = download(directory, object);
      if (ends.size() >= MAX_ENDS) {
        ends.clear();
      }
      ends.put(object, end);
    }
    return end;
  }

  private Block download(BucketUrl directory, FileName object) throws IOException {
    Path file = writer.scratchPath("object");
    try {
      if (!store.get(directory.child(object), file, bytes -> {})) {
        throw new IOException(directory.child(object) + " was deleted after the listing");
      }
      if (object.isBase()) {
        return new Block(
            ByteString.EMPTY, new Mark(object.lastIndex(), Base.open(file).stateHash(), 0));
      }
      return writer.lastEntries(
          new Segment(
              file, "", object.firstIndex(), object.lastIndex(), Files.size(file), false, false));
    } catch (ArchiveException damage) {
      throw new DamagedObjectException(directory, object, damage);
    } finally {
      Files.deleteIfExists(file);
    }
  }
}
