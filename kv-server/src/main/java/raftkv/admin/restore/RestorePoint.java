package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.Chain;
import raftkv.archive.Mark;
import raftkv.archive.Problem;
import raftkv.archive.Segment;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.raft.Check;
import raftkv.units.PointInTime;
import raftkv.units.TimeSearch;

/**
 * The indexes of an archive that a restore uses. It never picks another target than the one that
 * was asked for.
 *
 * @param target where the keys come from
 * @param newest where users and roles come from: the last restorable index up to the end
 * @param end where the index gap is counted from. It lies after {@code newest} if the last files
 *     are damaged, or follow a gap
 * @param moment the marks around the time that was asked for, if it was a time
 */
public record RestorePoint(
    Archive archive, long target, long newest, long end, Archive.@Nullable Moment moment) {
  /**
   * Resolves the options, checks the files that they need, and warns of the bad ones.
   *
   * @param needsEnd whether the archive's end is replayed too, for its users and roles
   */
  static RestorePoint choose(
      Path directory,
      ArchiveOptions options,
      boolean needsEnd,
      Progress progress,
      Consumer<String> notes)
      throws IOException {
    ArchiveReader reader = new ArchiveReader(directory, options, progress);
    try {
      RestorePoint point = choose(reader, options, needsEnd);
      if (point.archive.chains().isEmpty()) {
        throw new StorageFailure(
            exitCode(point.archive),
            "nothing in " + progress.nameOf(directory) + " can be restored");
      }
      point.requireRestorable();
      return point;
    } finally {
      for (Problem problem : reader.archive().problems()) {
        if (problem.kind() != Problem.Kind.NOTE) {
          notes.accept("warning: " + EntryDescription.printable(problem.message()));
        }
      }
    }
  }

  private static RestorePoint choose(ArchiveReader reader, ArchiveOptions options, boolean needsEnd)
      throws IOException {
    long highest = reader.archive().highestIndex();
    long end = options.end() == 0 ? highest : options.end();
    if (reader.archive().chains().isEmpty()) {
      return new RestorePoint(reader.archive(), end, 0, end, null);
    }
    if (end > highest) {
      throw new StorageFailure(
          ExitCode.USAGE,
          ("this copy of the archive ends at index " + highest + ", before ")
              + (ArchiveOptions.END + " " + end + ": copy it again"));
    }
    if (needsEnd) {
      reader.checkUpTo(end);
    }
    Archive.Moment moment =
        options.until() instanceof PointInTime.At time
            ? reader.ask(archive -> momentAt(time.instant(), archive))
            : null;
    Mark mark = moment == null ? null : moment.before();
    long index = options.until() instanceof PointInTime.Index until ? until.index() : end;
    long target = mark == null ? index : mark.index();
    reader.checkUpTo(target);
    long newest =
        reader.archive().chains().stream()
            .filter(chain -> chain.base().index() <= end)
            .mapToLong(chain -> Math.min(chain.lastIndex(), end))
            .reduce(0, Math::max);
    return new RestorePoint(reader.archive(), target, newest, end, moment);
  }

  private static Archive.Moment momentAt(Instant time, Archive archive) throws IOException {
    TimeSearch<Mark> search = archive.search(time.toEpochMilli());
    Archive.Moment moment = Archive.Moment.of(search, time.toEpochMilli());
    if (!moment.covered() && search.rival() != null) {
      throw new StorageFailure(
          ExitCode.USAGE,
          ("a clock was wrong, so the archive passes " + time + " more than once (first: ")
              + (describe(moment.before()) + "; last: " + describe(search.rival()))
              + ("): choose an index with " + ArchiveOptions.UNTIL));
    }
    if (!moment.covered()) {
      String advice =
          moment.before() != null && moment.after() == null
              ? "it ends earlier; omit " + ArchiveOptions.UNTIL + " to use its end"
              : "choose an index with " + ArchiveOptions.UNTIL;
      throw new StorageFailure(
          ExitCode.USAGE,
          ("the archive does not know the state at " + time + " (")
              + (describe(moment.before(), moment.after()) + "): " + advice));
    }
    return moment;
  }

  private void requireRestorable() {
    if (target > end && end < archive.highestIndex()) {
      throw new StorageFailure(
          ExitCode.USAGE, "index " + target + " is after " + ArchiveOptions.END + " " + end);
    }
    if (archive.chainFor(target) != null) {
      return;
    }
    StringJoiner ranges = new StringJoiner(", ", "; the restorable indexes are ", "");
    long listed = -1;
    for (Chain chain : archive.chains()) {
      if (chain.base().index() > listed) {
        listed = chain.lastIndex();
        ranges.add(chain.base().index() + " to " + listed);
      }
    }
    if (target == end && newest > 0) {
      throw new StorageFailure(
          exitCode(archive),
          ("the archive's end, index " + end + ", cannot be restored" + ranges)
              + (". Copy the files above again, or accept the loss with " + ArchiveOptions.UNTIL)
              + (" " + newest));
    }
    throw new StorageFailure(
        target > end ? ExitCode.USAGE : exitCode(archive),
        "index " + target + " cannot be restored" + ranges);
  }

  /** The exit code of the first bad file. Without one, the request is at fault. */
  private static ExitCode exitCode(Archive archive) {
    return archive.problems().stream()
        .map(RestorePoint::exitCode)
        .filter(code -> code != ExitCode.CLEAN)
        .findFirst()
        .orElse(ExitCode.USAGE);
  }

  public static ExitCode exitCode(Problem problem) {
    return switch (problem.kind()) {
      case MISSING, DAMAGED, FOREIGN -> ExitCode.DAMAGED;
      case NEWER_FORMAT -> ExitCode.NEWER_FORMAT;
      case UNREADABLE -> ExitCode.UNAVAILABLE;
      case NOTE -> ExitCode.CLEAN;
    };
  }

  /** The chain with the shortest replay to a restorable index. */
  Chain chainFor(long index) {
    return Check.present(archive.chainFor(index), "the index is restorable");
  }

  /** Names the target and the time marks around it, and warns if no state hash confirms it. */
  void report(ArchiveReplay replay, Consumer<String> notes) {
    String marks =
        moment == null
            ? describe(markBefore(replay), replay.markAfter())
            : describe(moment.before(), moment.after());
    notes.accept("chose index " + target + " (" + marks + ")");
    if (replay.confirmedIndex() < target) {
      notes.accept(
          ("warning: the archive has no state hash after index " + replay.confirmedIndex())
              + ", so only checksums cover the later entries");
    }
  }

  /** The target was written after the last mark of a lower index, and before the next mark. */
  LastWrite lastWrite(ArchiveReplay replay) throws IOException {
    Mark below = markBelowTarget();
    return new LastWrite(below == null ? 0 : below.timeMillis(), latestMillis(replay));
  }

  /** At a base, the replay's first mark may be from the idle period after the write. */
  private long latestMillis(ArchiveReplay replay) throws IOException {
    Chain chain = chainFor(target);
    boolean isAtBase = target == chain.base().index();
    Mark previous = isAtBase ? markOfPreviousSegment() : null;
    Mark reached = previous != null && previous.index() == target ? previous : replay.markReached();
    if (reached != null) {
      return reached.timeMillis();
    }
    Path file =
        chain.segments().stream()
            .filter(segment -> !isAtBase && segment.lastIndex() >= target)
            .map(Segment::path)
            .findFirst()
            .orElse(chain.base().path());
    return LastWrite.noLaterThan(file).latestMillis();
  }

  /** Looks in the target's segment and the one before it, but downloads neither. */
  private @Nullable Mark markBelowTarget() {
    List<Segment> log = archive.log().stream().filter(each -> each.firstIndex() <= target).toList();
    Mark below = null;
    try {
      for (int i = log.size() - 1; i >= Math.max(0, log.size() - 2) && below == null; i--) {
        below = log.get(i).lastTimeMarkBefore(target);
      }
      return below;
    } catch (IOException notNeeded) {
      return null;
    }
  }

  /** Just after a base, the last mark is in a segment that the replay has not read. */
  private @Nullable Mark markBefore(ArchiveReplay replay) {
    return replay.markBefore() != null ? replay.markBefore() : markOfPreviousSegment();
  }

  /** The mark at the end of the last segment that has no entry after the target. */
  private @Nullable Mark markOfPreviousSegment() {
    Segment previous = null;
    for (Segment segment : archive.log()) {
      previous = segment.lastIndex() <= target ? segment : previous;
    }
    if (previous == null) {
      return null;
    }
    try {
      Mark last = previous.lastMark();
      return last.hasTime() ? last : null;
    } catch (IOException notNeeded) {
      return null;
    }
  }

  private static String describe(@Nullable Mark before, @Nullable Mark after) {
    return "last mark: " + describe(before) + "; next mark: " + describe(after);
  }

  private static String describe(@Nullable Mark mark) {
    return mark == null ? "none" : "index " + mark.index() + " at " + timeOf(mark);
  }

  public static String timeOf(Mark mark) {
    return Instant.ofEpochMilli(mark.timeMillis()).toString();
  }
}
