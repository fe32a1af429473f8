package raftkv.state.model;

/** The type of a value. The codes are part of the format. */
public enum ValueKind {
  /** Text in UTF-8. */
  TEXT(0),
  /** Any bytes. */
  BYTES(1);

  private final int code;

  ValueKind(int code) {
    this.code = code;
  }

  /** The code in files and messages. */
  public int code() {
    return code;
  }

  /** Returns the kind with the code. */
  public static ValueKind ofCode(int code) {
    return switch (code) {
      case 0 -> TEXT;
      case 1 -> BYTES;
      default -> throw MalformedInput.because("unknown kind of value " + code);
    };
  }
}
