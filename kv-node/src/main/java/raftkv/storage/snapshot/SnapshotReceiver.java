package raftkv.storage.snapshot;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.Shortage;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskBudget;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotStore.Incoming;
import raftkv.ports.SnapshotStore.Received;
import raftkv.ports.StateCapture;
import raftkv.ports.StateReader;
import raftkv.ports.Worker;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.QuietCleanup;
import raftkv.storage.io.Shortages;
import raftkv.storage.values.ValueFiles;

/**
 * Receives a snapshot from a peer: verifies each piece, and writes it to a checkpoint and value
 * files, in bounded memory. The loop calls the methods of the interface; only the worker writes the
 * fields.
 */
final class SnapshotReceiver implements Incoming {
  /** Called when the file is complete and has its final name. */
  @FunctionalInterface
  interface WhenNamed {
    void named(StoredSnapshot file) throws IOException;
  }

  private final Disk disk;
  private final Leftovers leftovers;
  private final ValueFiles files;
  private final Worker worker;
  private final SnapshotFile offered;
  private final String unfinished;
  private final WhenNamed whenNamed;

  /** Null at the end, like the output, because both refer to the old state. */
  private @Nullable SnapshotParser parser;

  private @Nullable CheckpointWriter output;
  private long receivedBytes;
  private volatile long progressBytes;
  private Received.@Nullable Refused refusal;
  private Consumer<Received.Refused> whenRefused = refused -> {};
  private @Nullable StorageFailure failure;

  SnapshotReceiver(
      ValueFiles files,
      Worker worker,
      SnapshotFile offered,
      WhenNamed whenNamed,
      Leftovers leftovers) {
    this.files = files;
    this.leftovers = leftovers;
    this.disk = files.disk();
    this.worker = worker;
    this.offered = offered;
    this.unfinished = SnapshotNames.arriving(offered.meta().lastIncluded());
    this.whenNamed = whenNamed;
  }

  /** Called on the worker, before the first piece. */
  void begin(StateReader checker, @Nullable StateCapture present) {
    DiskBudget budget = files.space().measure();
    long missing = budget.missingForSnapshot(offered.sizeBytes(), 0);
    if (missing > 0 && present != null) {
      missing = budget.missingForSnapshot(offered.sizeBytes(), present.currentValueBytes());
    }
    if (missing > 0) {
      refuseForSpace(missing);
      return;
    }
    try {
      output = new CheckpointWriter(files, offered.meta(), present);
      leftovers.forget(unfinished);
      checker.convertTo(output, present);
      parser = new SnapshotParser(checker);
    } catch (IOException e) {
      afterError(e);
    }
  }

  @Override
  public void whenAdmitted(Runnable admitted, Consumer<Received.Refused> refused) {
    worker.execute(() -> {
      whenRefused = refused;
      if (refusal == null) {
        admitted.run();
      } else {
        refused.accept(refusal);
      }
    });
  }

  @Override
  public void take(Bytes piece, Runnable next) {
    worker.execute(() -> {
      write(piece);
      next.run();
    });
  }

  @Override
  public void finish(Consumer<Received> done) {
    worker.execute(() -> done.accept(end()));
  }

  @Override
  public void abandon() {
    worker.execute(this::drop);
  }

  /** The bytes that were stored so far; 0 after the end. Can be called from any thread. */
  long progressBytes() {
    return progressBytes;
  }

  private void write(Bytes piece) {
    SnapshotParser reading = parser;
    if (reading == null || refusal != null || failure != null) {
      return;
    }
    try {
      if (receivedBytes + piece.length() > offered.sizeBytes()) {
        refusal = new Received.Refused("received more bytes than the sender announced");
      } else {
        Check.present(output, "a parser has an output").beginPiece();
        reading.take(piece);
        receivedBytes += piece.length();
        progressBytes = receivedBytes;
      }
    } catch (DamagedSnapshot damaged) {
      refusal = new Received.Refused("the received data is damaged " + damaged.getMessage());
    } catch (UncheckedIOException e) {
      afterError(e);
    }
    if (refusal != null) {
      whenRefused.accept(refusal);
    }
  }

  private Received end() {
    Received received = failure == null ? verifyAndName() : new Received.Failed(failure);
    drop();
    if (received instanceof Received.Refused refused) {
      whenRefused.accept(refused);
    }
    return received;
  }

  private Received verifyAndName() {
    CheckpointWriter out = output;
    SnapshotParser reading = parser;
    if (reading == null || refusal != null || out == null || receivedBytes == 0) {
      return refusal == null ? new Received.Refused("no data was received") : refusal;
    }
    try {
      SnapshotParser.Verified verified = reading.finish();
      if (!verified.file().equals(offered)) {
        return new Received.Refused(
            "the received snapshot is not the one that the sender announced");
      }
      StoredSnapshot stored = out.finish(offered.hash());
      whenNamed.named(stored);
      return new Received.Durable(stored.file());
    } catch (DamagedSnapshot damaged) {
      return new Received.Refused("the received data is damaged " + damaged.getMessage());
    } catch (IOException | UncheckedIOException e) {
      afterError(e);
      return failure == null
          ? Check.present(refusal, "a shortage refuses the snapshot")
          : new Received.Failed(failure);
    }
  }

  private void afterError(Exception thrown) {
    IOException error =
        thrown instanceof IOException direct
            ? direct
            : (IOException) Check.present(thrown.getCause(), "it wraps an IOException");
    String file = disk.describe(unfinished);
    Shortage shortage = Shortages.of(error);
    if (shortage == Shortage.ROOM) {
      refuseForSpace(offered.sizeBytes() - receivedBytes);
    } else if (shortage != null) {
      refusal = new Received.Refused("cannot write " + file + ": " + shortage.condition());
    } else {
      failure =
          new StorageFailure(
              ExitCode.WRITE_FAILED, "write of " + file + " failed: " + IoCause.of(error), error);
    }
  }

  private void refuseForSpace(long missingBytes) {
    refusal = new Received.Refused("not enough disk space", Math.max(1, missingBytes));
  }

  private void drop() {
    progressBytes = 0;
    if (parser != null) {
      parser = null;
      QuietCleanup.close(output);
      output = null;
      leftovers.delete(unfinished);
    }
  }
}
