package raftkv.bench.pressure;

/** The APIs that a node serves. */
public enum Api {
  KV,
  ETCD;

  /** Opens a new connection to {@code host:port}. The caller closes it. */
  public Connection connect(String endpoint) {
    return connect(endpoint, "");
  }

  /** Opens a connection whose calls carry a token, unless that is empty. */
  public Connection connect(String endpoint, String token) {
    return over(new Calls(endpoint, token, Calls.WINDOW_BYTES));
  }

  /** Opens a connection that buffers little, for thousands of responses that it does not read. */
  Connection connectWithSmallWindow(String endpoint) {
    return over(new Calls(endpoint, "", 16 * 1024));
  }

  private Connection over(Calls calls) {
    return switch (this) {
      case KV -> new KvConnection(calls);
      case ETCD -> new EtcdConnection(calls);
    };
  }
}
