package raftkv.admin.restore;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import raftkv.archive.ArchiveException;
import raftkv.archive.Chain;
import raftkv.archive.Mark;
import raftkv.archive.Problem;
import raftkv.archive.Segment;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.MalformedEntry;
import raftkv.errors.StorageFailure;
import raftkv.ports.EntryCodec;
import raftkv.ports.StateHash;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.state.KvStateMachine;
import raftkv.state.auth.AuthState;
import raftkv.state.image.KvCapture;
import raftkv.state.image.KvStateReader;
import raftkv.storage.snapshot.BackupFile;
import raftkv.values.ValueHandle;

/**
 * Loads the base of a chain and applies its log, with the large values in a {@link ScratchFile}.
 * The state hash is compared at every mark. The replay continues past the last wanted index until a
 * mark has confirmed it.
 *
 * <p>The target's state is kept while the replay goes on, but two states that differ much may not
 * fit into the node's heap. So it is dropped if the log goes on for long, and then replayed again.
 */
final class ArchiveReplay implements AutoCloseable {
  /** As a target: only the users and roles are wanted. */
  static final long NO_TARGET = 0;

  /** This much log can change a few thousand keys. */
  private static final long MAX_BYTES_PAST_TARGET = 256 << 10;

  private final KvStateMachine machine = KvStateMachine.empty();
  private final Chain chain;
  private final Progress progress;
  private final long target;
  private final long newest;
  private final ScratchFile scratch;

  private @Nullable KvCapture state;
  private long bytesPastTarget;
  private LogPosition position = LogPosition.ZERO;
  private AuthState targetAuth = AuthState.NONE;
  private AuthState newestAuth = AuthState.NONE;
  private long confirmedIndex;
  private long loadNanos;
  private @Nullable Mark before;
  private @Nullable Mark after;
  private @Nullable Mark reached;
  private StateHash targetHash = StateHash.EMPTY;

  /** Ends the reading of the log early. */
  private static final class Complete extends IOException {
    private static final long serialVersionUID = 1L;
  }

  private ArchiveReplay(
      Chain chain, long target, long newest, Path scratchDirectory, Progress progress) {
    this.progress = progress;
    this.chain = chain;
    this.target = target;
    this.newest = newest;
    this.scratch = new ScratchFile(scratchDirectory, chain.base().sizeBytes() + logBytes());
  }

  /**
   * Replays a chain.
   *
   * @param target the index whose state is wanted
   * @param newest the index whose users and roles are wanted; not below the target
   */
  static ArchiveReplay run(
      Chain chain, long target, long newest, Path scratchDirectory, Progress progress)
      throws IOException {
    ArchiveReplay replay = new ArchiveReplay(chain, target, newest, scratchDirectory, progress);
    boolean done = false;
    try {
      replay.applyLog(replay.loadBase());
      if (replay.state == null && target != NO_TARGET) {
        replay.returnToTarget();
      }
      done = true;
      return replay;
    } finally {
      if (!done) {
        replay.close();
      }
    }
  }

  private long logBytes() {
    return chain.segments().stream()
        .filter(segment -> segment.firstIndex() <= newest)
        .mapToLong(Segment::sizeBytes)
        .sum();
  }

  private Replay loadBase() {
    Path file = chain.base().path().toAbsolutePath();
    progress.begin("loading " + file.getFileName(), chain.base().sizeBytes());
    long startNanos = progress.nowNanos();
    BackupFile.Contents base =
        BackupFile.read(
            progress.reading(file.getRoot()),
            file.toString(),
            KvStateReader.indexing(scratch::appendValue));
    machine.restore(base.image());
    loadNanos = progress.nowNanos() - startNanos;
    confirmedIndex = Math.max(confirmedIndex, machine.appliedIndex());
    Replay replay = Replay.ofArchive(scratch::read, machine, base.file().meta().lastIncluded());
    keepIfWanted(replay.last());
    return replay;
  }

  private void applyLog(Replay replay) throws IOException {
    progress.begin("replaying the log", logBytes());
    try {
      chain.replay(
          Long.MAX_VALUE,
          new Chain.Visitor() {
            @Override
            public void entry(long index, byte[] encoded) {
              progress.advance(encoded.length);
              if (confirmedIndex < newest) {
                apply(replay, index, encoded);
              }
            }

            @Override
            public void mark(Mark mark) throws Complete {
              take(mark);
            }
          });
    } catch (Complete complete) {
      // The rest of the log is not needed.
    } catch (ArchiveException changed) {
      // Files after the wanted entries were not checked, and could only have confirmed them.
      if (replay.last().index() < newest) {
        Problem problem = changed.problem(progress::nameOf);
        throw new StorageFailure(RestorePoint.exitCode(problem), problem.message(), changed);
      }
    }
  }

  /** The first pass has compared the hashes. */
  private void returnToTarget() throws IOException {
    machine.release();
    scratch.clear();
    Replay replay = loadBase();
    progress.begin("replaying the log again, up to index " + target, 0);
    chain.replay(
        target,
        new Chain.Visitor() {
          @Override
          public void entry(long index, byte[] encoded) {
            progress.advance(encoded.length);
            apply(replay, index, encoded);
          }

          @Override
          public void mark(Mark mark) {}
        });
  }

  private void apply(Replay replay, long index, byte[] encoded) {
    if (index > target && (bytesPastTarget += encoded.length) > MAX_BYTES_PAST_TARGET) {
      state = null;
    }
    try {
      LogEntry entry = EntryCodec.decode(Bytes.wrap(encoded));
      // An entry is stored only if it has large values, and then once for all of them.
      long[] stored = {-1};
      replay.applyNext(
          entry,
          _ -> {
            stored[0] = stored[0] < 0 ? scratch.appendEntry(entry.encoded()) : stored[0];
            return stored[0];
          });
    } catch (MalformedEntry | IllegalStateException | Replay.Blocked failure) {
      throw diverged(index, "cannot apply an entry (" + failure.getMessage() + ")");
    }
    keepIfWanted(replay.last());
  }

  private void keepIfWanted(LogPosition applied) {
    if (applied.index() == target) {
      state = (KvCapture) machine.captureState();
      position = applied;
      targetHash = state.hash();
      targetAuth = machine.auth();
    }
    if (applied.index() == newest) {
      newestAuth = machine.auth();
    }
  }

  private void take(Mark mark) throws Complete {
    if (mark.index() == machine.appliedIndex() && !mark.stateHash().isEmpty()) {
      if (!mark.stateHash().equals(machine.hash().toString())) {
        throw diverged(mark.index(), "state hash mismatch");
      }
      confirmedIndex = mark.index();
    }
    if (mark.hasTime() && mark.index() >= target && reached == null) {
      reached = mark;
    }
    if (mark.hasTime() && mark.index() <= target) {
      before = mark;
    } else if (mark.hasTime() && after == null) {
      after = mark;
    }
    if (confirmedIndex >= newest && after != null) {
      throw new Complete();
    }
  }

  private StorageFailure diverged(long index, String what) {
    Path file =
        chain.segments().stream()
            .filter(segment -> segment.lastIndex() >= index)
            .map(Segment::path)
            .findFirst()
            .orElse(chain.base().path());
    return new StorageFailure(
        ExitCode.DAMAGED,
        (progress.nameOf(file) + ": " + what + " at index " + index)
            + "; the log is verified up to index "
            + (confirmedIndex + ", and can be used if you move this file out of the archive"));
  }

  /** How long it took to load the base. */
  long loadNanos() {
    return loadNanos;
  }

  /** The last index whose state hash was compared. */
  long confirmedIndex() {
    return confirmedIndex;
  }

  /** The last time mark of the chain at or before the target. */
  @Nullable Mark markBefore() {
    return before;
  }

  /** The first time mark after the target. */
  @Nullable Mark markAfter() {
    return after;
  }

  /** The first time mark of the chain at or after the target. */
  @Nullable Mark markReached() {
    return reached;
  }

  StateHash targetHash() {
    return targetHash;
  }

  /** The machine, which is at or after the target. */
  KvStateMachine machine() {
    return machine;
  }

  /** Returns the state at the target, once, so that its memory can be freed. */
  KvCapture takeState() {
    KvCapture taken = Check.present(state, "the chain reaches the target");
    state = null;
    return taken;
  }

  /** The position of the target. */
  LogPosition position() {
    return position;
  }

  AuthState targetAuth() {
    return targetAuth;
  }

  AuthState newestAuth() {
    return newestAuth;
  }

  byte[] valueOf(ValueHandle handle) {
    return scratch.read(handle);
  }

  @Override
  public void close() {
    scratch.close();
  }
}
