package raftkv.client;

import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.DeleteResponse;

/**
 * The result of a delete. A missing key or a failed condition is not an exception.
 *
 * @param found whether the key existed
 * @param succeeded whether the key was deleted: it existed, and the condition held if there was one
 * @param index log index of this request
 * @param entry the entry that was deleted, or that did not meet the condition; null if the key did
 *     not exist, the entry was omitted, or the user may not read it
 */
public record DeleteResult(
    boolean found, boolean succeeded, long index, @Nullable KvEntry entry, AnsweredBy by) {
  static DeleteResult of(DeleteResponse response, boolean retried) {
    return new DeleteResult(
        response.getFound(),
        response.getSucceeded(),
        response.getIndex(),
        KvEntry.of(response.hasEntry(), response.getEntry()),
        AnsweredBy.of(response.getHeader(), retried));
  }
}
