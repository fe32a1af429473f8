package raftkv.raft;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * A follower's reads that wait for a read index from its leader (safety rule 2.1). A read joins the
 * next question, never one that is already sent. An answer settles its question and all earlier
 * ones. A provisional answer does so only once its index is committed here (safety rule 2.9).
 *
 * <p>One object serves the whole run of a node, not one object for each leader. A node may lose its
 * leader and find it again in the same term, and an answer to a question from before must not
 * settle a later read. The first number is random, because a leader may still hold a question of
 * this node's earlier run. Only an answer to a question that is open here settles anything.
 */
final class ReadQuestions {
  private static final class Asked {
    final long question;
    final List<Long> reads;

    /** The lowest index that a provisional answer has named. */
    long provisionalIndex = Long.MAX_VALUE;

    Asked(long question, List<Long> reads) {
      this.question = question;
      this.reads = reads;
    }
  }

  /** The upper bits of a question's number differ between runs; the lower ones count. */
  private static final long RUN_BITS = 0x7fff_ffff_fff0_0000L;

  private List<Long> next = new ArrayList<>();
  private final ArrayDeque<Asked> asked = new ArrayDeque<>();
  private long lastQuestion;

  ReadQuestions(RandomGenerator random) {
    lastQuestion = random.nextLong() & RUN_BITS;
  }

  void add(long readId) {
    next.add(readId);
  }

  /** Whether a read waits for the next question. */
  boolean wantsQuestion() {
    return !next.isEmpty();
  }

  /** Whether a question is unanswered. */
  boolean hasUnanswered() {
    return !asked.isEmpty();
  }

  /**
   * Begins a question with all reads that wait for one, and returns its number. An answer to it
   * also settles all earlier questions.
   *
   * <p>A question without new reads replaces the last one if that has no reads either. Otherwise a
   * follower whose questions get no answer would collect one for as long as it hears its leader.
   */
  long ask() {
    if (next.isEmpty() && !asked.isEmpty() && asked.getLast().reads.isEmpty()) {
      asked.removeLast();
    }
    lastQuestion++;
    asked.add(new Asked(lastQuestion, next));
    next = new ArrayList<>();
    return lastQuestion;
  }

  /** The number of unanswered questions. */
  int unanswered() {
    return asked.size();
  }

  /** Removes and returns the reads that an answer to that question settles. */
  List<Long> takeAnswered(long question) {
    List<Long> answered = new ArrayList<>();
    if (!isOpen(question)) {
      return answered;
    }
    while (!asked.isEmpty() && asked.getFirst().question <= question) {
      answered.addAll(asked.removeFirst().reads);
    }
    return answered;
  }

  /** Records a provisional answer to that question and all earlier ones. */
  void answeredProvisionally(long question, long readIndex) {
    if (!isOpen(question)) {
      return;
    }
    for (Asked some : asked) {
      if (some.question > question) {
        break;
      }
      some.provisionalIndex = Math.min(some.provisionalIndex, readIndex);
    }
  }

  /** Removes and returns the reads whose provisional answer that commit index covers. */
  List<Long> takeCommitted(long commitIndex) {
    List<Long> answered = new ArrayList<>();
    while (!asked.isEmpty() && asked.getFirst().provisionalIndex <= commitIndex) {
      answered.addAll(asked.removeFirst().reads);
    }
    return answered;
  }

  private boolean isOpen(long question) {
    return !asked.isEmpty()
        && asked.getFirst().question <= question
        && question <= asked.getLast().question;
  }

  /** Removes and returns all reads, when the leader is lost. */
  List<Long> takeAll() {
    List<Long> all = new ArrayList<>();
    asked.forEach(some -> all.addAll(some.reads));
    asked.clear();
    all.addAll(next);
    next = new ArrayList<>();
    return all;
  }
}
