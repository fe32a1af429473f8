package raftkv.api.json;

/** The body or a header of a request cannot be read. The message is for the client. */
final class MalformedRequest extends Exception {

  private static final long serialVersionUID = 1;
  private static final int MAX_MESSAGE_CHARS = 300;

  /** The message may quote the request, so it is cut. */
  MalformedRequest(String message) {
    super(message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS)), null, false, false);
  }
}
