package raftkv.client;

import raftkv.proto.kv.v1.DeleteRangeResponse;
import raftkv.proto.kv.v1.LeaseRevokeResponse;

/**
 * The result of a request that deletes a range atomically.
 *
 * @param count how many keys were deleted
 * @param index log index of this request
 */
public record DeletedKeys(long count, long index, AnsweredBy by) {
  static DeletedKeys of(DeleteRangeResponse response, boolean retried) {
    return new DeletedKeys(
        response.getDeleted(), response.getIndex(), AnsweredBy.of(response.getHeader(), retried));
  }

  static DeletedKeys of(LeaseRevokeResponse response, boolean retried) {
    return new DeletedKeys(
        response.getDeleted(), response.getIndex(), AnsweredBy.of(response.getHeader(), retried));
  }
}
