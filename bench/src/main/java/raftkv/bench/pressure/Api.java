package raftkv.bench.pressure;

/** The APIs that a node serves. */
public enum Api {
  KV,
  ETCD;

  /** Opens a new connection to {@code host:port}. The caller closes it. */
  public Connection connect(String endpoint) {
    return switch (this) {
      case KV -> new KvConnection(endpoint);
      case ETCD -> new EtcdConnection(endpoint);
    };
  }
}
