package raftkv.node.requests;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.ports.StateMachine.Mark;
import raftkv.raft.Check;

/**
 * Forwarded writes whose outcome this node learns by itself: it is a replica and applies them too.
 * Each copy has a mark, and may be proposed in one term only (safety rule 3.5). A write without an
 * id depends on that when the leader's reply is lost. For a write with an id it only saves time,
 * because this node may apply it before the leader (ADR 131). Owned by the loop.
 */
final class MarkedWrites {
  private final LongSupplier random;

  /** By the number of their marks, in the order of their terms, because terms never fall. */
  private final Map<Integer, Marked> byNumber = new LinkedHashMap<>();

  private long run;
  private int lastNumber;

  private record Marked(WriteCall call, long term) {}

  MarkedWrites(LongSupplier random) {
    this.random = random;
  }

  /** Remembers a copy that is sent to the leader of the term, and returns its mark. */
  Mark add(WriteCall call, long term) {
    if (run == 0) {
      run = random.getAsLong();
    }
    lastNumber++;
    byNumber.put(lastNumber, new Marked(call, term));
    Check.that(call.mark == null, "a write has one marked copy");
    call.mark = lastNumber;
    return new Mark(run, lastNumber);
  }

  /** The mark of the write's open copy if that was sent in this term, else null. */
  @Nullable Mark markIn(long term, WriteCall call) {
    Integer number = call.mark;
    Marked copy = number == null ? null : byNumber.get(number);
    return number != null && copy != null && copy.term == term ? new Mark(run, number) : null;
  }

  boolean isEmpty() {
    return byNumber.isEmpty();
  }

  /** Removes and returns the write with the mark of an applied entry; null if it is not of here. */
  @Nullable WriteCall takeApplied(@Nullable Mark mark) {
    if (mark == null || mark.run() != run) {
      return null;
    }
    Marked met = byNumber.remove(mark.number());
    if (met == null) {
      return null;
    }
    met.call.mark = null;
    return met.call;
  }

  /**
   * Removes and returns the writes that were certainly not applied, because an entry of a later
   * term was: terms never fall along the log.
   */
  List<WriteCall> takeDropped(long appliedTerm) {
    List<WriteCall> dropped = new ArrayList<>();
    Iterator<Marked> oldest = byNumber.values().iterator();
    while (oldest.hasNext()) {
      Marked marked = oldest.next();
      if (marked.term >= appliedTerm) {
        break;
      }
      oldest.remove();
      marked.call.mark = null;
      dropped.add(marked.call);
    }
    return dropped;
  }

  /** Forgets the copy of a write that was answered or is sent again. */
  void forget(WriteCall call) {
    if (call.mark != null) {
      byNumber.remove(call.mark);
      call.mark = null;
    }
  }

  /** Forgets all marks, and returns the writes that depend on theirs. */
  List<WriteCall> takeAll() {
    List<WriteCall> all = takeDropped(Long.MAX_VALUE);
    all.removeIf(call -> call.request.identified());
    return all;
  }
}
