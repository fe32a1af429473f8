package raftkv.node.requests;

import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import raftkv.ports.StateMachine.Mark;

/**
 * The marks that this leader has proposed, so that a follower may resend a write whose reply it
 * lost (ADR 54). A marked write is valid in one term only, and a node that restarts never leads the
 * same term again, so memory is enough. Owned by the loop.
 */
final class ProposedMarks {
  /** The number of consecutive marks of a process that are tracked: 8 KiB. */
  static final int WINDOW = 1 << 16;

  /** Far more processes than can start within the longest deadline of a write. */
  private static final int MAX_RUNS = 1_024;

  /** Least recently used first. */
  private final SequencedMap<Long, Window> byRun = new LinkedHashMap<>(16, 0.75f, true);

  /** Whether a write with this mark was proposed, or is too old to tell. */
  boolean mayContain(Mark mark) {
    Window window = byRun.get(mark.run());
    return window != null && window.mayContain(mark.number());
  }

  /** Adds a mark that is not {@linkplain #mayContain contained}. */
  void add(Mark mark) {
    byRun.computeIfAbsent(mark.run(), run -> new Window(mark.number())).add(mark.number());
    if (byRun.size() > MAX_RUNS) {
      byRun.pollFirstEntry();
    }
  }

  /** Called when the term is over. */
  void clear() {
    byRun.clear();
  }

  /** A ring of bits that ends at the newest number. Numbers wrap, so differences are compared. */
  private static final class Window {
    private final BitSet proposed = new BitSet();
    private int newest;

    Window(int first) {
      newest = first;
    }

    boolean mayContain(int number) {
      int age = newest - number;
      return age >= WINDOW || (age >= 0 && proposed.get(slot(number)));
    }

    void add(int number) {
      int ahead = number - newest;
      for (int skipped = 1; skipped < Math.min(ahead, WINDOW); skipped++) {
        proposed.clear(slot(number - skipped));
      }
      proposed.set(slot(number));
      newest += Math.max(0, ahead);
    }

    private static int slot(int number) {
      return Math.floorMod(number, WINDOW);
    }
  }
}
