package raftkv.e2e.clients;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** What the clients of a run were told. Thread-safe. */
final class RunRecord {
  /** What a client knows of a write. */
  enum Fate {
    APPLIED,
    REFUSED,
    UNKNOWN
  }

  /**
   * A call without an answer.
   *
   * @param node the node that was asked; 0 if a connection was lost and nobody knows to which
   */
  record Failure(String client, int node, long fromNanos, long toNanos, String text) {
    /** Whether a node has answered with this error. */
    boolean isAnswer() {
      return text.contains("etcdserver:");
    }
  }

  /**
   * A time during which a client had the lock for certain.
   *
   * @param token the create revision of its key
   * @param toNanos when a put was sent that asked for this key and succeeded
   */
  record Hold(String client, long token, long fromNanos, long toNanos) {}

  private final Map<String, Fate> writes = new ConcurrentHashMap<>();
  private final Queue<Failure> failures = new ConcurrentLinkedQueue<>();
  private final Queue<Hold> holds = new ConcurrentLinkedQueue<>();
  private final Queue<Long> answers = new ConcurrentLinkedQueue<>();
  private final AtomicLong counter = new AtomicLong();
  private final Queue<String> staleReads = new ConcurrentLinkedQueue<>();

  /** The highest value of the counter that any client has read or written. */
  long counter() {
    return counter.get();
  }

  /**
   * Records a value of the counter that a client has read or written.
   *
   * @param known the result of {@link #counter} before the call; a linearizable read returns no
   *     less
   */
  void counted(long value, long known) {
    counter.accumulateAndGet(value, Math::max);
    if (value < known) {
      staleReads.add(value + " after " + known);
    }
  }

  List<String> staleReads() {
    return List.copyOf(staleReads);
  }

  /** Records a write by the tag at the end of its value, which no other write has. */
  void wrote(String tag, Fate fate) {
    writes.put(tag, fate);
    if (fate != Fate.UNKNOWN) {
      answers.add(System.nanoTime());
    }
  }

  void failed(Failure failure) {
    failures.add(failure);
  }

  void held(Hold hold) {
    holds.add(hold);
  }

  Map<String, Fate> writes() {
    return Map.copyOf(writes);
  }

  List<Failure> failures() {
    return List.copyOf(failures);
  }

  /** Returns how often each error came, by its last line without numbers. */
  Map<String, Long> errors() {
    return failures.stream()
        .map(each -> each.text().lines().reduce("", (first, last) -> last))
        .map(text -> text.replaceAll("\\d+", "N"))
        .collect(Collectors.groupingBy(text -> text, TreeMap::new, Collectors.counting()));
  }

  List<Hold> holds() {
    return List.copyOf(holds);
  }

  /** When writes were answered, in ascending order. */
  long[] answerNanos() {
    return answers.stream().mapToLong(Long::longValue).sorted().toArray();
  }

  /** Returns what shows that two clients had the lock at the same time. */
  List<String> heldTwice() {
    List<Hold> all = new ArrayList<>(holds);
    all.sort(Comparator.comparingLong(Hold::fromNanos));
    List<String> twice = new ArrayList<>();
    for (int i = 1; i < all.size(); i++) {
      Hold last = all.get(i - 1);
      Hold next = all.get(i);
      boolean isSame = next.token() == last.token() && next.client().equals(last.client());
      if (!isSame && (next.fromNanos() < last.toNanos() || next.token() <= last.token())) {
        twice.add(last + " and " + next);
      }
    }
    return twice;
  }
}
