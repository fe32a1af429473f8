package raftkv.client;

import java.util.List;
import raftkv.proto.kv.v1.ListResponse;

/**
 * One page of entries, sorted bytewise by key.
 *
 * @param entries with empty values if only keys were requested
 * @param nextPageToken empty if this is the last page; see {@link PageRequest#after}
 * @param index log index of the state that was read. A watch from the next one misses nothing.
 *     Pages share an index only if all of them, including the first, use {@link ReadMode#at}
 */
public record ListPage(List<KvEntry> entries, String nextPageToken, AnsweredBy by, long index) {
  /** Copies the list. */
  public ListPage {
    entries = List.copyOf(entries);
  }

  /** A page of the state that the node had applied. */
  public ListPage(List<KvEntry> entries, String nextPageToken, AnsweredBy by) {
    this(entries, nextPageToken, by, by.appliedIndex());
  }

  static ListPage of(ListResponse response) {
    return new ListPage(
        KvEntry.all(response.getEntriesList()),
        response.getNextPageToken(),
        AnsweredBy.of(response.getHeader(), false),
        response.getIndex());
  }
}
