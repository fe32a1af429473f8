package raftkv.monitoring;

/**
 * The answer to a request.
 *
 * @param status the HTTP status
 * @param type the type of the text, such as "text/plain"
 * @param text ends with a line break
 */
record Answer(int status, String type, String text) {
  static Answer plain(int status, String line) {
    return new Answer(status, "text/plain", line + "\n");
  }
}
