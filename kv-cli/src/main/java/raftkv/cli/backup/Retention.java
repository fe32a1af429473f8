package raftkv.cli.backup;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Chain;

/**
 * Which chains an archive keeps. {@code --keep N} promises a period: N - 1 intervals of {@code
 * --base-every} before the newest base. Every gap takes an extra base, and a runaway job can cause
 * dozens in an hour, so counting bases would delete the state from before the job.
 *
 * @param keep the number of bases in an archive without gaps
 * @param writtenMillis when a base was written
 */
record Retention(int keep, Duration baseEvery, ToLongFunction<Path> writtenMillis) {
  /**
   * How many of the newest chains cover the period. A base counts for the time until the next one,
   * but for at most one interval: neither an idle month nor a clock that jumps ahead uses it up.
   *
   * @param chains oldest first
   * @return more than there are, if they do not cover it yet
   */
  int chainsToKeep(List<Chain> chains) {
    long interval = Math.max(1, baseEvery.toMillis());
    long covered = 0;
    int count = 1;
    for (int i = chains.size() - 2; covered / interval < keep - 1; i--) {
      count++;
      if (i < 0) {
        break;
      }
      covered += Math.min(interval, lifeMillis(chains, i));
    }
    return count;
  }

  /**
   * The chain to delete from within the period, or null. Once there are more than twice {@code
   * keep} bases, it is the shortest-lived of those that lie between two gaps.
   */
  @Nullable Chain surplus(List<Chain> chains) {
    if (chains.size() <= 2L * keep) {
      return null;
    }
    int shortest = -1;
    for (int i = 1; i < chains.size() - 1; i++) {
      if (endsInGap(chains, i - 1)
          && endsInGap(chains, i)
          && (shortest < 0 || lifeMillis(chains, i) <= lifeMillis(chains, shortest))) {
        shortest = i;
      }
    }
    return shortest < 0 ? null : chains.get(shortest);
  }

  private static boolean endsInGap(List<Chain> chains, int i) {
    return chains.get(i).lastIndex() < chains.get(i + 1).base().index();
  }

  /** How long a base was the newest; 0 if the clock was set back meanwhile. */
  private long lifeMillis(List<Chain> chains, int i) {
    long written = writtenMillis.applyAsLong(chains.get(i).base().path());
    return Math.max(0, writtenMillis.applyAsLong(chains.get(i + 1).base().path()) - written);
  }
}
