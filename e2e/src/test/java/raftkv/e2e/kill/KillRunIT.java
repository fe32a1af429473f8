package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;

/**
 * Goal: when nodes fail, no acknowledged write is lost, no write is applied twice, and no read is
 * stale. Method: eight clients write and read while leaders are killed; then every answer is
 * checked. The system property {@code kills} sets the number of kills; with four, each of the other
 * faults happens once.
 */
@Tag("long")
class KillRunIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void killedLeadersCostNoWriteAndCauseNoStaleRead() throws IOException {
    int kills = Integer.getInteger("kills", 4);
    long start = System.nanoTime();
    try (Cluster cluster = Cluster.started(directory);
        Load load = Load.start(cluster)) {
      Faults faults = new Faults(cluster, load);
      faults.killLeaders(kills);
      Verdict verdict = Verdict.of(cluster, load);

      verdict.report(summary(faults, load, start), "kill-run.txt");
      verdict.mustHold();
      assertThat(faults.killNanos()).hasSizeGreaterThanOrEqualTo(kills);
      assertThat(load.tally().acks()).isGreaterThan(100L * kills);
    }
  }

  private static String summary(Faults faults, Load load, long start) {
    return String.format(
        Locale.ROOT,
        """
        kill run: %d leaders killed, %d other faults, %d s
          service gap   %s (longest time without an answered write around a kill)
        """,
        faults.killNanos().size(),
        faults.others(),
        (System.nanoTime() - start) / 1_000_000_000,
        Gaps.of(load.tally().ackTimes(), faults.killNanos()));
  }
}
