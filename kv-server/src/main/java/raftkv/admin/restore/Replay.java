package raftkv.admin.restore;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.boot.DirectoryRecovery;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.EntryCodec;
import raftkv.ports.LogStore;
import raftkv.ports.StateImage;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.SnapshotMeta;
import raftkv.state.KvStateMachine;
import raftkv.state.model.CommandCodec;
import raftkv.storage.values.ValueFiles;
import raftkv.values.ValueHandle;
import raftkv.values.ValueScope;
import raftkv.values.ValueUnavailable;
import raftkv.values.ValuesNotLoaded;

/** Rebuilds a state from its log as a node would, leaving large values on disk. */
public final class Replay {
  private static final int OPEN_FILES = 128;

  private final KvStateMachine machine;
  private final Consumer<LogEntry> applier;
  private final Function<ValueHandle, byte[]> values;
  private final boolean salvaging;
  private LogPosition last;

  /** An entry cannot be applied without a damaged value. The state is that before the entry. */
  public static final class Blocked extends Exception {
    private static final long serialVersionUID = 1L;

    Blocked(LogEntry entry, ValueUnavailable cause) {
      super("entry " + entry.index() + " needs a damaged value: " + cause.getMessage(), cause);
    }
  }

  /**
   * Continues from the snapshot that the machine has loaded, if any.
   *
   * @param salvaging whether commands may get {@link StandIns} for damaged values
   */
  public Replay(
      ValueFiles values,
      KvStateMachine machine,
      @Nullable SnapshotMeta snapshot,
      boolean salvaging) {
    this(
        values::read,
        machine,
        machine::apply,
        snapshot == null ? LogPosition.ZERO : snapshot.lastIncluded(),
        salvaging);
    values.configure(values.fileBytes(), OPEN_FILES);
  }

  private Replay(
      Function<ValueHandle, byte[]> values,
      KvStateMachine machine,
      Consumer<LogEntry> applier,
      LogPosition last,
      boolean salvaging) {
    this.values = values;
    this.machine = machine;
    this.applier = applier;
    this.last = last;
    this.salvaging = salvaging;
  }

  /** Continues from a base backup, with entries that lack their token keys. */
  static Replay ofArchive(
      Function<ValueHandle, byte[]> values, KvStateMachine machine, LogPosition base) {
    return new Replay(values, machine, machine::applyArchived, base, false);
  }

  public KvStateMachine machine() {
    return machine;
  }

  /** The position of the last applied entry. */
  public LogPosition last() {
    return last;
  }

  /** Applies the entries that continue the state, up to an index or the first gap. */
  public void apply(DirectoryRecovery contents, long throughIndex) throws Blocked {
    if (contents instanceof DirectoryRecovery.Damaged damaged) {
      apply(damaged.log().fragments().entries(), damaged.log()::locate, throughIndex);
    } else if (contents instanceof DirectoryRecovery.Intact intact) {
      apply(intact.log().entries().after(last.index() - 1), intact.log()::locate, throughIndex);
    }
  }

  private void apply(
      Iterable<LogEntry> log, ToLongFunction<LogPosition> locations, long throughIndex)
      throws Blocked {
    for (LogEntry entry : log) {
      if (conflictsWith(entry) || entry.index() > Math.min(throughIndex, last.index() + 1)) {
        return;
      }
      if (entry.index() > last.index()) {
        applyNext(entry, locations);
      }
    }
  }

  /** Whether a snapshot from a peer has replaced the log of this entry (safety rule 6.6). */
  boolean conflictsWith(LogEntry entry) {
    return entry.index() == last.index() && entry.term() != last.term();
  }

  /**
   * Applies the entry after the last one.
   *
   * @param locations works like {@link LogStore#locate}
   */
  void applyNext(LogEntry entry, ToLongFunction<LogPosition> locations) throws Blocked {
    apply(entry);
    last = entry.position();
    machine.valueCache().place(locations);
    machine.valueCache().trim(0);
  }

  /** Applies a substitute for the next entry. It must neither read nor store a value. */
  void skip(LogPosition position, EntryKind kind, Bytes body) {
    machine.apply(new EntryCodec().encode(position, kind, body));
    last = position;
  }

  /** Replaces the state. */
  void continueFrom(StateImage image, LogPosition position) {
    machine.restore(image);
    last = position;
  }

  /** Each attempt loads more values, and the replicated limits bound what one command reads. */
  private void apply(LogEntry entry) throws Blocked {
    Map<ValueHandle, Bytes> loaded = new HashMap<>();
    while (machine.appliedIndex() < entry.index()) {
      try {
        ValueScope.run(loaded::get, () -> applier.accept(entry));
      } catch (ValuesNotLoaded missing) {
        for (ValueHandle handle : missing.handles()) {
          loaded.put(handle, Bytes.wrap(load(handle, entry)));
        }
      }
    }
  }

  private byte[] load(ValueHandle handle, LogEntry entry) throws Blocked {
    try {
      return values.apply(handle);
    } catch (ValueUnavailable failure) {
      requireDamage(failure);
      byte[] standIn =
          salvaging
              ? StandIns.find(handle, CommandCodec.decode(entry.body()), machine.now())
              : null;
      if (standIn == null) {
        throw new Blocked(entry, failure);
      }
      return standIn;
    }
  }

  /** Ends the tool if the value may be intact, for example in a file without read permission. */
  public static void requireDamage(ValueUnavailable failure) {
    if (!failure.isDamaged()) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, String.valueOf(failure.getMessage()), failure);
    }
  }
}
