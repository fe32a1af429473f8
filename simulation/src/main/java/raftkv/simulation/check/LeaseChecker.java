package raftkv.simulation.check;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.findings.Violations;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.EndLeases;
import raftkv.state.model.KvCommand;
import raftkv.state.model.LeaseTick;
import raftkv.state.model.LeaseTimes;

/**
 * Checks leases against the clocks of their holders. A lease does not end before the time that its
 * holder counts, from sending, is over (safety rules 10.1 to 10.4). So a lock has at most one live
 * holder, and the tokens of its holders rise. Leases are known by the log index of their grant.
 */
public final class LeaseChecker {
  private static final String CHECKER = "leases";

  /** How far the clocks of a holder and a leader drift apart during one TTL, at most. */
  private static final long DRIFT_NANOS = 150 * Timeline.MILLI;

  /** The holder of a lock that took it last. */
  private record Holder(long grantIndex, long token) {}

  private final Timeline timeline;
  private final Violations violations;

  /** By lease, for look-up only: until when its holder relies on it. */
  private final Map<Long, Long> promisedNanos = new HashMap<>();

  /** By lease, for look-up only: when its end was applied first. */
  private final Map<Long, Long> endedNanos = new HashMap<>();

  private final Map<String, Holder> holders = new HashMap<>();

  /** By silent lease: when it would expire under a leader that took over at the last record. */
  private final NavigableMap<Long, Long> recordedNanos = new TreeMap<>();

  /** The silent leases that a tick has recorded. */
  private final Set<Long> countingDown = new TreeSet<>();

  private int maxEntryBytes = Integer.MAX_VALUE;

  LeaseChecker(Timeline timeline, Violations violations) {
    this.timeline = timeline;
    this.violations = violations;
  }

  /** Requires the leader's lease entries to take at most an eighth of an AppendEntries. */
  public void limitEntries(int appendBytes) {
    maxEntryBytes = appendBytes / 8;
  }

  /** Checks the leader's own commands: their size, and the times that they leave in the state. */
  void applied(KvCommand command, ReferenceState state) {
    boolean records = command instanceof LeaseTick || command instanceof LeaseTimes;
    if ((records || command instanceof EndLeases) && command.bodyBytes() > maxEntryBytes) {
      throw violations.violated(CHECKER, command + " is above " + maxEntryBytes + " bytes");
    }
    if (!records) {
      return;
    }
    recordedNanos.clear();
    long now = timeline.nowNanos();
    state
        .silentLeases()
        .forEach((grant, left) -> recordedNanos.put(grant, now + left * Timeline.MILLI));
    recordedNanos.navigableKeySet().forEach(this::check);
    countingDown.retainAll(recordedNanos.keySet());
    if (command instanceof LeaseTick tick) {
      for (LeaseTimes.Left time : tick.times().leases()) {
        if (recordedNanos.containsKey(time.grantIndex()) && !countingDown.add(time.grantIndex())) {
          throw violations.violated(CHECKER, "an idle lease is recorded again: " + time);
        }
      }
    }
  }

  /** A holder was told that its lease lasts until then. */
  public void promised(long grantIndex, long untilNanos) {
    promisedNanos.merge(grantIndex, untilNanos, Math::max);
    check(grantIndex);
  }

  /** A lease ended because of its time. */
  void ended(long grantIndex) {
    endedNanos.put(grantIndex, timeline.nowNanos());
    check(grantIndex);
  }

  private void check(long grantIndex) {
    long recorded = recordedNanos.getOrDefault(grantIndex, Long.MAX_VALUE);
    if (recorded < promisedNanos.getOrDefault(grantIndex, 0L) - DRIFT_NANOS) {
      throw violations.violated(
          CHECKER, "the log gives the lease of " + grantIndex + " less time than was promised");
    }
    @Nullable Long ended = endedNanos.get(grantIndex);
    long early = ended == null ? 0 : promisedNanos.getOrDefault(grantIndex, 0L) - ended;
    if (early > 0) {
      throw violations.violated(
          CHECKER,
          "the lease of " + grantIndex + " ended " + early / Timeline.MICRO + " us too early");
    }
  }

  /** The holder gives up its lease and relies on it no more. */
  public void released(long grantIndex) {
    promisedNanos.remove(grantIndex);
  }

  /** A client was told that it has the lock now. */
  public void taken(String lock, long grantIndex, long token) {
    Holder before = holders.put(lock, new Holder(grantIndex, token));
    if (before == null) {
      return;
    }
    if (promisedNanos.getOrDefault(before.grantIndex, 0L) > timeline.nowNanos()) {
      throw violations.violated(CHECKER, lock + " has two holders: " + before + " lives");
    }
    if (before.token >= token) {
      throw violations.violated(CHECKER, lock + " gives token " + token + " after " + before);
    }
  }

  /** Checks that a lease that a node does not find has ended. */
  public void notFound(long grantIndex, boolean exists) {
    if (exists) {
      throw violations.violated(CHECKER, "the lease of " + grantIndex + " exists and is not found");
    }
  }
}
