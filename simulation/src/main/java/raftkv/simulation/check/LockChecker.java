package raftkv.simulation.check;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import raftkv.simulation.findings.Violations;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KeyRange;
import raftkv.state.model.Txn;
import raftkv.state.store.History;

/**
 * Checks mutual exclusion of one lock against the committed log.
 *
 * <ul>
 *   <li>A grant names a key that was first in line at some moment during the call.
 *   <li>The first key is deleted only with its lease or by a client, never by a node's cleanup.
 *   <li>A client is told that its key is gone only if it is.
 * </ul>
 *
 * <p>Only one key is first at a time. So two clients believe that they hold the lock only if the
 * earlier one was evicted and has not heard of it yet, and then its token is the lower one.
 */
public final class LockChecker {
  private static final String CHECKER = "mutual exclusion";

  private final Violations violations;
  private final CommittedLog log;
  private final KeyRange range;

  /** The tokens of the existing keys. */
  private final TreeSet<Long> line = new TreeSet<>();

  /** By token of each key that has been first: the index of its deletion. For look-up only. */
  private final Map<Long, Long> firstUntil = new HashMap<>();

  private long checkedIndex;

  LockChecker(Violations violations, CommittedLog log, KeyRange range) {
    this.violations = violations;
    this.log = log;
    this.range = range;
  }

  /** Checks the entries committed since the last call, and returns the newest index. */
  public long catchUp() {
    long last = log.lastIndex();
    for (History.Change change : log.reference().changes(range, checkedIndex + 1, last)) {
      if (change.index() > checkedIndex) {
        recordFirst();
        checkedIndex = change.index();
      }
      if (change.after() != null) {
        line.add(change.after().createIndex());
      } else if (change.before() != null) {
        deleted(change.before().createIndex(), change.index());
      }
    }
    recordFirst();
    checkedIndex = last;
    return last;
  }

  private void recordFirst() {
    if (!line.isEmpty()) {
      firstUntil.put(line.first(), Long.MAX_VALUE);
    }
  }

  private void deleted(long token, long index) {
    line.remove(token);
    boolean wasFirst = firstUntil.replace(token, index) != null;
    if (wasFirst && isCleanup(index)) {
      throw violations.violated(
          CHECKER, "a node deleted the holder's key, token " + token + ", at " + index);
    }
  }

  /** The lock's simulated clients identify all their writes; nodes do not. */
  private boolean isCleanup(long index) {
    CommittedLog.Item item = Objects.requireNonNull(log.at(index));
    return CommandCodec.decode(item.entry().body()) instanceof Txn txn && txn.identity() == null;
  }

  /**
   * Checks a grant.
   *
   * @param calledAt what {@link #catchUp} returned before the call
   */
  public void granted(long token, long calledAt) {
    catchUp();
    if (firstUntil.getOrDefault(token, 0L) <= calledAt) {
      throw violations.violated(
          CHECKER, "token " + token + " was granted without being first; the line is " + line);
    }
  }

  /** Checks the news that a key was deleted. */
  public void lost(long token) {
    catchUp();
    if (line.contains(token)) {
      throw violations.violated(CHECKER, "token " + token + " was reported lost, but exists");
    }
  }
}
