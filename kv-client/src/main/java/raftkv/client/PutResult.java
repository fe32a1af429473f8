package raftkv.client;

import raftkv.proto.kv.v1.PutResponse;
import raftkv.proto.kv.v1.TxnResponse;

/**
 * The result of a put: the value is stored.
 *
 * @param modIndex log index of this write
 * @param createIndex log index of the write that created the key
 * @param version number of writes since the key was created, including this one
 * @param leaseId the lease that the key is attached to; 0 if none
 */
public record PutResult(
    long modIndex, long createIndex, long version, AnsweredBy by, long leaseId) {
  /** The result of a put without a lease. */
  public PutResult(long modIndex, long createIndex, long version, AnsweredBy by) {
    this(modIndex, createIndex, version, by, 0);
  }

  static PutResult of(PutResponse response, boolean retried) {
    return new PutResult(
        response.getModIndex(),
        response.getCreateIndex(),
        response.getVersion(),
        AnsweredBy.of(response.getHeader(), retried),
        response.getLeaseId());
  }

  /** The result of a put that was sent as a transaction of one operation. */
  static PutResult of(TxnResponse response, boolean retried) {
    raftkv.proto.kv.v1.PutResult put = response.getResults(0).getPut();
    return new PutResult(
        response.getIndex(),
        put.getCreateIndex(),
        put.getVersion(),
        AnsweredBy.of(response.getHeader(), retried),
        put.getLeaseId());
  }
}
