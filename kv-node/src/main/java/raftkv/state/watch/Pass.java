package raftkv.state.watch;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import raftkv.state.store.History;

/**
 * One walk through the history for a group of watches. It looks each change up once, and notes it
 * in the watches that it concerns. It never waits for them, and can stop after any change.
 */
final class Pass {
  /** Bounds the updates of the index that one change causes. */
  private static final int MAX_SET_ASIDE = 64;

  private final WatchIndex index = new WatchIndex();

  /** Set aside until they catch up, so that stalled watches do not slow the pass down. */
  private final Set<Watch> searching = new LinkedHashSet<>();

  private final List<Watch> toSetAside = new ArrayList<>();

  /** The number of the next change to match. */
  long number;

  /** The number of the first change of its revision. Watches read only the changes before this. */
  long revisionStart;

  /** Every change up to this index has been matched. */
  long through;

  /** Whether the history no longer has the change at {@link #number}. */
  boolean abandoned;

  /** The watches to notify when the current revision is complete. */
  private final List<Watch> concerned = new ArrayList<>();

  /** Places the pass at the start of a revision. */
  void moveTo(long start, long indexBefore) {
    number = start;
    revisionStart = start;
    through = indexBefore;
    concerned.clear();
  }

  boolean isEmpty() {
    return index.isEmpty() && searching.isEmpty();
  }

  /** Returns one of the watches. */
  Watch any() {
    return index.isEmpty() ? searching.iterator().next() : index.any();
  }

  void add(Watch watch) {
    watch.pass = this;
    index.add(watch);
  }

  void remove(Watch watch) {
    watch.pass = null;
    if (!searching.remove(watch)) {
      index.remove(watch);
    }
  }

  void resumeMatching(Watch watch) {
    if (searching.remove(watch)) {
      index.add(watch);
    }
  }

  void notifyAfterRevision(Watch watch) {
    concerned.add(watch);
  }

  /**
   * Matches changes until the quota is spent.
   *
   * @param end the number at which to stop, between two revisions
   * @param appliedIndex the index of the state
   */
  void run(History.View history, long end, long appliedIndex, Quota quota) {
    while (number < end && !quota.isSpent()) {
      History.Change change = history.at(number);
      quota.spend(1 + index.find(change.key(), watch -> note(watch, change)));
      setAside(quota);
      number++;
      if (number == end || history.indexOf(number) != change.index()) {
        concerned.forEach(this::notifyOwner);
        moveTo(number, change.index());
      }
    }
    through = number == history.end ? appliedIndex : history.indexOf(number) - 1;
  }

  private void note(Watch watch, History.Change change) {
    if (watch.isSearching()) {
      if (toSetAside.size() < MAX_SET_ASIDE) {
        toSetAside.add(watch);
      }
    } else if (watch.note(change, number, revisionStart)) {
      notifyAfterRevision(watch);
    }
  }

  private void setAside(Quota quota) {
    for (Watch watch : toSetAside) {
      index.remove(watch);
      searching.add(watch);
      quota.spendOperation();
    }
    toSetAside.clear();
  }

  private void notifyOwner(Watch watch) {
    if (watch.pass == this) {
      watch.onDue.run();
    }
  }
}
