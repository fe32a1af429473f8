package raftkv.api;

import raftkv.service.activity.LogFields;

/** A client as an operator knows it, whichever connections it uses. */
record ClientName(String user, String host, String agent) {
  private static final int MAX_AGENT_CHARS = 100;

  /**
   * Makes a user agent safe to print between quotes.
   *
   * @param previous an earlier result, which most calls repeat
   */
  static String agent(String header, String previous) {
    String cut = header.substring(0, Math.min(header.length(), MAX_AGENT_CHARS));
    return cut.equals(previous) ? previous : cut.replaceAll("[^ -~]|[\"\\\\]", "?");
  }

  /** The fields for the log, with this address. */
  String logged(Object address) {
    return LogFields.user(user) + " address=" + address + " agent=\"" + agent + '"';
  }
}
