package raftkv.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.function.Predicate.not;
import static java.util.stream.Collectors.toSet;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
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
import raftkv.os.OperatingSystem;
import raftkv.proto.kv.v1.FollowLogResponse;

/**
 * Decides whether an object in the bucket is of the cluster's history. Its name and size do not
 * show that: a cluster that has returned from volume snapshots writes the same indexes again.
 *
 * <p>The object's last state hash, or else its last entries, are compared with the local archive.
 * If that does not have the index, a member is asked. If the member no longer has it either, an
 * earlier object that the archive overlaps can still show a difference. Of an object in cold
 * storage, only the checksum and the index can be compared.
 *
 * <p>A difference cannot always be found a second time, because the members and the archive drop
 * old indexes. So a refusal is saved in the archive's directory. It holds while the bucket has the
 * object that differed, and after that until the bucket is empty or proven.
 */
final class BucketHistory {
  private static final Duration MEMBER_TIMEOUT = Duration.ofSeconds(10);

  /** A pass of the survey examines up to two objects, and one earlier object for each. */
  private static final int MAX_ENDS = 4;

  private static final int MAX_REFUSAL_BYTES = 100;

  private final ArchiveWriter writer;
  private final CopyTarget target;
  private final ObjectStore store;
  private final ArchiveUpkeep upkeep;
  private final Supplier<Archiver.@Nullable Source> members;

  /** The ends of objects that are not proven yet, so that no pass downloads them again. */
  private final Map<FileName, Block> ends = new HashMap<>();

  /** The last object that differed. That stays true when the evidence is pruned. */
  private @Nullable FileName different;

  /** The last cold object that matched no local file, so that no pass reads that file again. */
  private @Nullable FileName coldMismatch;

  private volatile boolean isClusterGone;

  /** The cluster's objects. */
  record Listed(Set<FileName> readable, Set<FileName> cold) {
    static Listed of(Set<FileName> held, Set<FileName> cold) {
      return new Listed(held.stream().filter(not(cold::contains)).collect(toSet()), cold);
    }

    boolean contains(FileName object) {
      return readable.contains(object) || cold.contains(object);
    }
  }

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
      CopyTarget target,
      ArchiveUpkeep upkeep,
      Supplier<Archiver.@Nullable Source> members) {
    this.writer = writer;
    this.target = target;
    this.store = target.store();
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
   * @return null if a member is needed, and none has responded yet
   * @throws IOException if the bucket or the member that is needed does not respond
   */
  @Nullable Verdict compare(BucketUrl directory, FileName object, Listed listed, Archive archive)
      throws IOException, InterruptedException {
    boolean wasRefused = Files.exists(refusalPath(directory));
    FileName known = different == null && wasRefused ? readRefusal(directory) : different;
    if (known != null && listed.contains(known)) {
      return refuse(directory, known);
    }
    ends.keySet().retainAll(listed.readable);
    boolean isCold = listed.cold.contains(object);
    Verdict verdict =
        isCold ? byChecksum(directory, object) : withArchive(directory, object, archive);
    if (verdict == Verdict.UNKNOWN && !isClusterGone) {
      Archiver.Source member = members.get();
      if (member == null) {
        return null;
      }
      Block onlyIndex = new Block(ByteString.EMPTY, new Mark(object.lastIndex(), "", 0));
      verdict = withMember(member, directory, isCold ? onlyIndex : endOf(directory, object));
    }
    if (verdict == Verdict.UNKNOWN && object.isBase()) {
      // A member has few hashes, but it can compare the entries of the segment that ends here.
      for (FileName segment : listed.readable) {
        boolean endsHere = !segment.isBase() && segment.lastIndex() == object.lastIndex();
        if (endsHere && compare(directory, segment, listed, archive) == Verdict.DIFFERENT) {
          return Verdict.DIFFERENT;
        }
      }
    }
    FileName earlier = verdict == Verdict.UNKNOWN ? lastOverlap(listed.readable, archive) : null;
    if (earlier != null && withArchive(directory, earlier, archive) == Verdict.DIFFERENT) {
      return refuse(directory, earlier);
    }
    boolean isRefused = verdict == Verdict.DIFFERENT || (verdict == Verdict.UNKNOWN && wasRefused);
    return isRefused ? refuse(directory, object) : verdict;
  }

  /** The bucket is proven, so a later object with a name that was examined is another one. */
  void forget(BucketUrl directory) throws IOException {
    ends.clear();
    different = null;
    coldMismatch = null;
    Files.deleteIfExists(refusalPath(directory));
  }

  private Path refusalPath(BucketUrl directory) {
    String id = HexFormat.of().toHexDigits(target.idOf(directory));
    return writer.directory().resolve(FileName.REFUSED + id);
  }

  /** Returns null if the file is damaged. Its existence still counts. */
  private @Nullable FileName readRefusal(BucketUrl directory) throws IOException {
    try (InputStream in = Files.newInputStream(refusalPath(directory))) {
      return FileName.parse(new String(in.readNBytes(MAX_REFUSAL_BYTES), UTF_8).strip());
    }
  }

  /** If the file cannot be written, the pass fails, and the next one tries again. */
  private Verdict refuse(BucketUrl directory, FileName object) throws IOException {
    different = object;
    Path file = refusalPath(directory);
    if (!Files.exists(file) || !object.equals(readRefusal(directory))) {
      Files.writeString(file, object + "\n", CREATE, TRUNCATE_EXISTING, WRITE, SYNC);
      OperatingSystem.syncDirectory(writer.directory());
    }
    return Verdict.DIFFERENT;
  }

  /** Other bytes prove no difference, since the same entries can be in other blocks. */
  private Verdict byChecksum(BucketUrl directory, FileName object) throws IOException {
    Path file = object.in(writer.directory());
    if (object.equals(coldMismatch) || !Files.exists(file)) {
      return Verdict.UNKNOWN;
    } else if (store.holds(directory.child(object), file)) {
      return Verdict.SAME;
    }
    coldMismatch = object;
    return Verdict.UNKNOWN;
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
