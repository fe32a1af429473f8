package raftkv.identity;

/**
 * A client, as admission and attribution know it: one connection to this node.
 *
 * @param host the remote address, without the port
 */
public record Client(String host, int port) {
  /** A caller inside the process. */
  public static final Client LOCAL = new Client("", 0);

  @Override
  public String toString() {
    return (host.indexOf(':') < 0 ? host : "[" + host + "]") + ":" + port;
  }
}
