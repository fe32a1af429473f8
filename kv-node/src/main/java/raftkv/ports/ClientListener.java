package raftkv.ports;

/** The socket of {@code --client-port}, which the node opens and closes. Called on the loop. */
public interface ClientListener {
  /** How long the calls of clients that are sent away may take. */
  long DRAIN_NANOS = 8_000_000_000L;

  /** Whether the port also closes while the node is cut off from its leader. */
  boolean shedsWithoutLeader();

  /** Begins to accept connections, or stops and sends the clients away. Returns at once. */
  void request(boolean open);

  /** Whether the port accepts connections now. Another program may have taken it. */
  boolean isOpen();
}
