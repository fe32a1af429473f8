package raftkv.state.model;

/**
 * The caller of a request, as the receiving node has authenticated it. It travels with a command
 * and is checked again at apply (safety rule 14.1).
 *
 * <pre>
 *   1 kind   4 + n name   8 password index
 * </pre>
 *
 * @param passwordIndex for a token, the index at which the verified password was set; otherwise 0
 */
public record Principal(Kind kind, String name, long passwordIndex) {
  /** A caller without credentials. Commands do not store it. */
  public static final Principal ANONYMOUS = new Principal(Kind.ANONYMOUS, "", 0);

  /** How the caller was authenticated. The ordinals are stored in commands. */
  public enum Kind {
    ANONYMOUS,
    /** A user who logged in with a password. */
    TOKEN,
    /** A user named by a client certificate. */
    CERTIFICATE,
    /** A named operator, who has all rights without being a user. */
    OPERATOR
  }

  public static Principal ofToken(String user, long passwordIndex) {
    return new Principal(Kind.TOKEN, user, passwordIndex);
  }

  public static Principal ofCertificate(String user) {
    return new Principal(Kind.CERTIFICATE, user, 0);
  }

  public static Principal operator(String name) {
    return new Principal(Kind.OPERATOR, name, 0);
  }

  static Principal read(ByteReader reader) {
    int kind = reader.oneByte();
    if (kind > Kind.OPERATOR.ordinal()) {
      throw MalformedInput.newer("kind of caller", kind, Kind.OPERATOR.ordinal());
    }
    MalformedInput.unless(kind != Kind.ANONYMOUS.ordinal(), "an anonymous caller is stored");
    return new Principal(Kind.values()[kind], reader.text(), reader.eightBytes());
  }

  void writeTo(ByteWriter writer) {
    writer.oneByte(kind.ordinal()).text(name).eightBytes(passwordIndex);
  }

  public boolean isAnonymous() {
    return kind == Kind.ANONYMOUS;
  }
}
