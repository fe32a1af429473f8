package raftkv.client;

import java.util.ArrayDeque;
import java.util.Deque;
import raftkv.proto.kv.v1.CompareAndSetResponse;
import raftkv.proto.kv.v1.DeleteRangeResponse;
import raftkv.proto.kv.v1.DeleteResponse;
import raftkv.proto.kv.v1.LeaseGrantResponse;
import raftkv.proto.kv.v1.LeaseRevokeResponse;
import raftkv.proto.kv.v1.PutResponse;
import raftkv.proto.kv.v1.TxnResponse;

/**
 * The applied index in the latest response, which tells a repeated call from a retry.
 *
 * <p>A write with a caller's id that gets a stored response was applied either by an earlier call,
 * or by another copy of this one. If the response's index had been applied before this call began,
 * it was an earlier call. So a client that has had no response yet asks a node before it sends such
 * a write. That also tells it the leader, so the write rarely needs a second copy.
 *
 * <p>Owned by the loop.
 */
final class SeenIndex {
  private static final long NONE = -1;

  private final Deque<PendingRequest<?, ?, ?>> waiting = new ArrayDeque<>();
  private final IndexQuestion question;
  private long index = NONE;

  SeenIndex(Engine engine) {
    this.question = new IndexQuestion(engine, waiting, this::startWaiting);
  }

  void onResponse(long appliedIndex) {
    index = appliedIndex;
  }

  /** Starts a write, now or when an index is known. Writes keep their order. */
  void admit(PendingRequest<?, ?, ?> write) {
    if (index != NONE && waiting.isEmpty()) {
      write.beginAfter(index);
    } else {
      waiting.add(write);
      question.ask();
    }
  }

  private void startWaiting(long appliedIndex) {
    while (!waiting.isEmpty()) {
      PendingRequest<?, ?, ?> write = waiting.remove();
      if (write.isUnderWay()) {
        write.beginAfter(appliedIndex);
      }
    }
  }

  /** Asks no more. To be called before the requests are ended. */
  void close() {
    waiting.clear();
  }

  /** The log index of the write that a response describes; above all others if it names none. */
  static long indexOf(Object response) {
    if (response instanceof PutResponse put) {
      return put.getModIndex();
    } else if (response instanceof DeleteResponse delete) {
      return delete.getIndex();
    } else if (response instanceof CompareAndSetResponse swap) {
      return swap.getIndex();
    } else if (response instanceof TxnResponse txn) {
      return txn.getIndex();
    } else if (response instanceof DeleteRangeResponse range) {
      return range.getIndex();
    } else if (response instanceof LeaseGrantResponse grant) {
      return grant.getIndex();
    }
    return response instanceof LeaseRevokeResponse revoke ? revoke.getIndex() : Long.MAX_VALUE;
  }
}
