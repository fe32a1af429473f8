package raftkv.cli.backup;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.cli.backup.Archiver.Restored;
import raftkv.cli.backup.Archiver.WrongCluster;
import raftkv.client.KvException;
import raftkv.client.session.CopyFailure;

/** Chooses the member to follow next, and decides what it means if none of them serves the log. */
final class Failover {
  private static final Duration PAUSE = Duration.ofMillis(250);

  /** A gap is permanent, so a member that may still have the log gets this long to respond. */
  private static final long GAP_DELAY_NANOS = Duration.ofSeconds(5).toNanos();

  private static final Set<String> DENIALS =
      Set.of(
          KvException.UNAUTHENTICATED,
          KvException.AUTH_FAILED,
          KvException.PERMISSION_DENIED,
          KvException.NOT_PERMITTED);
  private static final String MEMBERS = "members";

  private final Supplier<Members> clusters;
  private final ArchiverLog log;
  private final ArchiverClock clock;

  /** Why each member has failed since one last served, or since all were tried. */
  private final List<Failure> failures = new ArrayList<>();

  /** The members that are being tried. Looking them up can take seconds. */
  private @Nullable Members round;

  /** Since when only members that lack the next entry have responded; else null. */
  private @Nullable Long compactedNanos;

  private int nextEndpoint;
  private boolean isServed;

  /** Why a stream has ended. The cause is null if the member was silent, or sent nonsense. */
  record Failure(String endpoint, String text, @Nullable RuntimeException cause) {
    private boolean is(String reason) {
      return cause instanceof KvException refused && refused.reason().equals(reason);
    }

    private boolean lacksLog() {
      return is(KvException.COMPACTED) || cause instanceof UnconfirmedException;
    }

    private boolean isDenial() {
      return DENIALS.stream().anyMatch(this::is);
    }

    private boolean isPermanent() {
      return cause instanceof WrongCluster || isDenial();
    }
  }

  /** A member cannot show that its log continues the archive. That counts as not having it. */
  static final class UnconfirmedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    UnconfirmedException(long index) {
      super("it no longer knows the state hash at index " + index);
    }
  }

  Failover(Supplier<Members> clusters, ArchiverLog log, ArchiverClock clock) {
    this.clusters = clusters;
    this.log = log;
    this.clock = clock;
  }

  /** The next member to try. Null once all have failed; the caller must then {@link #endRound}. */
  Archiver.@Nullable Source next(String clusterId) {
    Members cluster = round == null || failures.isEmpty() ? clusters.get() : round;
    round = cluster;
    if (failures.size() >= cluster.endpoints().size()) {
      return null;
    }
    int endpoint = nextEndpoint % cluster.endpoints().size();
    nextEndpoint = endpoint + 1;
    isServed = false;
    return new Archiver.Source(cluster, endpoint, clusterId);
  }

  void onServed() {
    isServed = true;
    compactedNanos = null;
    failures.clear();
    log.clear(MEMBERS);
  }

  void onFailure(Failure failure) throws InterruptedException {
    if (!isServed) {
      failures.add(failure);
      return;
    }
    log.warn("lost " + failure.endpoint() + ": " + failure.text());
    if (Objects.requireNonNull(round).endpoints().size() == 1) {
      clock.sleep(PAUSE);
    }
  }

  /**
   * Returns true if no member has the next entry, and false after a pause if another round may
   * help.
   *
   * @throws WrongCluster if the members belong to another cluster
   * @throws KvException if they deny access
   */
  boolean endRound() throws InterruptedException {
    List<Failure> all = List.copyOf(failures);
    failures.clear();
    long compacted = all.stream().filter(Failure::lacksLog).count();
    if (compacted > 0) {
      long since = Objects.requireNonNullElse(compactedNanos, clock.nanos());
      boolean isGone = compacted == all.size() || clock.nanos() - since >= GAP_DELAY_NANOS;
      compactedNanos = isGone ? null : since;
      if (isGone) {
        return true;
      }
    }
    throwIfPermanent(all.stream().filter(each -> !each.is(CopyFailure.NOT_CONNECTED)).toList());
    List<String> reasons = all.stream().map(f -> f.endpoint() + ": " + f.text()).toList();
    log.warn(MEMBERS, "no member serves the log, will retry: " + String.join("; ", reasons));
    clock.sleep(PAUSE);
    return false;
  }

  private void throwIfPermanent(List<Failure> responses) {
    if (responses.isEmpty() || !responses.stream().allMatch(Failure::isPermanent)) {
      return;
    }
    Failure first =
        responses.stream()
            .filter(failure -> !(failure.cause() instanceof Restored))
            .findFirst()
            .orElse(responses.get(0));
    throw first.isDenial() || first.cause() instanceof Restored
        ? Objects.requireNonNull(first.cause())
        : new WrongCluster(first.endpoint() + ": " + first.text());
  }
}
