package raftkv.e2e.cluster;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.awaitility.core.ConditionFactory;

/** Waits for conditions on a machine that may be overloaded. */
public final class Waiting {
  /** Long enough for three nodes to start on a busy machine. */
  public static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final long POLL_STEP_MILLIS = 20;
  private static final long MAX_POLL_MILLIS = 250;

  private Waiting() {}

  /** Polls with backoff, so that the polling does not slow down the nodes that it waits for. */
  public static ConditionFactory eventually(String what) {
    return await(what)
        .atMost(PATIENCE)
        .pollInterval((polls, previous) ->
            Duration.ofMillis(Math.min(polls * POLL_STEP_MILLIS, MAX_POLL_MILLIS)));
  }
}
