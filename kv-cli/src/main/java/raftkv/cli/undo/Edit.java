package raftkv.cli.undo;

import com.github.difflib.algorithm.DiffAlgorithmListener;
import com.github.difflib.algorithm.myers.MyersDiff;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A range of an old sequence, and the range of a new one that replaces it. The ends are exclusive.
 *
 * <p>The search for the fewest edits has a bound (ADR 44). Beyond it, the result is one edit from
 * the first difference to the last, which is still correct.
 */
public record Edit(int oldFrom, int oldTo, int newFrom, int newTo) {
  private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{M}\\p{N}]+|.", Pattern.DOTALL);
  private static final int MAX_WORDS = 64 << 10;
  private static final int MAX_WORD_STEPS = 200;

  /** A shorter edit is easier to read as whole words. */
  private static final int LONG_EDIT_CHARS = 24;

  /** Edits that are this close read better as one. */
  private static final int JOINED_GAP_CHARS = 1;

  /**
   * Returns the edits between two lists, in order.
   *
   * @param maxSteps the most elements to remove and add; the work grows with its square
   */
  public static List<Edit> between(List<String> old, List<String> now, int maxSteps) {
    int shorter = Math.min(old.size(), now.size());
    int head = 0;
    while (head < shorter && old.get(head).equals(now.get(head))) {
      head++;
    }
    int tail = 0;
    while (head + tail < shorter
        && old.get(old.size() - 1 - tail).equals(now.get(now.size() - 1 - tail))) {
      tail++;
    }
    Edit all = new Edit(head, old.size() - tail, head, now.size() - tail);
    if (head + tail == shorter) {
      return old.size() == now.size() ? List.of() : List.of(all);
    }
    try {
      return all.split(old, now, maxSteps);
    } catch (CancellationException tooMuchWork) {
      return List.of(all);
    }
  }

  private List<Edit> split(List<String> old, List<String> now, int maxSteps) {
    Budget budget = new Budget(maxSteps, old.size() + now.size());
    return new MyersDiff<String>(budget::areEqual)
        .computeDiff(old.subList(oldFrom, oldTo), now.subList(newFrom, newTo), budget).stream()
            .map(change ->
                new Edit(
                    oldFrom + change.startOriginal,
                    oldFrom + change.endOriginal,
                    newFrom + change.startRevised,
                    newFrom + change.endRevised))
            .sorted(Comparator.comparingInt(Edit::oldFrom).thenComparingInt(Edit::newFrom))
            .toList();
  }

  /** Returns the edits between two texts, in order, as ranges of characters. */
  public static List<Edit> within(String old, String now) {
    List<String> oldWords = words(old);
    List<String> newWords = words(now);
    int[] oldStarts = starts(oldWords);
    int[] newStarts = starts(newWords);
    List<Edit> edits = new ArrayList<>();
    for (Edit words : between(oldWords, newWords, MAX_WORD_STEPS)) {
      int oldFrom = oldStarts[words.oldFrom];
      int newFrom = newStarts[words.newFrom];
      if (!edits.isEmpty() && oldFrom - edits.getLast().oldTo <= JOINED_GAP_CHARS) {
        Edit previous = edits.removeLast();
        oldFrom = previous.oldFrom;
        newFrom = previous.newFrom;
      }
      edits.add(new Edit(oldFrom, oldStarts[words.oldTo], newFrom, newStarts[words.newTo]));
    }
    edits.replaceAll(edit -> edit.isEasyToRead(old, now) ? edit : edit.narrowed(old, now));
    return edits;
  }

  /** What follows the last word that is allowed counts as one more. */
  private static List<String> words(String text) {
    List<String> words = new ArrayList<>();
    WORD.matcher(text).results().limit(MAX_WORDS).map(MatchResult::group).forEach(words::add);
    words.add(text.substring(words.stream().mapToInt(String::length).sum()));
    return words;
  }

  private static int[] starts(List<String> words) {
    int[] starts = new int[words.size() + 1];
    for (int i = 0; i < words.size(); i++) {
      starts[i + 1] = starts[i] + words.get(i).length();
    }
    return starts;
  }

  private boolean isEasyToRead(String old, String now) {
    return Math.max(oldTo - oldFrom, newTo - newFrom) <= LONG_EDIT_CHARS
        && !Lookalikes.are(removed(old), added(now));
  }

  /** Leaves out the characters with which both sides begin and end. */
  private Edit narrowed(String old, String now) {
    int shorter = Math.min(oldTo - oldFrom, newTo - newFrom);
    int head = 0;
    while (head < shorter && old.codePointAt(oldFrom + head) == now.codePointAt(newFrom + head)) {
      head += Character.charCount(old.codePointAt(oldFrom + head));
    }
    int tail = 0;
    while (head + tail < shorter
        && old.codePointBefore(oldTo - tail) == now.codePointBefore(newTo - tail)) {
      tail += Character.charCount(old.codePointBefore(oldTo - tail));
    }
    return new Edit(oldFrom + head, oldTo - tail, newFrom + head, newTo - tail);
  }

  public String removed(String old) {
    return old.substring(oldFrom, oldTo);
  }

  public String added(String now) {
    return now.substring(newFrom, newTo);
  }

  /** Cancels the search. Steps alone do not bound it: on repetitive input, each has long runs. */
  private static final class Budget implements DiffAlgorithmListener {
    private static final int COMPARISONS_PER_ELEMENT = 8;

    private final int maxSteps;
    private long comparisonsLeft;

    Budget(int maxSteps, int elements) {
      this.maxSteps = maxSteps;
      comparisonsLeft = (long) maxSteps * maxSteps + (long) COMPARISONS_PER_ELEMENT * elements;
    }

    boolean areEqual(String one, String other) {
      if (--comparisonsLeft < 0) {
        throw new CancellationException();
      }
      return one.equals(other);
    }

    @Override
    public void diffStep(int step, int ofSteps) {
      if (step > maxSteps) {
        throw new CancellationException();
      }
    }

    @Override
    public void diffStart() {}

    @Override
    public void diffEnd() {}
  }
}
