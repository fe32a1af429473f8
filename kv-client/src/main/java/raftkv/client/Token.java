package raftkv.client;

import io.grpc.Metadata;

/**
 * The result of one login. Tokens are compared by identity, so that a late rejection of an old one
 * does not discard its successor. Immutable.
 */
final class Token {
  /** For calls that are not authenticated. */
  static final Token NONE = new Token("");

  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private final String value;

  /** The value is empty if authentication was off. */
  Token(String value) {
    this.value = value;
  }

  boolean isEmpty() {
    return value.isEmpty();
  }

  /** Returns new headers for one call. */
  Metadata headers() {
    Metadata headers = new Metadata();
    if (!isEmpty()) {
      headers.put(HEADER, value);
    }
    return headers;
  }
}
