package raftkv.storage.snapshot;

import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Refusal;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSource;
import raftkv.ports.StateReader;
import raftkv.ports.Worker;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.QuietCleanup;
import raftkv.storage.io.Shortages;
import raftkv.storage.values.ValueFiles;
import raftkv.values.ValueUnavailable;

/**
 * Reads a stored snapshot that is sent to a peer, and verifies it on the way: the last bytes of a
 * damaged file are never sent (safety rule 6.9). The loop calls the methods of the interface; all
 * fields belong to the worker.
 */
final class SnapshotSender implements SnapshotSource {
  private final Disk disk;
  private final ValueFiles values;
  private final Worker worker;
  private final SnapshotFile file;
  private final Supplier<StateReader> checkers;
  private final Consumer<String> warnings;
  private final Consumer<String> whenDamaged;
  private final Runnable whenClosed;

  private @Nullable SnapshotFileReader reading;

  /** Null for a self-contained file. */
  private @Nullable ExpandedCheckpoint expanded;

  private long expandedBytes;

  /** Null unless this is a backup. */
  private @Nullable RedactedSnapshot redacted;

  /** The whole file was read and is intact. */
  private boolean verified;

  /** The file could not be opened, or is damaged: nothing more is sent. */
  private boolean ended;

  private boolean closed;
  private @Nullable ValueUnavailable unreadable;

  SnapshotSender(
      ValueFiles values,
      Worker worker,
      SnapshotFile file,
      Supplier<StateReader> checkers,
      Consumer<String> warnings,
      Consumer<String> whenDamaged,
      Runnable whenClosed) {
    this.values = values;
    this.disk = values.disk();
    this.worker = worker;
    this.file = file;
    this.checkers = checkers;
    this.warnings = warnings;
    this.whenDamaged = whenDamaged;
    this.whenClosed = whenClosed;
  }

  /** Makes this the source of a backup. Called before the first read. */
  SnapshotSender withoutSecrets() {
    redacted = new RedactedSnapshot(file, checkers.get(), this::readVerified);
    return this;
  }

  @Override
  public void read(long offset, int maxBytes, Consumer<@Nullable Bytes> piece) {
    worker.execute(() -> piece.accept(read(offset, maxBytes)));
  }

  @Override
  public Refusal failure() {
    return unreadable == null
        ? Refusal.notReady("replacing a damaged snapshot")
        : unreadable.refusal();
  }

  @Override
  public void close() {
    worker.execute(() -> {
      if (!closed) {
        closed = true;
        QuietCleanup.close(expanded);
        QuietCleanup.close(reading);
        values.references().release(this);
        whenClosed.run();
      }
    });
  }

  private @Nullable Bytes read(long offset, int maxBytes) {
    if (ended || closed) {
      return null;
    }
    try {
      return redacted == null ? readVerified(offset, maxBytes) : redacted.read(offset, maxBytes);
    } catch (ValueUnavailable value) {
      unreadable = value;
      return afterFailure(value.getMessage());
    } catch (StorageFailure unopened) {
      return afterFailure(unopened.getMessage());
    } catch (DamagedSnapshot found) {
      boolean newer = found.reason() == DamagedSnapshot.Reason.NEWER_FORMAT;
      return newer ? afterFailure(found.getMessage()) : afterDamage(found.getMessage());
    } catch (IOException e) {
      String sentence = "read failed: " + IoCause.of(e);
      return Shortages.of(e) == null ? afterDamage(sentence) : afterFailure(sentence);
    }
  }

  private Bytes readVerified(long offset, int maxBytes) throws IOException, DamagedSnapshot {
    if (offset >= file.sizeBytes()) {
      return Bytes.EMPTY;
    }
    SnapshotFileReader from = reading();
    int wanted = (int) Math.min(maxBytes, file.sizeBytes() - offset);
    if (expanded != null) {
      Check.that(offset == expandedBytes, "a checkpoint is sent in order", offset, expandedBytes);
      Bytes piece = expanded.next(wanted);
      checkThere(piece, wanted);
      expandedBytes += wanted;
      return piece;
    }
    while (from.offset() < offset) {
      int gap = (int) Math.min(SnapshotFileReader.PIECE_BYTES, offset - from.offset());
      checkThere(from.next(gap), gap);
    }
    Bytes piece = from.offset() == offset ? from.next(wanted) : from.read(offset, wanted);
    checkThere(piece, wanted);
    long end = offset + wanted;
    while (from.offset() < end) {
      int gap = (int) Math.min(SnapshotFileReader.PIECE_BYTES, end - from.offset());
      checkThere(from.next(gap), gap);
    }
    if (from.offset() == file.sizeBytes() && !verified) {
      finish(from);
    }
    return piece;
  }

  private SnapshotFileReader reading() throws IOException, DamagedSnapshot {
    SnapshotFileReader open = reading;
    if (open == null) {
      String name = SnapshotNames.of(file.meta().lastIncluded());
      DiskFile opened = SnapshotFileReader.openStored(disk, name);
      open = new SnapshotFileReader(opened, new SnapshotParser(checkers.get()));
      reading = open;
      Manifest manifest = Manifest.read(opened, open.sizeBytes());
      if (manifest != null && manifest.streamBytes() != file.sizeBytes()) {
        throw new StorageFailure(ExitCode.UNAVAILABLE, disk.describe(name) + " was just replaced");
      } else if (manifest != null) {
        values.references().retainForTransfer(this, manifest.files());
        expanded = new ExpandedCheckpoint(opened, file, checkers, values);
      } else if (open.sizeBytes() != file.sizeBytes()) {
        throw new DamagedSnapshot(
            Math.min(open.sizeBytes(), file.sizeBytes()), "the file size has changed");
      }
    }
    return open;
  }

  /** Checks the whole file before its last bytes are sent. */
  private void finish(SnapshotFileReader from) throws DamagedSnapshot {
    if (!from.finish().file().equals(file)) {
      throw new DamagedSnapshot(0, "the file no longer holds the snapshot that was saved");
    }
    verified = true;
  }

  private static void checkThere(Bytes piece, int wanted) throws DamagedSnapshot {
    if (piece.length() != wanted) {
      throw new DamagedSnapshot(0, "the file was truncated while being read");
    }
  }

  /** The file may be intact, so it keeps its name. The peer will ask again. */
  private @Nullable Bytes afterFailure(@Nullable String sentence) {
    ended = true;
    warnings.accept("cannot send a snapshot: " + sentence);
    return null;
  }

  private @Nullable Bytes afterDamage(@Nullable String sentence) {
    ended = true;
    whenDamaged.accept(String.valueOf(sentence));
    return null;
  }
}
