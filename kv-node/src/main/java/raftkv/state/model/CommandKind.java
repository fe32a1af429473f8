package raftkv.state.model;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * All kinds of commands, each with its code and the level that introduced it. The code is stored in
 * commands and in their results.
 */
@SuppressWarnings("ImmutableEnumChecker") // the functions are method references without state
public enum CommandKind {
  PUT(1, 1, "put", Put::read, Put.Done::read),
  DELETE(2, 1, "delete", Delete::read, Delete.Done::read),
  COMPARE_AND_SET(3, 1, "compare-and-set", CompareAndSet::read, CompareAndSet.Done::read),
  CANCEL(4, 1, "cancel", Cancel::read, Cancel.Done::read),
  TRANSACTION(5, 2, "transaction", Txn::read, Txn.Done::read),
  GRANT_LEASE(6, 2, "grant lease", GrantLease::read, GrantLease.Done::read),
  REVOKE_LEASE(7, 2, "revoke lease", RevokeLease::read, RevokeLease.Done::read),
  END_LEASES(8, 2, "end leases", EndLeases::read, EndLeases.Done::read),
  LEASE_TIMES(9, 2, "times of leases", LeaseTimes::read, LeaseTimes.Done::read),
  COMPACT(10, 2, "compact", Compact::read, Compact.Done::read),
  RAISE_LEVEL(11, 1, "raise level", RaiseLevel::read, RaiseLevel.Done::read),
  LEASE_TICK(12, 3, "lease tick", LeaseTick::read, LeaseTick.Done::read),
  SET_LIMITS(13, 3, "set limits", SetLimits::read, SetLimits.Done::read),
  TRIM_HISTORY(14, 3, "trim history", TrimHistory::read, TrimHistory.Done::read),
  AUTH(15, 3, "auth", AuthCommand::read, AuthCommand.Done::read);

  private static final CommandKind[] BY_CODE = values();

  private final int code;
  private final int level;
  private final String text;
  private final CommandReader command;
  private final Function<AnswerReader, KvAnswer> result;

  CommandKind(
      int code,
      int level,
      String text,
      CommandReader command,
      Function<AnswerReader, KvAnswer> result) {
    this.code = code;
    this.level = level;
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
    return code >= 1 && code <= BY_CODE.length ? BY_CODE[code - 1] : null;
  }

  int code() {
    return code;
  }

  /** The level that the state needs for this kind of command. The raise itself needs none. */
  public int level() {
    return level;
  }

  /** The highest known code. */
  static int newestCode() {
    return BY_CODE.length;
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
