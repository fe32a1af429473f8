package raftkv.client.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests what happens while no node answers a request, with three endpoints 0, 1 and 2. */
class SilenceTest {
  private static final long MILLI = 1_000_000;
  private static final long DEADLINE = 5_000 * MILLI;
  private static final long END = DEADLINE + RetryPolicy.DEFAULT.graceNanos();
  private static final Step WAIT = new Step.Wait();

  private final LeaderMap leaders = new LeaderMap(List.of("a:1", "b:2", "c:3"));
  private Attempts attempts =
      new Attempts(
          RequestKind.WRITE_IN_OWN_SESSION,
          RetryPolicy.DEFAULT,
          leaders,
          new SplittableRandom(1),
          DEADLINE);

  private void leaderIs(int endpoint, long term) {
    leaders.learn(endpoint, new Sighting(endpoint + 1, term, endpoint + 1, ""));
  }

  @Test
  void afterASilenceAnotherEndpointIsAskedForTheLeader() {
    leaderIs(0, 1);
    attempts.start(0);

    assertThat(attempts.nextWakeNanos()).isEqualTo(150 * MILLI);
    assertThat(attempts.onTimer(150 * MILLI)).isEqualTo(new Step.Ask(1));
    assertThat(attempts.onTimer(350 * MILLI)).isEqualTo(new Step.Ask(2));
    assertThat(attempts.onTimer(550 * MILLI)).isEqualTo(new Step.Ask(1));
  }

  @Test
  void silenceAloneCausesNoSecondCopy() {
    leaderIs(0, 1);
    attempts.start(0);
    attempts.onTimer(150 * MILLI);
    leaderIs(0, 1);

    assertThat(attempts.onNews(160 * MILLI)).isEqualTo(WAIT);
  }

  @Test
  void newLeaderGetsACopyOfAnUnansweredRequest() {
    leaderIs(0, 1);
    attempts.start(0);
    attempts.onTimer(150 * MILLI);
    leaderIs(1, 2);

    assertThat(attempts.onNews(160 * MILLI)).isEqualTo(new Step.Send(2, 1));
    assertThat(attempts.onNews(161 * MILLI)).isEqualTo(WAIT);
  }

  @Test
  void sameLeaderInANewTermGetsACopy() {
    leaderIs(0, 1);
    attempts.start(0);
    leaderIs(0, 2);

    assertThat(attempts.onNews(160 * MILLI)).isEqualTo(new Step.Send(2, 0));
  }

  @Test
  void newLeaderGetsNoCopyBeforeTheSilence() {
    leaderIs(0, 1);
    attempts.start(0);
    leaderIs(1, 2);

    assertThat(attempts.onNews(149 * MILLI)).isEqualTo(WAIT);
  }

  @Test
  void requestIsRepeatedOnceAnotherNodeAnswersAtItsEndpoint() {
    LeaderMap one = new LeaderMap(List.of("a:1"));
    attempts =
        new Attempts(RequestKind.READ, RetryPolicy.DEFAULT, one, new SplittableRandom(1), DEADLINE);
    one.learn(0, new Sighting(1, 1, 3, ""));
    attempts.start(0);
    one.learn(0, new Sighting(1, 1, 3, ""));
    assertThat(attempts.onTimer(1_000 * MILLI)).isEqualTo(new Step.Ask(0));

    one.learn(0, new Sighting(2, 1, 3, ""));

    assertThat(attempts.onTimer(1_200 * MILLI)).isEqualTo(new Step.Send(2, 0));
  }

  @Test
  void requestFollowsItsEndpointsMoveAfterASecond() {
    leaderIs(0, 1);
    attempts.start(0);

    leaders.move(0, 2, DEADLINE);

    assertThat(attempts.onTimer(800 * MILLI)).isInstanceOf(Step.Ask.class);
    assertThat(attempts.onTimer(1_000 * MILLI)).isEqualTo(new Step.Send(2, 2));
    assertThat(attempts.onTimer(3_000 * MILLI)).isInstanceOf(Step.Ask.class);
  }

  @Test
  void largeRequestGetsTimeForItsUpload() {
    attempts.start(0);
    attempts.setSize(1_000_000);

    leaders.move(0, 0, DEADLINE);

    assertThat(attempts.onTimer(2_800 * MILLI)).isInstanceOf(Step.Ask.class);
    assertThat(attempts.onTimer(3_000 * MILLI)).isEqualTo(new Step.Send(2, 0));
  }

  @Test
  void requestWithoutAnIdDoesNotFollowAMove() {
    attempts = of(RequestKind.ONCE);
    attempts.start(0);

    leaders.move(0, 2, DEADLINE);

    assertThat(attempts.onTimer(2_000 * MILLI)).isEqualTo(WAIT);
  }

  @Test
  void connectingIsNoSilence() {
    attempts.start(0);
    attempts.onConnected(1, 140 * MILLI);
    leaderIs(1, 1);

    assertThat(attempts.onTimer(150 * MILLI)).isEqualTo(WAIT);
    assertThat(attempts.nextWakeNanos()).isEqualTo(290 * MILLI);
    assertThat(attempts.onTimer(290 * MILLI)).isEqualTo(new Step.Send(2, 1));
  }

  private Attempts of(RequestKind kind) {
    return new Attempts(kind, RetryPolicy.DEFAULT, leaders, new SplittableRandom(1), DEADLINE);
  }

  @Test
  void leaderThatMissedTheDeadlineIsSkipped() {
    leaderIs(0, 1);
    attempts.start(0);

    assertThat(attempts.onTimer(END)).isInstanceOf(Step.Finish.class);
    reportLeaderZero(1);

    assertThat(next().start(END)).isEqualTo(new Step.Send(1, 1));
  }

  /** Outside of a pipeline, gRPC itself ends the call at the deadline. */
  @Test
  void leaderWhoseCallEndsAtTheDeadlineIsSkipped() {
    leaderIs(0, 1);
    attempts.start(0);

    attempts.onFailure(1, CopyFailure.lost("deadline exceeded"), DEADLINE);
    reportLeaderZero(1);

    assertThat(leaders.leader()).isEqualTo(LeaderMap.NONE);
  }

  @Test
  void skippedLeaderGetsNoSecondCopy() {
    leaderIs(0, 1);
    attempts.start(0);
    attempts.onTimer(END);
    attempts = next();
    attempts.start(END);

    reportLeaderZero(2);

    assertThat(attempts.onNews(END + 150 * MILLI)).isEqualTo(WAIT);
    assertThat(attempts.onTimer(END + 150 * MILLI)).isInstanceOf(Step.Ask.class);
  }

  @Test
  void leaderIsSkippedOnlyForALimitedTime() {
    leaderIs(0, 1);
    attempts.start(0);
    attempts.onTimer(END);
    long forgiven = END + RetryPolicy.DEFAULT.distrustNanos();

    assertThat(next().start(forgiven - 1)).isEqualTo(new Step.Send(1, 1));
    reportLeaderZero(1);
    assertThat(next().start(forgiven)).isEqualTo(new Step.Send(1, 1));
    reportLeaderZero(1);

    assertThat(next().start(forgiven)).isEqualTo(new Step.Send(1, 0));
  }

  @Test
  void leaderThatAnsweredOtherRequestsIsNotSkipped() {
    leaderIs(0, 1);
    attempts.start(0);
    leaders.heard(0);

    attempts.onTimer(END);

    assertThat(next().start(END)).isEqualTo(new Step.Send(1, 0));
  }

  @Test
  void leaderThatHadNoTimeToAnswerIsNotSkipped() {
    leaderIs(0, 1);
    attempts.start(DEADLINE - 100 * MILLI);

    attempts.onTimer(END);

    assertThat(next().start(END)).isEqualTo(new Step.Send(1, 0));
  }

  @Test
  void lostCopyBeforeTheDeadlineKeepsTheLeaderTrusted() {
    leaderIs(0, 1);
    attempts.start(0);

    attempts.onFailure(1, CopyFailure.lost("reset"), 200 * MILLI);
    reportLeaderZero(1);

    assertThat(leaders.leader()).isZero();
  }

  private Attempts next() {
    return new Attempts(
        RequestKind.WRITE_IN_OWN_SESSION,
        RetryPolicy.DEFAULT,
        leaders,
        new SplittableRandom(1),
        4 * DEADLINE);
  }

  private void reportLeaderZero(int endpoint) {
    leaders.learn(endpoint, new Sighting(endpoint + 1, 1, 1, ""));
  }

  @Test
  void copiesUnderWayAreLimited() {
    attempts.start(0);
    long now = 0;
    int copies = 1;
    for (int term = 1; term < 30; term++) {
      now += 200 * MILLI;
      leaderIs(term % 3, term);
      copies += attempts.onTimer(now) instanceof Step.Send ? 1 : 0;
    }

    assertThat(copies).isEqualTo(RetryPolicy.DEFAULT.maxOutstandingCopies());
  }
}
