package raftkv.simulation.check;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import raftkv.errors.Refusal;
import raftkv.raft.LogEntry;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.Violations;
import raftkv.state.model.Access;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.Cancel;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Delete;
import raftkv.state.model.EndLeases;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.LeaseTick;
import raftkv.state.model.LeaseTimes;
import raftkv.state.model.Principal;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.SetLimits;
import raftkv.state.model.TrimHistory;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/**
 * Checks section 14 of the safety rules against {@link ReferenceRights}: a command is denied
 * exactly if its caller lacks a right, a stored answer goes only to its user, and no read or event
 * reaches a caller who may not read it.
 */
public final class AccessChecker {
  private static final String CHECKER = "access";

  private final Violations violations;
  private final EventCounts eventCounts;
  private final ReferenceState state;

  /** The rights after each index that changed them. */
  private final NavigableMap<Long, ReferenceRights> history = new TreeMap<>();

  /** By log index: the id of the user whose request was answered there. */
  private final Map<Long, Long> answered = new TreeMap<>();

  private ReferenceRights now = new ReferenceRights();

  AccessChecker(Violations violations, EventCounts eventCounts, ReferenceState state) {
    this.violations = violations;
    this.eventCounts = eventCounts;
    this.state = state;
    history.put(0L, now);
  }

  /**
   * Checks the answer to a command, before the model of the keys applies it.
   *
   * @return whether that is all: the command was denied, or changes only rights
   */
  boolean applied(LogEntry entry, KvAnswer answer) {
    KvCommand command = CommandCodec.decode(entry.body());
    Principal caller = CommandCodec.callerOf(entry.body());
    boolean checked = now.isEnabled() && !isOwnCommand(command);
    boolean known = !checked || now.idOf(caller) != 0;
    boolean denied = isDenial(answer);
    if (!known || answer instanceof KvAnswer.UnknownCaller) {
      eventCounts.count(EventCounts.Kind.CALLER_UNKNOWN);
      boolean open = command.identity() == null || answer instanceof KvAnswer.UnknownCaller;
      require(!known && denied && open, entry, caller, answer);
      return true;
    }
    if (checked) {
      checkOwner(entry, caller, answer);
    }
    if (!(answer instanceof KvAnswer.Result) || answer.deduplicated()) {
      return false;
    }
    require(denied == (checked && !allows(caller, command)), entry, caller, answer);
    if (denied) {
      eventCounts.count(EventCounts.Kind.WRITE_DENIED);
    } else if (command instanceof AuthCommand auth) {
      require(
          change(auth.change(), entry.index()) == answer instanceof AuthCommand.Done,
          entry,
          caller,
          answer);
    } else if (!now.isRoot(caller) && checked) {
      eventCounts.count(EventCounts.Kind.WRITE_PERMITTED);
    }
    return denied || command instanceof AuthCommand;
  }

  private static boolean isDenial(KvAnswer answer) {
    return answer instanceof KvAnswer.Refused refused
        && (refused.refusal().reason() == Refusal.Reason.PERMISSION_DENIED
            || refused.refusal().reason() == Refusal.Reason.UNAUTHENTICATED);
  }

  private static boolean isOwnCommand(KvCommand command) {
    return command instanceof EndLeases
        || command instanceof LeaseTimes
        || command instanceof LeaseTick
        || command instanceof RaiseLevel
        || command instanceof TrimHistory
        || (command instanceof SetLimits set && set.change().values().isEmpty())
        || (command instanceof AuthCommand auth
            && auth.change() instanceof AuthChange.RotateTokenKey);
  }

  private void checkOwner(LogEntry entry, Principal caller, KvAnswer answer) {
    long id = now.idOf(caller);
    KvAnswer shown = answer instanceof Cancel.Done done ? done.outcome().answer() : answer;
    if (shown instanceof KvAnswer.Result result) {
      if (result.index() == entry.index()) {
        answered.put(entry.index(), id);
      }
      require(answered.getOrDefault(result.index(), id) == id, entry, caller, answer);
    }
  }

  private boolean change(AuthChange change, long index) {
    ReferenceRights next = now.after(change, index);
    if (next != null) {
      boolean rotates = change instanceof AuthChange.RotateTokenKey;
      eventCounts.count(
          rotates ? EventCounts.Kind.TOKEN_KEY_ROTATED : EventCounts.Kind.RIGHTS_CHANGED);
      now = next;
      history.put(index, next);
    }
    return next != null;
  }

  private boolean allows(Principal caller, KvCommand command) {
    if (now.isRoot(caller) || command instanceof GrantLease) {
      return true;
    } else if (command instanceof KvCommand.OfKey ofKey) {
      boolean compares =
          command instanceof CompareAndSet
              || (command instanceof Delete delete && delete.expectedModIndex() != Delete.ANY);
      return mayWrite(caller, KeyRange.only(ofKey.key()), compares);
    } else if (command instanceof RevokeLease revoke) {
      return mayUseLease(caller, revoke.lease());
    }
    return command instanceof Txn txn && allows(caller, txn.branches());
  }

  private boolean allows(Principal caller, TxnBranches branches) {
    return branches.conditions().stream()
            .allMatch(condition -> now.may(caller, Access.READ, condition.range()))
        && Stream.concat(branches.then().stream(), branches.otherwise().stream())
            .allMatch(step -> allows(caller, step));
  }

  private boolean allows(Principal caller, TxnStep step) {
    return switch (step) {
      case TxnStep.Nested(var branches) -> allows(caller, branches);
      case TxnStep.Read(var query, _) -> now.may(caller, Access.READ, query.range());
      case TxnStep.Remove(var range, boolean withPrevious) -> mayWrite(caller, range, withPrevious);
      case TxnStep.Store store ->
          mayWrite(caller, KeyRange.only(store.key()), store.withPrevious())
              && (store.lease() != TxnStep.LeaseChange.ATTACH
                  || mayUseLease(caller, store.leaseNumber()));
    };
  }

  private boolean mayWrite(Principal caller, KeyRange range, boolean alsoReads) {
    return now.may(caller, Access.WRITE, range)
        && (!alsoReads || now.may(caller, Access.READ, range));
  }

  private boolean mayUseLease(Principal caller, long lease) {
    return state.keysOf(lease).stream()
        .allMatch(key -> mayWrite(caller, KeyRange.only(key), false));
  }

  /** Returns the model's answer without the entry of a delete that the caller may not read. */
  KvAnswer visiblePart(LogEntry entry, KvCommand command, KvAnswer answer) {
    if (command instanceof Delete delete && answer instanceof Delete.Done done) {
      Principal caller = CommandCodec.callerOf(entry.body());
      if (!now.may(caller, Access.READ, KeyRange.only(delete.key()))) {
        return new Delete.Done(done.index(), done.succeeded(), null, false);
      }
    }
    return answer;
  }

  private void require(boolean holds, LogEntry entry, Principal caller, KvAnswer answer) {
    if (!holds) {
      throw violations.violated(
          CHECKER,
          entry + " " + CommandCodec.decode(entry.body()) + " by " + caller + " got " + answer);
    }
  }

  /** Checks that the state at an index allowed a read, or the events of a watch. */
  public void delivered(Principal caller, KeyRange range, long index) {
    if (!at(index).may(caller, Access.READ, range)) {
      throw violations.violated(
          CHECKER, caller + " received " + range + " from the state at " + index);
    }
  }

  /** Checks that some state from an index on denies a read. */
  public void refused(Principal caller, KeyRange range, long fromIndex) {
    eventCounts.count(EventCounts.Kind.READ_DENIED);
    if (Stream.concat(Stream.of(at(fromIndex)), history.tailMap(fromIndex).values().stream())
        .allMatch(rights -> rights.may(caller, Access.READ, range))) {
      throw violations.violated(CHECKER, caller + " may read " + range + ", but was refused");
    }
  }

  private ReferenceRights at(long index) {
    return Objects.requireNonNull(history.floorEntry(index)).getValue();
  }

  public boolean isEnabled() {
    return now.isEnabled();
  }

  /** The index of a user's present password; 0 if there is no such user. */
  public long passwordIndex(String user) {
    return now.passwordIndex(user);
  }

  /** The present permissions of all roles. */
  public List<AuthChange.GrantPermission> permissions() {
    return now.permissions();
  }
}
