package raftkv.client;

import raftkv.proto.kv.v1.CountResponse;

/** The result of a count: the number of keys in the range. */
public record CountResult(long count, AnsweredBy by) {
  static CountResult of(CountResponse response) {
    return new CountResult(response.getCount(), AnsweredBy.of(response.getHeader(), false));
  }
}
