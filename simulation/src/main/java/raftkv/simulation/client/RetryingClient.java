package raftkv.simulation.client;

import java.nio.charset.StandardCharsets;
import java.util.random.RandomGenerator;
import raftkv.client.session.Outcome;
import raftkv.raft.Bytes;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.Violations;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;

/**
 * A program that chooses its own request ids, and forgets what became of its attempts, as after a
 * restart. Once a put is applied, no node may say that it was not (safety rule 3.3).
 */
public final class RetryingClient {
  private static final String CHECKER = "retries";
  private static final String ID_PREFIX = "retrying-";
  private static final int ATTEMPTS = 6;

  private final SimClient.Dependencies shared;
  private final RandomGenerator random;
  private final ClusterChecker checker;
  private final Violations violations;
  private int clients;
  private int attemptsLeft;
  private RequestIdentity identity = RequestIdentity.of(ID_PREFIX, 1);

  /** The last put that is known to be applied, and when it was sent. */
  private RequestIdentity applied = identity;

  private long appliedNanos;

  /** A client that sends nothing yet. */
  public RetryingClient(
      SimClient.Dependencies shared,
      RandomGenerator random,
      ClusterChecker checker,
      Violations violations) {
    this.shared = shared;
    this.random = random;
    this.checker = checker;
    this.violations = violations;
  }

  static boolean owns(RequestIdentity identity) {
    return new String(identity.clientId().toByteArray(), StandardCharsets.UTF_8)
        .startsWith(ID_PREFIX);
  }

  /** Sends the current put to a node, or a new one after some attempts. */
  public void send(int endpoint) {
    if (attemptsLeft-- == 0) {
      attemptsLeft = ATTEMPTS;
      identity =
          RequestIdentity.of(ID_PREFIX + ++clients, 1)
              .withSessionStart(checker.committed().lastIndex());
    }
    RequestIdentity sent = identity;
    boolean isRetry = sent.equals(applied);
    long sinceNanos = isRetry ? appliedNanos : shared.timeline().nowNanos();
    Bytes put = CommandCodec.encode(new Put(sent, PlannedWrite.bytes("retried"), KvValue.text("")));
    long timeoutNanos = Timeline.MILLI << Xoshiro256.between(random, 5, 9);
    shared
        .network()
        .write(
            endpoint,
            put,
            timeoutNanos,
            reply -> {
              switch (reply) {
                case Reply.Answered _ -> {
                  applied = sent;
                  appliedNanos = sinceNanos;
                }
                case Reply.Failed failed when isRetry && checker.areAllRightSince(sinceNanos) ->
                    checkRefusal(sent, failed);
                case Reply.Failed _ -> {}
              }
            });
  }

  /** Without a sighting, the failure is the transport's and not a node's. */
  private void checkRefusal(RequestIdentity sent, Reply.Failed failed) {
    if (failed.sighting() != null) {
      shared.eventCounts().count(EventCounts.Kind.APPLIED_WRITE_REFUSED);
      if (failed.failure().outcome() == Outcome.NOT_APPLIED) {
        throw violations.violated(
            CHECKER, sent + " was applied, but its retry is refused with " + failed.failure());
      }
    }
  }
}
