package raftkv.state.sessions;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;

/**
 * Sessions in the order of their last use, by log index. The list is linked through the slots, so
 * moving a session to the end takes constant time.
 */
final class SessionRing {
  private @Nullable SessionSlot oldest;
  private @Nullable SessionSlot newest;
  private int size;

  int size() {
    return size;
  }

  /** The least recently used session, or null. */
  @Nullable SessionSlot oldest() {
    return oldest;
  }

  /** Adds the most recently used session. */
  void add(SessionSlot slot) {
    SessionSlot last = newest;
    if (last == null) {
      oldest = slot;
    } else {
      long used = slot.session.lastUsedIndex;
      long usedBefore = last.session.lastUsedIndex;
      Check.that(used > usedBefore, "the ring is in log order", used, usedBefore);
      last.after = slot;
      slot.before = last;
    }
    newest = slot;
    size++;
  }

  void remove(SessionSlot slot) {
    SessionSlot before = slot.before;
    SessionSlot after = slot.after;
    if (before == null) {
      oldest = after;
    } else {
      before.after = after;
    }
    if (after == null) {
      newest = before;
    } else {
      after.before = before;
    }
    slot.before = null;
    slot.after = null;
    size--;
  }
}
