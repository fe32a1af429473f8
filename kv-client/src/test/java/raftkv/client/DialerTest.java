package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.client.Dialer.Last;

class DialerTest {
  private static final long MILLI = 1_000_000;
  private static final InetAddress ONE = address("127.0.0.1");
  private static final InetAddress TWO = address("127.0.0.2");
  private static final InetAddress THREE = address("127.0.0.3");
  private static final InetAddress IPV6 = address("::1");

  private final Dialer dialer = new Dialer(new SplittableRandom(1), 0);
  private long now;

  private static InetAddress address(String literal) {
    try {
      return InetAddress.getByName(literal);
    } catch (UnknownHostException malformed) {
      throw new IllegalArgumentException(malformed);
    }
  }

  /** Dials as often as the dialer allows, and every attempt ends in the same way. */
  private int attemptsWithin(long millis, Last end) {
    int attempts = 0;
    for (long until = now + millis * MILLI; now < until; now += MILLI) {
      if (now >= dialer.nextNanos(end)) {
        var unused = dialer.dial(now);
        attempts++;
        if (end == Last.RESPONDED) {
          dialer.backOff();
        }
      }
    }
    return attempts;
  }

  /** Returns the records of the next attempt, which all refuse. */
  private List<InetAddress> dial(InetAddress... records) {
    List<InetAddress> tried = dialer.dial(now).apply(List.of(records));
    tried.forEach(dialer::onDialed);
    return tried;
  }

  @ParameterizedTest
  @EnumSource(names = {"FAILED", "SILENT"})
  void nineQuickAttemptsAreFollowedByUnderOneASecond(Last end) {
    assertThat(attemptsWithin(3_600, end)).isBetween(9, 11);
    assertThat(attemptsWithin(296_400, end)).isBetween(250, 285);
    assertThat(dialer.nextNanos(end) - now).isLessThanOrEqualTo(1_200 * MILLI);
  }

  @Test
  void nodesThatRespondAreDialedRarely() {
    assertThat(attemptsWithin(2_500, Last.RESPONDED)).isEqualTo(4);
    assertThat(attemptsWithin(1_600_000, Last.RESPONDED)).isBetween(85, 105);
  }

  @Test
  void aShortRecoveryKeepsTheBackoffAndALongerOneEndsIt() {
    attemptsWithin(60_000, Last.RESPONDED);

    dialer.onServing();
    assertThat(attemptsWithin(5_000, Last.RESPONDED)).isLessThanOrEqualTo(1);
    for (int check = 0; check < 10; check++, now += 1_000 * MILLI) {
      dialer.onServing();
    }
    assertThat(attemptsWithin(2_500, Last.RESPONDED)).isEqualTo(4);
  }

  @Test
  void theFirstAttemptTriesAllRecordsAndLaterOnesTakeTurns() {
    assertThat(dial(ONE, TWO, THREE)).containsExactly(ONE, TWO, THREE);
    assertThat(dial(THREE, TWO, ONE)).containsExactly(ONE);
    assertThat(dial(ONE, TWO, THREE)).containsExactly(TWO);

    dialer.onServing();

    assertThat(dial(ONE, TWO, THREE)).containsExactly(THREE, ONE, TWO);
  }

  @Test
  void theAddressFamilyThatHasRespondedGetsMostAttempts() {
    assertThat(dial(ONE, IPV6)).containsExactly(ONE, IPV6);
    dialer.onResponse(IPV6);

    assertThat(Stream.generate(() -> dial(ONE, IPV6).get(0)).limit(5))
        .containsExactly(IPV6, IPV6, ONE, IPV6, IPV6);
  }
}
