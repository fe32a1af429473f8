package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Archive;
import raftkv.archive.ArchiveException;
import raftkv.archive.Base;
import raftkv.archive.Chain;
import raftkv.archive.Mark;
import raftkv.archive.Problem;
import raftkv.archive.Segment;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;

/**
 * One cluster's part of an archive, of which only the files that a restore needs are read. A file
 * counts as intact until it is read. If it is not, the directory is surveyed again without it, so
 * that an older base or the parts of a merged segment take its place.
 */
public final class ArchiveReader {
  /** Precedes the list of a source's clusters. */
  static final String CHOOSE =
      ". Choose the one whose data you need; the highest indexes may be those of a rehearsal:";

  private final Path directory;
  private final @Nullable String cluster;
  private final Archive.@Nullable Remote remote;
  private final Progress progress;
  private final Set<String> suspects = new HashSet<>();
  private final Set<String> checked = new HashSet<>();
  private Archive archive;

  /** A question that reads files. */
  public interface Query<T> {
    T ask(Archive archive) throws IOException;
  }

  private interface Check {
    void run() throws IOException;
  }

  public ArchiveReader(Path directory, ArchiveOptions options, Progress progress)
      throws IOException {
    this.directory = directory;
    this.cluster = options.cluster();
    this.remote = options.remote();
    this.progress = progress;
    this.archive = survey();
    requireOneCluster();
  }

  /** The archive as far as it is known. Each of the other methods may change it. */
  public Archive archive() {
    return archive;
  }

  /** Repeats the question until it meets no damaged file. Each repetition excludes one more. */
  public <T> T ask(Query<T> query) throws IOException {
    while (true) {
      try {
        return query.ask(archive);
      } catch (ArchiveException damage) {
        if (!suspects.add(damage.fileName())) {
          Problem problem = damage.problem(archive::nameOf);
          throw new StorageFailure(RestorePoint.exitCode(problem), problem.message(), damage);
        }
        surveyAgain();
      }
    }
  }

  /**
   * Checks the newest intact base up to an index, and the log from there through the next entry.
   */
  public void checkUpTo(long index) throws IOException {
    for (int known = -1; known < suspects.size(); ) {
      known = suspects.size();
      archive.chains().stream()
          .map(Chain::base)
          .filter(base -> base.index() <= index)
          .reduce((older, newer) -> newer)
          .ifPresent(base -> checkFrom(base, index));
      if (known < suspects.size()) {
        surveyAgain();
      }
    }
  }

  private void checkFrom(Base base, long index) {
    List<Segment> log =
        archive.log().stream()
            .filter(each -> each.lastIndex() > base.index() && each.firstIndex() <= index + 1)
            .toList();
    if (remote != null) {
      download(remote, base, log, index);
    }
    progress.begin("checking the archive", bytesOf(base, log));
    check(base.path(), () -> base.verify(progress::advance));
    for (Segment segment : log) {
      check(segment.path(), segment::lastMark);
      progress.advance(segment.sizeBytes());
    }
  }

  /**
   * The newest log comes first, because a running archiver soon replaces it. One more segment on
   * each side has the marks around the index, which are only reported.
   */
  private void download(Archive.Remote source, Base base, List<Segment> log, long index) {
    List<Path> files = new ArrayList<>(log.stream().map(Segment::path).toList());
    Collections.reverse(files);
    files.add(base.path());
    progress.begin("downloading", bytesOf(base, log));
    files.forEach(this::fetch);
    Stream.of(
            archive.log().stream()
                .filter(each -> each.lastIndex() <= index)
                .reduce((older, newer) -> newer),
            archive.log().stream().filter(each -> each.firstIndex() > index + 1).findFirst())
        .flatMap(Optional::stream)
        .filter(neighbor -> source.tryFetch(neighbor.name()))
        .forEach(neighbor -> fetch(neighbor.path()));
  }

  private void fetch(Path file) {
    try {
      archive.fetch(file);
    } catch (IOException damaged) {
      suspects.add(String.valueOf(file.getFileName()));
    }
  }

  private static long bytesOf(Base base, List<Segment> log) {
    return base.sizeBytes() + log.stream().mapToLong(Segment::sizeBytes).sum();
  }

  /** The next survey reads a suspect itself, and reports what is wrong with it. */
  private void check(Path file, Check check) {
    String name = String.valueOf(file.getFileName());
    try {
      if (checked.add(name)) {
        check.run();
      }
    } catch (IOException failed) {
      suspects.add(name);
    }
  }

  private void surveyAgain() throws IOException {
    archive = survey();
    requireOneCluster();
  }

  private Archive survey() throws IOException {
    return remote != null
        ? Archive.survey(directory, remote, suspects)
        : Archive.survey(directory, Objects.requireNonNullElse(cluster, ""), suspects);
  }

  private void requireOneCluster() throws IOException {
    List<String> ids = archive.clusterIds();
    if (remote != null || (cluster == null ? ids.size() < 2 : ids.contains(cluster))) {
      return;
    }
    StringBuilder text = new StringBuilder(directory.toString());
    text.append(
        cluster == null ? " has the files of several clusters" : " has no cluster " + cluster);
    text.append(CHOOSE);
    for (String id : ids) {
      text.append("\n  " + ArchiveOptions.CLUSTER + " " + id + "  " + summary(archive.of(id)));
    }
    throw new StorageFailure(ExitCode.USAGE, text.toString());
  }

  static String summary(Archive archive) throws IOException {
    if (archive.chains().isEmpty()) {
      return "has no base, only log such as " + archive.nameOf(archive.log().get(0).path());
    }
    String indexes =
        "indexes " + archive.chains().get(0).base().index() + " to " + archive.endIndex();
    try {
      Mark last = archive.lastMark();
      return indexes
          + (last == null
              ? ", no write with a time after its base"
              : ", newest write at " + RestorePoint.timeOf(last) + " or earlier");
    } catch (ArchiveException damaged) {
      return indexes + "; " + damaged.problem(archive::nameOf).message();
    } catch (StorageFailure unreadable) {
      return indexes + "; " + unreadable.getMessage();
    }
  }
}
