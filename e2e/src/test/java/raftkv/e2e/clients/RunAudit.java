package raftkv.e2e.clients;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import raftkv.e2e.clients.RunRecord.Failure;
import raftkv.e2e.clients.RunRecord.Fate;
import raftkv.e2e.clients.SeenChanges.Change;

/** Checks what clients were told against the history of the keys. */
final class RunAudit {
  private final List<Change> history;
  private final RunRecord record;
  private final List<String> problems = new ArrayList<>();

  /**
   * Creates an audit.
   *
   * @param history all changes, read again after the run
   */
  RunAudit(List<Change> history, RunRecord record) {
    this.history = history;
    this.record = record;
  }

  /** Returns a sentence for each promise that was broken. */
  List<String> problems(Map<String, List<Change>> watches, LeaderKills kills) {
    unexplained(kills).forEach(failure -> problems.add("an error of a living node: " + failure));
    return problems(watches);
  }

  /** The same for a run in which any call may fail. */
  List<String> problems(Map<String, List<Change>> watches) {
    watches.forEach(this::checkWatch);
    checkWrites();
    checkNumbers(RunClient.COUNTER, 1);
    checkNumbers(RunClient.GUARDED, 0);
    record.heldTwice().forEach(twice -> problems.add("the lock was held twice: " + twice));
    record.staleReads().forEach(stale -> problems.add("a stale read of the counter: " + stale));
    return problems;
  }

  private void checkWatch(String name, List<Change> seen) {
    int same = 0;
    while (same < Math.min(seen.size(), history.size())
        && seen.get(same).equals(history.get(same))) {
      same++;
    }
    if (same < history.size() || same < seen.size()) {
      problems.add(
          name
              + " differs after "
              + same
              + " changes: "
              + from(same, seen)
              + ", not "
              + from(same, history));
    }
  }

  private static List<Change> from(int index, List<Change> changes) {
    return changes.subList(index, Math.min(index + 2, changes.size()));
  }

  /** Each write that was acknowledged is there once, and none that was refused. */
  private void checkWrites() {
    Map<String, Long> times =
        history.stream().collect(Collectors.groupingBy(Change::tag, Collectors.counting()));
    Map<String, Fate> left = new HashMap<>(record.writes());
    times.forEach((tag, count) -> {
      Fate fate = left.remove(tag);
      if (count > 1 || fate == null || fate == Fate.REFUSED) {
        problems.add(tag + " was applied " + count + " times, its client knows: " + fate);
      }
    });
    left.forEach((tag, fate) -> {
      if (fate == Fate.APPLIED) {
        problems.add(tag + " was acknowledged and is lost");
      }
    });
  }

  /** The numbers in a key's values rise, by the given step if it is not 0. */
  private void checkNumbers(String key, int step) {
    long last = 0;
    for (Change change : history) {
      if (change.key().equals(key)) {
        long number = Long.parseLong(change.value().split(" ", 2)[0]);
        if (step == 0 ? number < last : number != last + step) {
          problems.add(key + " is " + number + " after " + last);
        }
        last = number;
      }
    }
  }

  /** The errors of calls to a node that was there all the time. */
  private List<Failure> unexplained(LeaderKills kills) {
    return record.failures().stream()
        .filter(each -> each.node() != 0)
        .filter(each -> !kills.wasAway(each.node(), each.fromNanos(), each.toNanos()))
        .toList();
  }

  /** How many writes without an answer took effect, and how many did not. */
  String unknown() {
    Map<String, Fate> writes = record.writes();
    long all = writes.values().stream().filter(Fate.UNKNOWN::equals).count();
    long applied = history.stream().filter(each -> writes.get(each.tag()) == Fate.UNKNOWN).count();
    return applied + " of " + all + " applied";
  }
}
