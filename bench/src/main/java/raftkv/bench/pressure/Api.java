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
    Calls calls = new Calls(endpoint, token);
    return switch (this) {
      case KV -> new KvConnection(calls);
      case ETCD -> new EtcdConnection(calls);
    };
  }
}
