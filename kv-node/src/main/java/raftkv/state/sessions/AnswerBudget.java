package raftkv.state.sessions;

import org.jspecify.annotations.Nullable;

/**
 * The stored answers in log order and their total size, so that the oldest ones can be dropped. The
 * list is linked through the completed requests. Owned by the loop.
 */
final class AnswerBudget {
  private @Nullable CompletedRequest oldest;
  private @Nullable CompletedRequest newest;
  private long bytes;
  private long heapBytes;

  /** The size of all stored answers. */
  long bytes() {
    return bytes;
  }

  /**
   * The heap that the answers take, without their completed requests: those stay when an answer is
   * dropped.
   */
  long heapBytes() {
    return heapBytes;
  }

  /** The oldest completed request with an answer, or null. */
  @Nullable CompletedRequest oldest() {
    return oldest;
  }

  /** Adds the newest completed request. It has a stored answer. */
  void add(CompletedRequest done) {
    CompletedRequest last = newest;
    if (last == null) {
      oldest = done;
    } else {
      last.newer = done;
      done.older = last;
    }
    newest = done;
    bytes += done.answerBytes();
    heapBytes += done.answerHeapBytes();
  }

  /**
   * Removes a completed request that is deleted or loses its answer. Does nothing if it has no
   * answer, because then it was never added.
   */
  void remove(CompletedRequest done) {
    if (!done.hasStoredAnswer()) {
      return;
    }
    CompletedRequest older = done.older;
    CompletedRequest newer = done.newer;
    if (older == null) {
      oldest = newer;
    } else {
      older.newer = newer;
    }
    if (newer == null) {
      newest = older;
    } else {
      newer.older = older;
    }
    done.older = null;
    done.newer = null;
    bytes -= done.answerBytes();
    heapBytes -= done.answerHeapBytes();
  }
}
