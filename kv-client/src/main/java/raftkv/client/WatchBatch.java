package raftkv.client;

import java.util.List;

/**
 * Changes to the watched keys, in log order.
 *
 * @param index all changes up to this log index have been delivered. To resume later, pass the next
 *     index to {@link WatchOptions#from}
 * @param events at least one. The events of one write are never split across batches
 */
public record WatchBatch(long index, List<WatchEvent> events, AnsweredBy by) {
  /** Copies the list. */
  public WatchBatch {
    events = List.copyOf(events);
  }
}
