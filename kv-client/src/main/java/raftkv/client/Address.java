package raftkv.client;

import raftkv.address.NodeAddress;

/**
 * The address of a node.
 *
 * @param host a name or an IP address, without brackets
 * @param port 1 to 65,535
 */
public record Address(String host, int port) {
  /**
   * Parses {@code host:port}, {@code [IPv6]:port}, or just a port, which means localhost.
   * Surrounding whitespace is ignored, as is a scheme, as in {@code http://a:1}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static Address parse(String text) {
    NodeAddress read = NodeAddress.parse(completed(text.strip()));
    return new Address(read.host(), read.port());
  }

  /** Completes the two short forms: 9001, and ::1:9001 without brackets. */
  private static String completed(String text) {
    if (text.matches("[0-9]+")) {
      return "localhost:" + text;
    }
    int port = text.lastIndexOf(':');
    boolean bare = text.matches("[0-9a-fA-F:.]+") && text.indexOf(':') != port;
    return bare ? "[" + text.substring(0, port) + "]" + text.substring(port) : text;
  }

  @Override
  public String toString() {
    return new NodeAddress(host, port).toString();
  }
}
