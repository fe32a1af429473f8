package raftkv.bench.flood;

/** The ways in which a transaction can reach a node. */
public enum Protocol {
  /** Unary calls of {@code kv.v1}. */
  KV,
  /** Calls on a pipeline of {@code kv.v1}. */
  PIPELINE,
  /** etcd's API over gRPC. */
  ETCD,
  /** etcd's API as JSON, with one connection for each call in flight. */
  JSON
}
