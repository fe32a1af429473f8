package raftkv.raft;

import java.util.ArrayList;
import java.util.List;

/** The term of every index of a log, stored as the first position of each term. */
public final class TermRuns {
  /** Ascending by index; the first is the base itself. Never empty. */
  private final List<LogPosition> begins = new ArrayList<>();

  private long lastIndex;

  /** An empty log after that position. */
  public TermRuns(LogPosition base) {
    reset(base);
  }

  /** Resets to an empty log after that position. */
  public void reset(LogPosition base) {
    begins.clear();
    begins.add(base);
    lastIndex = base.index();
  }

  public LogPosition base() {
    return begins.get(0);
  }

  public long lastIndex() {
    return lastIndex;
  }

  public LogPosition last() {
    return new LogPosition(lastIndex, lastTerm());
  }

  private long lastTerm() {
    return begins.getLast().term();
  }

  /** Appends one entry. */
  public void append(long index, long term) {
    Check.that(index == lastIndex + 1, "appends leave no gap", index, lastIndex);
    Check.that(term >= lastTerm(), "terms in the log do not fall");
    if (term > lastTerm()) {
      begins.add(new LogPosition(index, term));
    }
    lastIndex = index;
  }

  /** Appends all entries of a span. */
  public void append(LogSpan span) {
    append(span.firstIndex(), span.term());
    lastIndex = span.lastIndex();
  }

  /** Whether {@link #cutAt} may be called with that index. */
  public boolean reaches(long index) {
    return index > base().index() && index <= lastIndex + 1;
  }

  /** Removes that index and everything after it. */
  public void cutAt(long index) {
    Check.that(reaches(index), "a cut is inside the log", index, lastIndex);
    begins.subList(runOf(index - 1) + 1, begins.size()).clear();
    lastIndex = index - 1;
  }

  /** All entries after the base, one span for each term. */
  public List<LogSpan> spans() {
    List<LogSpan> spans = new ArrayList<>();
    begins.forEach(begin -> spans.add(spanAt(begin.index())));
    return LogSpan.after(base().index(), spans);
  }

  /** Makes that index the base. */
  void dropThrough(long index) {
    begins.subList(0, runOf(index)).clear();
    begins.set(0, new LogPosition(index, base().term()));
  }

  long termAt(long index) {
    return begins.get(runOf(index)).term();
  }

  /** All indexes that have the same term as this one, the base included. */
  LogSpan spanAt(long index) {
    int run = runOf(index);
    long end = run + 1 < begins.size() ? begins.get(run + 1).index() - 1 : lastIndex;
    return new LogSpan(begins.get(run).term(), begins.get(run).index(), end);
  }

  /** Searches from the end, where nearly all lookups are. */
  private int runOf(long index) {
    Check.that(
        index >= base().index() && index <= lastIndex, "index is in the log", index, lastIndex);
    int run = begins.size() - 1;
    while (begins.get(run).index() > index) {
      run--;
    }
    return run;
  }
}
