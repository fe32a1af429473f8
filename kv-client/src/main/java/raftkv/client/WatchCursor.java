package raftkv.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.WatchResponse;

/**
 * The place of a watch in the log. It joins messages that belong together, and tells whether a
 * message follows the one before: nothing may be missing between them, and nothing repeated, also
 * when they come from different nodes.
 */
final class WatchCursor {
  private static final long UNKNOWN = -1;

  /** All changes up to here were told; unknown before the first message of a watch from now on. */
  private long index;

  /** Empty until a node has answered. */
  private String clusterId = "";

  /** Events of messages that others follow, all up to {@link #partIndex}. */
  private final List<WatchEvent> part = new ArrayList<>();

  private long partIndex;

  private final long lastIndex;

  /** In a history: the events after {@link #index} that this stream has sent. */
  private long received;

  /** In a history: the events after {@link #index} that were passed on, from any stream. */
  private long delivered;

  /**
   * A watch that has not begun.
   *
   * @param fromIndex log index of the first changes; 0 for those from now on
   * @param lastIndex where a {@link History} ends, whose messages are not joined; 0 for a watch
   */
  WatchCursor(long fromIndex, long lastIndex) {
    this.lastIndex = lastIndex;
    index = fromIndex == 0 ? UNKNOWN : fromIndex - 1;
  }

  /** Log index of the next changes; 0 for those from now on. */
  long nextIndex() {
    return index + 1;
  }

  void expectCluster(String id) {
    clusterId = id;
  }

  /** The cluster to which the index belongs; empty if it is not known. */
  String clusterId() {
    return clusterId;
  }

  /** Forgets what came of an incomplete batch: another node sends the whole again. */
  void restart() {
    part.clear();
    partIndex = 0;
    received = 0;
  }

  /** Whether the index means the same where this message comes from. */
  boolean isSameCluster(WatchResponse message) {
    String sender = message.getHeader().getClusterId();
    return clusterId.isEmpty() || sender.isEmpty() || clusterId.equals(sender);
  }

  /** Whether a message begins where the one before ended. */
  boolean follows(WatchResponse message) {
    boolean begins = index == UNKNOWN || message.getPrevIndex() == index;
    boolean continues = partIndex == 0 || message.getIndex() == partIndex;
    return begins && continues && message.getIndex() >= message.getPrevIndex();
  }

  /**
   * Takes a message that follows the one before.
   *
   * @return the batch that it completes; null if more messages belong to it, or nothing changed
   */
  @Nullable WatchBatch take(WatchResponse message) {
    if (clusterId.isEmpty()) {
      clusterId = message.getHeader().getClusterId();
    }
    if (lastIndex > 0) {
      return takePart(message);
    }
    message.getEventsList().forEach(event -> part.add(WatchEvent.of(event)));
    if (message.getMore()) {
      index = message.getPrevIndex();
      partIndex = message.getIndex();
      return null;
    }
    index = message.getIndex();
    List<WatchEvent> events = List.copyOf(part);
    restart();
    return events.isEmpty()
        ? null
        : new WatchBatch(index, events, AnsweredBy.of(message.getHeader(), false));
  }

  /**
   * Passes on each message at once. All nodes send the same events in the same order, so those that
   * a failover repeats are skipped by their number.
   */
  private @Nullable WatchBatch takePart(WatchResponse message) {
    List<WatchEvent> events =
        message.getEventsList().stream().skip(delivered - received).map(WatchEvent::of).toList();
    delivered += events.size();
    received += message.getEventsCount();
    if (message.getMore()) {
      partIndex = message.getIndex();
    } else {
      index = message.getIndex();
      delivered -= received;
      restart();
    }
    return events.isEmpty() && index < lastIndex
        ? null
        : new WatchBatch(index, events, AnsweredBy.of(message.getHeader(), false));
  }
}
