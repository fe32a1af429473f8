package raftkv.state.model;

/** Why a request was not let into a session (ADR 133). Its name is a detail of the error. */
public enum ExpiryCause {
  /** The state does not know which ids have had a session. The only cause below level 7. */
  IDS_UNKNOWN(0),

  /** The id is in the filter, or its session does not accept the request. */
  ID_USED(1),

  /** The id has 32 hex digits, and the filter for those is missing. */
  ID_FORM(2),

  /** The request's {@code session_start} does not rule out an earlier session. */
  SESSION_START(3);

  private static final String FORGET =
      "have root read the help of 'kv-cli forget-client-ids' and run it, and use a new id";

  private final int code;

  ExpiryCause(int code) {
    this.code = code;
  }

  int code() {
    return code;
  }

  static ExpiryCause ofCode(int code) {
    for (ExpiryCause cause : values()) {
      if (cause.code == code) {
        return cause;
      }
    }
    throw MalformedInput.newer("cause of an expiry", code, SESSION_START.code);
  }

  /** Each remedy needs a new id: the old one with a new start could repeat a write. */
  String message(long currentIndex) {
    String withStart = ": use a new client_id, with session_start " + currentIndex;
    return switch (this) {
      case IDS_UNKNOWN ->
          "the cluster does not know which ids were used before a restore or an eviction"
              + withStart
              + ". Or "
              + FORGET;
      case ID_USED ->
          "this client_id may have had an earlier session: use a new client_id. If that fails too,"
              + " use one with session_start "
              + currentIndex
              + ". Or "
              + FORGET;
      case ID_FORM ->
          "the cluster does not know which ids of 32 hex digits it evicted below format level 8"
              + withStart
              + ", or of another form. Or, once it has level 8, "
              + FORGET;
      case SESSION_START ->
          "this session_start does not rule out an earlier session of the client_id" + withStart;
    };
  }
}
