package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import raftkv.command.Progress;
import raftkv.storage.DumpLine;

/**
 * {@code verify --replay}: does what a restore of the archive's end does, up to the point where
 * that writes the data directory.
 */
public record RestoreDrill(Path scratch) {
  /** Returns the result, or throws what the restore would. */
  public DumpLine run(Downloads.Input input, String cluster, Progress progress) throws IOException {
    long startNanos = progress.nowNanos();
    ArchiveOptions options =
        new ArchiveOptions(null, 0, scratch, cluster, input.options().remote());
    // The check of all files has printed these warnings already.
    RestorePoint point = RestorePoint.choose(input.path(), options, true, progress, warning -> {});
    long end = point.target();
    try (ArchiveReplay replay =
        ArchiveReplay.run(point.chainFor(end), end, end, scratch, progress)) {
      // Writing a state takes about as long as loading one.
      long nanos = progress.nowNanos() - startNanos + replay.loadNanos();
      return DumpLine.of("replayed", ".", 0)
          .with("base", point.chainFor(end).base().index())
          .with("lastIndex", end)
          .with("confirmedIndex", replay.confirmedIndex())
          .with("keys", replay.machine().keyCount())
          .with("hash", replay.machine().hash().toString())
          .with("restoreSeconds", TimeUnit.NANOSECONDS.toSeconds(nanos) + 1);
    }
  }
}
