package raftkv.storage.wal;

import org.jspecify.annotations.Nullable;
import raftkv.raft.LogPosition;

/**
 * A change that a batch makes to the log before its entries are appended.
 *
 * @param kind the kind of change
 * @param position for a cut, the first index that is removed, with term 0; for a reset, the new
 *     base; otherwise zero
 */
record LogChange(Kind kind, LogPosition position) {
  static final LogChange NONE = new LogChange(Kind.NONE, LogPosition.ZERO);

  /** The codes are part of the file format. */
  enum Kind {
    NONE(0),
    CUT(1),
    RESET(2);

    private static final Kind[] ALL = values();

    private final byte code;

    Kind(int code) {
      this.code = (byte) code;
    }

    byte code() {
      return code;
    }

    static @Nullable Kind ofCode(byte code) {
      return code >= 0 && code < ALL.length ? ALL[code] : null;
    }
  }

  static LogChange cutAt(long index) {
    return new LogChange(Kind.CUT, new LogPosition(index, 0));
  }

  static LogChange resetTo(LogPosition base) {
    return new LogChange(Kind.RESET, base);
  }

  boolean isNone() {
    return kind == Kind.NONE;
  }
}
