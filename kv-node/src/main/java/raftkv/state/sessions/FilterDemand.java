package raftkv.state.sessions;

import org.jspecify.annotations.Nullable;
import raftkv.state.model.RequestIdentity;

/**
 * Which filters of {@link EvictedIds} some program depends on, because it sends no {@code
 * session_start}. Only for the warning: it is not replicated, so no result may depend on it.
 */
final class FilterDemand {
  /** A filter is in demand until this many other ids have arrived. */
  private static final int RECENT_IDS = 10_000;

  private final long[] demandedUntil = new long[EvictedIds.MAX_FILTERS];
  private long ids;

  /** Counts a request whose id has no session. */
  void onUnknownId(RequestIdentity request) {
    ids++;
    if (request.sessionStart() == 0) {
      demandedUntil[EvictedIds.filterOf(request.clientId())] = ids + RECENT_IDS;
    }
  }

  /**
   * The used share of the fullest filter in demand.
   *
   * @param evicted null if all ids are barred
   */
  double usedShare(@Nullable EvictedIds evicted) {
    double most = 0;
    for (int filter = 0; filter < demandedUntil.length; filter++) {
      if (ids < demandedUntil[filter]) {
        most = Math.max(most, evicted == null ? 1 : evicted.usedShare(filter));
      }
    }
    return most;
  }
}
