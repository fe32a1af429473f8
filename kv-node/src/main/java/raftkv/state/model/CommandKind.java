package raftkv.state.model;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;

/**
 * All kinds of commands, each with its code and the level that introduced it. The code is stored in
 * commands and in their results.
 */
@SuppressWarnings("ImmutableEnumChecker") // the functions are method references without state
public enum CommandKind {
  PUT(1, FormatLevel.BASIC, "put", Put::read, Put.Done::read),
  DELETE(2, FormatLevel.BASIC, "delete", Delete::read, Delete.Done::read),
  COMPARE_AND_SET(
      3, FormatLevel.BASIC, "compare-and-set", CompareAndSet::read, CompareAndSet.Done::read),
  CANCEL(4, FormatLevel.BASIC, "cancel", Cancel::read, Cancel.Done::read),
  TRANSACTION(5, FormatLevel.HISTORY, "transaction", Txn::read, Txn.Done::read),
  GRANT_LEASE(6, FormatLevel.HISTORY, "grant lease", GrantLease::read, GrantLease.Done::read),
  REVOKE_LEASE(7, FormatLevel.HISTORY, "revoke lease", RevokeLease::read, RevokeLease.Done::read),
  END_LEASES(8, FormatLevel.HISTORY, "end leases", EndLeases::read, EndLeases.Done::read),
  LEASE_TIMES(9, FormatLevel.HISTORY, "times of leases", LeaseTimes::read, LeaseTimes.Done::read),
  COMPACT(10, FormatLevel.HISTORY, "compact", Compact::read, Compact.Done::read),
  RAISE_LEVEL(11, FormatLevel.BASIC, "raise level", RaiseLevel::read, RaiseLevel.Done::read),
  LEASE_TICK(12, FormatLevel.ON_DISK, "lease tick", LeaseTick::read, LeaseTick.Done::read),
  SET_LIMITS(13, FormatLevel.ON_DISK, "set limits", SetLimits::read, SetLimits.Done::read),
  TRIM_HISTORY(14, FormatLevel.ON_DISK, "trim history", TrimHistory::read, TrimHistory.Done::read),
  AUTH(15, FormatLevel.ON_DISK, "auth", AuthCommand::read, AuthCommand.Done::read),
  // Answers use the codes from 16 to 26 for refusals.
  FORGET_CLIENT_IDS(
      27,
      FormatLevel.EVICTED_IDS,
      "forget client ids",
      ForgetClientIds::read,
      ForgetClientIds.Done::read);

  private static final @Nullable CommandKind[] BY_CODE = new CommandKind[newestCode() + 1];

  static {
    for (CommandKind kind : values()) {
      BY_CODE[kind.code] = kind;
    }
  }

  private final int code;
  private final int level;
  private final String text;
  private final CommandReader command;
  private final Function<AnswerReader, KvAnswer> result;

  CommandKind(
      int code,
      FormatLevel level,
      String text,
      CommandReader command,
      Function<AnswerReader, KvAnswer> result) {
    this.code = code;
    this.level = level.number();
    this.text = text;
    this.command = command;
    this.result = result;
  }

  /** Reads the fields after the identity. */
  interface CommandReader {
    KvCommand read(@Nullable RequestIdentity identity, int flags, ByteReader reader);
  }

  /** Returns the kind with the code, or null if this version does not know it. */
  static @Nullable CommandKind ofCode(int code) {
    return code >= 0 && code < BY_CODE.length ? BY_CODE[code] : null;
  }

  public int code() {
    return code;
  }

  /** The level that the state needs for this kind of command. The raise itself needs none. */
  public int level() {
    return level;
  }

  /** The highest known code. */
  static int newestCode() {
    return FORGET_CLIENT_IDS.code;
  }

  KvCommand readCommand(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    return command.read(identity, flags, reader);
  }

  KvAnswer readResult(AnswerReader reader) {
    return result.apply(reader);
  }

  /** The name in the output of tools. */
  @Override
  public String toString() {
    return text;
  }
}
