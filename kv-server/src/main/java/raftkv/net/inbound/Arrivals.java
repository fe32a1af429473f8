package raftkv.net.inbound;

import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * When each message of a call has arrived. gRPC holds a stream's messages until its handler asks
 * for them, and they must not look as fresh as the newest.
 */
final class Arrivals {
  /** Beyond this, messages share a later date, which only shortens their wait. */
  static final int MAX_DATES = 256;

  private record Group(int messages, long nanos) {}

  /** Most calls never have a second group, and need no queue. */
  private @Nullable ArrayDeque<Group> later;

  private int oldestMessages;
  private long oldestNanos;

  void add(int messages, long nanos) {
    if (messages == 0) {
      return;
    }
    if (oldestMessages == 0) {
      oldestMessages = messages;
      oldestNanos = nanos;
      return;
    }
    if (later == null) {
      later = new ArrayDeque<>();
    }
    int merged = later.size() == MAX_DATES ? later.removeLast().messages : 0;
    later.add(new Group(merged + messages, nanos));
  }

  /** Returns the date of the oldest message, and forgets it. */
  long take() {
    long nanos = oldestNanos;
    oldestMessages = Math.max(0, oldestMessages - 1);
    if (oldestMessages == 0 && later != null && !later.isEmpty()) {
      Group next = later.remove();
      oldestMessages = next.messages;
      oldestNanos = next.nanos;
    }
    return nanos;
  }
}
