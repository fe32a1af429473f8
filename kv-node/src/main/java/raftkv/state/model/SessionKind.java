package raftkv.state.model;

/** How a session numbers its requests (safety rule 4.2). The codes are part of the format. */
public enum SessionKind {
  /**
   * The session was opened by a cancel. The first write, or the first cancel with an ack_seq,
   * determines its kind.
   */
  UNDECIDED(0),
  /** One request at a time, with ascending numbers. */
  SIMPLE(1),
  /** Any order within a window above the floor. */
  WINDOWED(2);

  private final int code;

  SessionKind(int code) {
    this.code = code;
  }

  /** The code in files and messages. */
  public int code() {
    return code;
  }

  /** Returns the kind with the code. */
  public static SessionKind ofCode(int code) {
    return switch (code) {
      case 0 -> UNDECIDED;
      case 1 -> SIMPLE;
      case 2 -> WINDOWED;
      default -> throw MalformedInput.because("unknown kind of session " + code);
    };
  }
}
