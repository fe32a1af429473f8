package raftkv.simulation.client;

import java.util.List;
import java.util.random.RandomGenerator;
import raftkv.client.session.Attempts;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.LeaderMap;
import raftkv.client.session.Outcome;
import raftkv.client.session.RequestKind;
import raftkv.client.session.RetryPolicy;
import raftkv.client.session.Sighting;
import raftkv.client.session.Step;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.findings.Violations;
import raftkv.simulation.time.Timeline;

/**
 * Tests the client's retry rules with random answers to the copies of a write. A simulated cluster
 * rarely gives some combinations, such as a refusal of one copy and a forgotten answer of another.
 * The answer to each copy is true, so the outcome that the rules derive has to be true as well.
 */
public final class RetryRulesTrial {
  private static final String CHECKER = "copies";
  private static final int NODES = 3;

  /** Reasons that say for certain that this copy was not applied. */
  private static final List<String> REFUSALS =
      List.of(
          "NOT_LEADER", "NO_LEADER", "NOT_READY", "PROPOSAL_DROPPED", "OVERLOADED", "DISK_FULL");

  private final RandomGenerator random;
  private final Violations violations;

  /** A trial with that source of random numbers. */
  public RetryRulesTrial(RandomGenerator random, Violations violations) {
    this.random = random;
    this.violations = violations;
  }

  /** Runs the given number of writes, one after the other. */
  public void run(int writes) {
    for (int i = 0; i < writes; i++) {
      new Write().run();
    }
  }

  private int draw(int from, int to) {
    return (int) Xoshiro256.between(random, from, to);
  }

  private final class Write {
    private final Timeline timeline = new Timeline();
    private final LeaderMap leaders = new LeaderMap(List.of("a:1", "b:2", "c:3"));
    private final RequestKind kind = RequestKind.values()[draw(1, 3)];
    private final Attempts attempts =
        new Attempts(kind, RetryPolicy.DEFAULT, leaders, random, Timeline.SECOND);
    private Timeline.Event timer = timeline.after(0, () -> perform(attempts.start(0)));
    private boolean applied;
    private boolean over;

    void run() {
      for (int term = 1; term <= 4; term++) {
        int newTerm = term;
        timeline.after(draw(0, 900) * Timeline.MILLI, () -> elect(newTerm));
      }
      while (!over) {
        timeline.runNext();
      }
    }

    private void elect(int term) {
      int leader = draw(1, NODES);
      if (leaders.learn(leader - 1, new Sighting(leader, term, leader, ""))) {
        perform(attempts.onNews(timeline.nowNanos()));
      }
    }

    private void perform(Step step) {
      if (over) {
        return;
      }
      switch (step) {
        case Step.Send send -> send(send.copy());
        case Step.Wait _, Step.Ask _ -> {}
        case Step.OpenSession _ -> {
          check(!applied, "is repeated in another session");
          perform(attempts.onNewSession(timeline.nowNanos()));
          return;
        }
        case Step.Finish finish -> {
          over = true;
          check(finish.outcome() != Outcome.NOT_APPLIED || !applied, "is reported as not applied");
          return;
        }
      }
      timer.cancel();
      timer =
          timeline.at(
              attempts.nextWakeNanos(), () -> perform(attempts.onTimer(timeline.nowNanos())));
    }

    private void check(boolean holds, String what) {
      if (!holds) {
        throw violations.violated(CHECKER, "a write of which a copy was applied " + what);
      }
    }

    private void send(int copy) {
      CopyFailure told =
          switch (draw(0, 8)) {
            case 0, 1, 2, 3 -> refused(REFUSALS.get(draw(0, REFUSALS.size() - 1)));
            case 4 -> CopyFailure.lost("before it arrived");
            case 5 -> CopyFailure.refused("SESSION_EXPIRED", Outcome.UNKNOWN, "").withIndex(1);
            default -> taken();
          };
      timeline.after(
          draw(1, 600) * Timeline.MILLI,
          () -> perform(attempts.onFailure(copy, told, timeline.nowNanos())));
    }

    private CopyFailure refused(String reason) {
      return CopyFailure.refused(reason, Outcome.NOT_APPLIED, "");
    }

    /**
     * Applies a copy. Only a write with an identity may be sent twice or have a forgotten answer.
     */
    private CopyFailure taken() {
      check(!applied || kind != RequestKind.ONCE, "is sent again without an identity");
      applied = true;
      boolean forgotten = kind != RequestKind.ONCE && draw(0, 1) == 0;
      return forgotten
          ? CopyFailure.refused("ANSWER_FORGOTTEN", Outcome.APPLIED, "").withIndex(1)
          : CopyFailure.lost("after it was applied");
    }
  }
}
