package raftkv.net.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The dates of messages that wait for their handler. */
class ArrivalsTest {
  private final Arrivals arrivals = new Arrivals();

  private List<Long> take(int messages) {
    return Stream.generate(arrivals::take).limit(messages).toList();
  }

  @Test
  void eachMessageKeepsItsDate() {
    arrivals.add(2, 10);
    arrivals.add(0, 15);
    arrivals.add(1, 20);
    assertThat(take(1)).containsExactly(10L);
    arrivals.add(2, 30);

    assertThat(take(4)).containsExactly(10L, 20L, 30L, 30L);
  }

  @Test
  void beyondTheLimitMessagesOnlyLookNewer() {
    int count = 10 * Arrivals.MAX_DATES;
    for (int date = 0; date < count; date++) {
      arrivals.add(1, date);
    }

    List<Long> dates = take(count);

    assertThat(dates.subList(0, Arrivals.MAX_DATES)).doesNotHaveDuplicates().startsWith(0L);
    assertThat(dates.subList(Arrivals.MAX_DATES, count)).containsOnly(count - 1L);
  }
}
