package raftkv.client;

import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.CompareAndSetResponse;

/**
 * The result of a conditional write. A failed condition is not an exception.
 *
 * @param succeeded whether the condition held and the value was stored
 * @param index log index of this request
 * @param entry the entry after the request: the new one, or the one that did not meet the
 *     condition; null if the key does not exist
 */
public record CompareAndSetResult(
    boolean succeeded, long index, @Nullable KvEntry entry, AnsweredBy by) {
  static CompareAndSetResult of(CompareAndSetResponse response, boolean retried) {
    return new CompareAndSetResult(
        response.getSucceeded(),
        response.getIndex(),
        KvEntry.of(response.hasEntry(), response.getEntry()),
        AnsweredBy.of(response.getHeader(), retried));
  }
}
