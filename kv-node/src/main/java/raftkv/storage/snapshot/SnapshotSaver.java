package raftkv.storage.snapshot;

import java.io.IOException;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.SnapshotStore.Saved;
import raftkv.ports.StateCapture;
import raftkv.ports.StateHash;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.LogPosition;
import raftkv.raft.SnapshotMeta;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.QuietCleanup;
import raftkv.storage.io.Shortages;
import raftkv.storage.values.Reclamation;
import raftkv.storage.values.ValueFiles;

/**
 * Writes a captured state to a snapshot file, in steps, so that the worker can do other work in
 * between.
 *
 * <pre>
 *   VALUES: takes large values to disk, and out of mostly dead files
 *     -&gt; WRITE: under a temporary name, forced in portions
 *     -> READ_BACK: checks every checksum, and computes the state's hash again from the file
 *     -> NAME: renames the file, forces the directory
 * </pre>
 */
final class SnapshotSaver {
  /** Bytes written or read in one step, about. */
  static final int STEP_BYTES = 1 << 20;

  private final Disk disk;
  private final Leftovers leftovers;
  private final ValueFiles files;
  private final Reclamation reclamation;
  private final Manifest.Builder manifest = new Manifest.Builder();
  private final StateCapture capture;
  private final SnapshotMeta meta;
  private final String unfinished;
  private final Supplier<StateReader> checkers;

  private @Nullable Iterator<Bytes> pieces;
  private @Nullable SnapshotFileWriter output;
  private @Nullable SnapshotFileReader reading;
  private @Nullable StoredSnapshot result;

  SnapshotSaver(
      ValueFiles files,
      StateCapture capture,
      long term,
      Supplier<StateReader> checkers,
      Leftovers leftovers) {
    this.files = files;
    this.leftovers = leftovers;
    this.disk = files.disk();
    this.reclamation = new Reclamation(files, capture);
    this.capture = capture;
    this.meta = new SnapshotMeta(new LogPosition(capture.index(), term), capture.membership());
    this.unfinished = SnapshotNames.beingSaved(meta.lastIncluded());
    this.checkers = checkers;
  }

  SnapshotMeta meta() {
    return meta;
  }

  /** The part of the disk's reserve that this checkpoint has taken so far. */
  long reserveInUseBytes() {
    long copies = Math.min(reclamation.copiedBytes(), files.fileBytes());
    return copies + (output == null ? 0 : output.sizeBytes());
  }

  /** The file, once {@link #step} has reported it as durable. */
  StoredSnapshot result() {
    return Check.present(result, "the snapshot is durable");
  }

  /** Does the next part of the work; returns the outcome after the last part, else null. */
  @Nullable Saved step() {
    try {
      if (output == null && reclamation.step()) {
        return null;
      }
      return reading == null ? write() : readBack(reading);
    } catch (IOException e) {
      return afterError(e);
    }
  }

  /** Ends the work in place of the next step. */
  Saved abandon() {
    drop();
    return new Saved.Abandoned();
  }

  private @Nullable Saved write() throws IOException {
    SnapshotFileWriter out = output;
    Iterator<Bytes> left = pieces;
    if (out == null || left == null) {
      out = new SnapshotFileWriter(disk, unfinished, files.syncBytes());
      leftovers.forget(unfinished);
      output = out;
      left = capture.pieces();
      pieces = left;
      out.header(meta);
    }
    long end = out.sizeBytes() + STEP_BYTES;
    while (left.hasNext() && out.sizeBytes() < end) {
      out.chunk(left.next());
    }
    if (!left.hasNext()) {
      out.footer(capture.hash());
      out.force();
      StateReader checker = checkers.get();
      checker.acceptHandles(manifest::add);
      reading = new SnapshotFileReader(disk.open(unfinished), new SnapshotParser(checker));
    }
    return null;
  }

  private @Nullable Saved readBack(SnapshotFileReader file) throws IOException {
    SnapshotParser.Verified verified;
    try {
      long end = file.offset() + STEP_BYTES;
      do {
        verified = file.step();
      } while (verified == null && file.offset() < end);
    } catch (DamagedSnapshot damaged) {
      return afterDamage(damaged);
    }
    if (verified == null) {
      return null;
    }
    file.close();
    StoredSnapshot stored =
        Check.present(output, "the file is written").publish(meta, capture.hash(), manifest);
    result = stored;
    Set<Long> live = new LinkedHashSet<>(reclamation.filesInUse());
    live.addAll(stored.valueFiles());
    files.references().replaceLive(live);
    reclamation.close();
    return new Saved.Durable(stored.file());
  }

  /**
   * Reading back failed: the state has another hash than the capture, or the disk returned other
   * bytes than were written.
   */
  private Saved afterDamage(DamagedSnapshot damaged) {
    StateHash written = damaged.hash();
    String file = disk.describe(unfinished);
    drop();
    if (written != null) {
      return new Saved.Differs(capture.hash(), written);
    }
    return new Saved.Failed(
        new StorageFailure(
            ExitCode.WRITE_FAILED,
            file + " failed verification after it was written: " + damaged.getMessage()));
  }

  private Saved afterError(IOException error) {
    Shortage shortage = Shortages.of(error);
    drop();
    return shortage != null
        ? new Saved.RanOut(shortage)
        : new Saved.Failed(
            new StorageFailure(
                ExitCode.WRITE_FAILED,
                "write of " + disk.describe(unfinished) + " failed: " + IoCause.of(error),
                error));
  }

  /** Closes and deletes the unfinished file, if possible. */
  private void drop() {
    reclamation.close();
    QuietCleanup.close(output);
    QuietCleanup.close(reading);
    leftovers.delete(unfinished);
  }
}
