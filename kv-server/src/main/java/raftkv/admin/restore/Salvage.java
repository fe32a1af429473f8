package raftkv.admin.restore;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.boot.DirectoryRecovery;
import raftkv.ports.FormatLevel;
import raftkv.ports.LogFragments;
import raftkv.ports.StateImage;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;
import raftkv.raft.Membership;
import raftkv.state.KvStateMachine;
import raftkv.state.image.NewBeginning;
import raftkv.state.image.PartialState;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.RaiseLevel;
import raftkv.storage.DataDirectory;
import raftkv.storage.snapshot.SnapshotSalvage;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.LogSalvage;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/**
 * Rebuilds as much of a damaged directory's state as it can, and reports what is lost or uncertain.
 *
 * <pre>
 *   damage                          result
 *   a large value                   its key is lost
 *   one bit anywhere else           corrected ({@link LogSalvage}, {@link SnapshotSalvage})
 *   chunks of the only checkpoint   the keys in their range are lost; with the first, the users
 *   log entries                     skipped; every key that was not written again is uncertain
 *   a value that a command compares the command is skipped, and its keys are uncertain
 * </pre>
 *
 * <p>After any of the last three, the state is incomplete and {@link UncertainKeys} follows the
 * remaining commands.
 */
final class Salvage {
  private final DataDirectory directory;
  private final LogSalvage corrections;
  private final Replay replay;
  private final KvStateMachine machine;
  private final UncertainKeys uncertain;
  private final Consumer<String> notes;

  /** The newest index at which the state is known to be incomplete, or 0. */
  private long incompleteAt;

  /** The index of the newest entry whose effect is entirely unknown, or 0. */
  private long unknownAt;

  private boolean usersLost;
  private boolean sawUser;

  Salvage(DataDirectory directory, LogSalvage corrections, Replay replay, Consumer<String> notes) {
    this.directory = directory;
    this.corrections = corrections;
    this.replay = replay;
    this.machine = replay.machine();
    this.uncertain = new UncertainKeys(machine);
    this.notes = notes;
  }

  /** Whether a corrected entry can be applied. */
  static boolean isWellFormed(LogEntry entry) {
    return entry.kind() != EntryKind.COMMAND || decode(entry.body()) != null;
  }

  static @Nullable KvCommand decode(@Nullable Bytes body) {
    try {
      return body == null ? null : CommandCodec.decode(body);
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }

  /**
   * Applies the log and reports the result.
   *
   * @param limit the index up to which entries are wanted
   */
  void run(DirectoryRecovery contents, long limit) {
    if (contents instanceof DirectoryRecovery.Damaged damaged) {
      notes.accept("warning: " + damaged.failure().getMessage());
      run(damaged.log(), limit);
    } else if (contents instanceof DirectoryRecovery.Intact intact) {
      apply(intact.log().entries().after(lastIndex() - 1), intact.log()::locate, limit);
    }
    corrections.undo();
    report();
  }

  private void run(DamagedLog damaged, long limit) {
    LogFragments log = damaged.fragments();
    List<LogSpan> spans = new ArrayList<>(log.intact());
    spans.addAll(log.doubtful());
    spans.sort(Comparator.comparingLong(LogSpan::firstIndex));
    readDamagedCheckpoint(spans);
    apply(log.store().entries(LogSpan.after(lastIndex() - 1, spans)), damaged::locate, limit);
    long end = log.last().index();
    if (lastIndex() < end && isWanted(end, limit)) {
      skipLost(end);
    }
    if (!isSoleVoter() && !log.doubtful().isEmpty()) {
      // Only a leader of another node truncates a log.
      long index = log.doubtful().getLast().lastIndex();
      notes.accept("warning: a lost record may have replaced entries up to " + index);
      unknownAt = Math.max(unknownAt, lastIndex() + 1);
    }
    if (log.hardStateLost()) {
      notes.accept(
          "warning: the end of the WAL is lost, and with it any acknowledged writes after entry "
              + Math.max(end, lastIndex()));
      unknownAt = lastIndex() + 1;
    }
  }

  /** Uses the newest quarantined checkpoint if the log has a gap that it covers. */
  private void readDamagedCheckpoint(List<LogSpan> log) {
    long reach = lastIndex();
    for (LogSpan span : log) {
      reach = span.firstIndex() <= reach + 1 ? Math.max(reach, span.lastIndex()) : reach;
    }
    SnapshotSalvage file = SnapshotSalvage.newest(directory.disk());
    if (file == null || file.position().index() <= reach) {
      return;
    }
    StateReader reader = machine.reader();
    reader.acceptHandles(this::expectValue);
    StateImage whole = file.readAll(reader);
    if (whole != null) {
      notes.accept("recovered the whole state of " + directory.disk().describe(file.name()));
      replay.continueFrom(whole, file.position());
      return;
    }
    PartialState state = emptyState(file.position().index());
    file.readIntact(state::take, state::lose);
    StateImage image = state.finish();
    if (state.hasHead() || lastIndex() == 0) {
      continueFrom(state, image, file.position());
    }
  }

  private PartialState emptyState(long index) {
    ClusterId cluster = Objects.requireNonNullElse(directory.clusterId(), new ClusterId(0, 1));
    Membership.Named self = new Membership.Named(directory.node(), new Incarnation(0, 1), false);
    return new PartialState(index, new Membership(cluster, List.of(self)), this::expectValue);
  }

  /** Makes a missing file count as damage. */
  private void expectValue(ValueHandle handle) {
    directory.values().references().addLive(ValueLocation.file(handle.location()));
  }

  private void continueFrom(PartialState state, StateImage image, LogPosition position) {
    replay.continueFrom(image, position);
    incompleteAt = position.index();
    usersLost = !state.hasUsers();
    notes.accept(
        "warning: the checkpoint at index "
            + incompleteAt
            + " is incomplete, so a write that a client retried then may be applied twice");
    for (KeyRange range : state.lostKeys()) {
      byte[] end = range.end();
      notes.accept(
          "lost keys: all that were last written by index "
              + incompleteAt
              + (range.from().length == 0 ? "" : ", after " + text(Bytes.wrap(range.from())))
              + (end == null ? "" : ", before " + text(Bytes.wrap(end))));
    }
    if (!state.hasHead()) {
      notes.accept("warning: the members and limits are lost; the default limits apply");
    }
  }

  private void apply(Iterable<LogEntry> log, ToLongFunction<LogPosition> locations, long limit) {
    for (LogEntry entry : log) {
      if (replay.conflictsWith(entry) || !isWanted(entry.index(), limit)) {
        return;
      }
      if (entry.index() > lastIndex() + 1) {
        skipLost(entry.index() - 1);
      }
      if (entry.index() > lastIndex()) {
        apply(entry, locations);
      }
    }
  }

  private boolean isWanted(long index, long limit) {
    return index <= Math.max(limit, lastIndex()) || isSoleVoter();
  }

  /** A sole voter would commit its whole log at the next start. */
  private boolean isSoleVoter() {
    Membership members = machine.membership();
    return members != null && members.voters().equals(List.of(directory.node()));
  }

  private void apply(LogEntry entry, ToLongFunction<LogPosition> locations) {
    KvCommand command = entry.kind() == EntryKind.COMMAND ? decode(entry.body()) : null;
    UncertainKeys.Writes writes =
        command == null || incompleteAt == 0 ? null : uncertain.writesOf(command);
    try {
      replay.applyNext(entry, locations);
      if (writes != null) {
        writes.applied(incompleteAt);
        sawUser |= !CommandCodec.callerOf(entry.body()).isAnonymous();
      }
    } catch (Replay.Blocked blocked) {
      leaveOut(entry.index(), "because " + blocked.getMessage());
      uncertain.writesOf(Check.present(command, "only commands read values")).skipped();
      replay.skip(entry.position(), EntryKind.NOOP, Bytes.EMPTY);
    } catch (IllegalStateException failure) {
      if (incompleteAt == 0 || entry.kind() == EntryKind.COMMAND) {
        throw failure;
      }
      // A membership change that builds on a lost one. The restore replaces the members anyway.
      replay.skip(entry.position(), EntryKind.NOOP, Bytes.EMPTY);
    }
  }

  /** Continues after lost entries. */
  private void skipLost(long through) {
    long first = lastIndex() + 1;
    long term = Math.max(1, replay.last().term());
    leaveOut(through, "because they are damaged or missing");
    unknownAt = through;
    if (first == 1) {
      usersLost = through > 1;
      replay.continueFrom(emptyState(through).finish(), new LogPosition(through, term));
    }
    for (long index = lastIndex() + 1; index <= through; index++) {
      guessKeys(index);
      LogPosition position = new LogPosition(index, term);
      if (machine.level() < FormatLevel.NEWEST.number()) {
        // A lost entry may have raised the level, and later commands would depend on that.
        KvCommand raise = new RaiseLevel(FormatLevel.NEWEST.number(), NewBeginning.IMPORT_LIMITS);
        replay.skip(position, EntryKind.COMMAND, CommandCodec.encode(raise));
      } else {
        replay.skip(position, EntryKind.NOOP, Bytes.EMPTY);
      }
    }
  }

  private void leaveOut(long through, String reason) {
    notes.accept(
        DirectorySource.leftOut(
            lastIndex() + 1, through, "may include acknowledged writes, " + reason));
    incompleteAt = through;
  }

  private void guessKeys(long index) {
    KvCommand guess = decode(corrections.guess(index));
    if (guess != null) {
      String command = EntryDescription.printable(EntryDescription.command(guess));
      notes.accept("the damaged bytes of entry " + index + " read as: " + command);
      uncertain.writesOf(guess).skipped();
    }
  }

  private void report() {
    if (rightsMayDiffer() && usesAuth()) {
      uncertain.doubtAll();
    }
    uncertain.keys().forEach(key -> notes.accept("uncertain key: " + text(key)));
    if (unknownAt > 0) {
      notes.accept(
          "uncertain keys: a lost entry can have written or deleted any key. Keys with a mod index"
              + (" below " + unknownAt + " may be stale, and other keys may be missing"));
    }
    if (rightsMayDiffer()) {
      notes.accept(
          "warning: changes of users, passwords, roles or authentication may be lost: review them"
              + " before clients connect");
    }
  }

  private boolean rightsMayDiffer() {
    return unknownAt > 0 || usersLost;
  }

  private boolean usesAuth() {
    return sawUser || !machine.auth().users().isEmpty();
  }

  /** Whether authentication is off in the salvaged state, but may have been on. */
  boolean mayHaveLostAuthentication() {
    return !machine.isAuthEnabled() && (usersLost || (unknownAt > 0 && usesAuth()));
  }

  private long lastIndex() {
    return replay.last().index();
  }

  private static String text(Bytes key) {
    return EntryDescription.printable(EntryDescription.text(key));
  }
}
