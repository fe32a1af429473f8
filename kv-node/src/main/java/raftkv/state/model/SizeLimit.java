package raftkv.state.model;

/** A limited size. The codes are part of the format. */
public enum SizeLimit {
  /** The size of a key. */
  KEY(1),
  /** The size of a value. */
  VALUE(2);

  private final int code;

  SizeLimit(int code) {
    this.code = code;
  }

  /** The name of the field in the API. */
  public String field() {
    return this == KEY ? "key" : "value";
  }

  /** Returns the error sentence for a field that is too large. */
  public static String sentence(String field, long sizeBytes, long maxBytes) {
    return field + " is too large: " + sizeBytes + " bytes, limit " + maxBytes;
  }

  /** The code in files and messages. */
  int code() {
    return code;
  }

  /** Returns the limit with the code. */
  static SizeLimit ofCode(int code) {
    return switch (code) {
      case 1 -> KEY;
      case 2 -> VALUE;
      default -> throw MalformedInput.because("unknown limit " + code);
    };
  }
}
