package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import raftkv.archive.Archive;
import raftkv.command.UsageException;
import raftkv.units.PointInTime;

/**
 * How {@code restore} and {@code extract} read an archive.
 *
 * @param until an index or an absolute time; null for the archive's end
 * @param end the index at which the archive counts as ending; 0 for its real end
 * @param scratch the directory of the {@link ScratchFile}; null for the tool's default
 * @param cluster whose files to read; null if the directory must have those of only one
 * @param remote where its files come from; null for a local archive
 */
public record ArchiveOptions(
    @Nullable PointInTime until,
    long end,
    @Nullable Path scratch,
    @Nullable String cluster,
    Archive.@Nullable Remote remote) {
  static final ArchiveOptions NONE = new ArchiveOptions(null, 0, null, null, null);

  static final String UNTIL = "--until";
  static final String END = "--end";
  public static final String SCRATCH = "--scratch-dir";
  public static final String CLUSTER = "--from-cluster";

  /** The options of all tools that read an archive, as typed. */
  static final class Words {
    @Option(
        names = UNTIL,
        paramLabel = "INDEX|TIME",
        description =
            "From an archive, take the state at an index, at a time (2026-12-26T14:03:00Z) or a"
                + " duration ago (5m). Default: the archive's end.")
    @Nullable String until;

    @Option(
        names = SCRATCH,
        paramLabel = "DIR",
        description =
            "From an archive, where to keep large values meanwhile; needs room for one base backup"
                + " and its log, and as much again for the downloads from a bucket.")
    @Nullable String scratch;

    @Option(
        names = CLUSTER,
        paramLabel = "ID",
        description = "From an archive that has the files of several clusters, read this one's.")
    @Nullable String cluster;

    ArchiveOptions parse(long end, long nowMillis) {
      return new ArchiveOptions(
          until == null ? null : pointOf(until, nowMillis),
          end,
          scratch == null ? null : Path.of(scratch),
          cluster,
          null);
    }

    private static PointInTime pointOf(String text, long nowMillis) {
      try {
        PointInTime point = PointInTime.parse(text, IllegalArgumentException::new);
        return point instanceof PointInTime.Time time
            ? new PointInTime.At(Instant.ofEpochMilli(time.millis(nowMillis)))
            : point;
      } catch (IllegalArgumentException | ArithmeticException invalid) {
        throw new UsageException(UNTIL + ": " + invalid.getMessage());
      }
    }
  }

  /** The options for a download, whose cluster is chosen. */
  ArchiveOptions from(Archive.@Nullable Remote source) {
    return new ArchiveOptions(
        until, end, scratch, source == null ? null : source.clusterId(), source);
  }

  public boolean isArchive(Path source) throws IOException {
    return remote != null || Archive.isArchive(source);
  }

  /** The scratch directory of a tool that writes no file. */
  public static Path temporary() {
    return Path.of(System.getProperty("java.io.tmpdir"));
  }

  Path scratchOr(Path otherwise) {
    return scratch == null ? otherwise : scratch;
  }

  /** The option that chooses a point in an archive; null if none is given. */
  @Nullable String pointOption() {
    return until != null ? UNTIL : end != 0 ? END : null;
  }

  /** Throws if a point was chosen for a source that has only one state. */
  public void rejectPoints(Path source) {
    if (pointOption() != null || cluster != null) {
      throw needsArchive(Objects.requireNonNullElse(pointOption(), CLUSTER), source);
    }
  }

  public static UsageException needsArchive(String option, Object source) {
    return new UsageException(
        option + " needs an archive from 'kv-cli backup --follow', and " + source + " is not one");
  }
}
