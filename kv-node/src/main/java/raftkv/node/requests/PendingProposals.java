package raftkv.node.requests;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;
import raftkv.raft.LogPosition;

/**
 * Writes that this node has proposed and that are not decided, by index and term. A write is
 * decided when an entry is committed at its index: the write itself, or an entry of another term.
 * Truncation does not decide it, because a later leader may still replicate the entry (safety rule
 * 3.1). Owned by the loop.
 */
final class PendingProposals {
  /** The fate of one write. */
  record Decided(WriteCall call, boolean applied) {}

  /** A proposal. It lets go of its write once that is answered, such as at its deadline. */
  static final class Pending {
    private final long index;
    private @Nullable WriteCall call;

    private Pending(long index, WriteCall call) {
      this.index = index;
      this.call = call;
    }

    /** Otherwise the command and its client's call would stay for as long as nothing commits. */
    void forgetWrite() {
      call = null;
    }
  }

  /** The proposals of one term, in ascending order of index. */
  private record OfTerm(long term, ArrayDeque<Pending> queue) {}

  private final ArrayDeque<OfTerm> terms = new ArrayDeque<>();

  void add(LogPosition position, WriteCall call) {
    if (terms.isEmpty() || terms.getLast().term() != position.term()) {
      terms.add(new OfTerm(position.term(), new ArrayDeque<>()));
    }
    ArrayDeque<Pending> queue = terms.getLast().queue();
    Check.that(
        queue.isEmpty() || queue.getLast().index < position.index(),
        "indexes of one term's proposals rise",
        queue.isEmpty() ? 0 : queue.getLast().index,
        position.index());
    call.proposal = new Pending(position.index(), call);
    queue.add(call.proposal);
  }

  /**
   * Removes and returns the writes that are decided when an entry is committed at this position.
   */
  @SuppressWarnings("MixedMutabilityReturnType") // callers only read it
  List<Decided> takeDecided(LogPosition committed) {
    if (terms.isEmpty()) {
      return List.of();
    }
    List<Decided> decided = new ArrayList<>(1);
    for (Iterator<OfTerm> each = terms.iterator(); each.hasNext(); ) {
      OfTerm ofTerm = each.next();
      ArrayDeque<Pending> queue = ofTerm.queue();
      if (!queue.isEmpty() && queue.getFirst().index == committed.index()) {
        WriteCall call = queue.removeFirst().call;
        if (call != null) {
          boolean same = ofTerm.term() == committed.term();
          decided.add(new Decided(call, same));
        }
      }
      Check.that(
          queue.isEmpty() || queue.getFirst().index > committed.index(),
          "no undecided proposal has a committed index");
      if (queue.isEmpty()) {
        each.remove();
      }
    }
    return decided;
  }

  /** Removes and returns the writes up to an index, which a snapshot covers. */
  List<WriteCall> takeThrough(long index) {
    List<WriteCall> taken = new ArrayList<>();
    for (OfTerm ofTerm : terms) {
      while (!ofTerm.queue().isEmpty() && ofTerm.queue().getFirst().index <= index) {
        WriteCall call = ofTerm.queue().removeFirst().call;
        if (call != null) {
          taken.add(call);
        }
      }
    }
    terms.removeIf(ofTerm -> ofTerm.queue().isEmpty());
    return taken;
  }

  /** Returns all unanswered writes in the order of their proposals, without removing them. */
  List<WriteCall> calls() {
    List<WriteCall> calls = new ArrayList<>();
    for (OfTerm ofTerm : terms) {
      for (Pending pending : ofTerm.queue()) {
        if (pending.call != null) {
          calls.add(pending.call);
        }
      }
    }
    return calls;
  }
}
