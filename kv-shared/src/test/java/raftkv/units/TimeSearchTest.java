package raftkv.units;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TimeSearchTest {
  /** Marks are written as index@second. The time is always second 100. */
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "steady, 1@99 2@100 3@101, 2, true,",
    "idle, 1@10 1@500 2@501, 1, true,",
    "no marks for a moment, 1@97 2@500, 1, true,",
    "no marks for longer, 1@96 2@101, 1, false,",
    "before the first mark, 1@101, , false,",
    "members that differ by a second, 1@99 2@101 3@100 4@102, 1, true, 3",
    "an idle mark that is sent again, 1@99 1@20 2@101, 1, true,",
    "ahead for two marks, 1@10 2@100 3@101 4@13 5@100 6@101, 2, false, 5",
    "ahead while idle, 1@10 1@200 2@12 3@100 4@101, 1, false, 3",
    "ahead at the start, 1@200 2@100 3@101, , false, 2",
    "behind at that time, 1@99 2@40 2@102, 1, false, 2",
    "behind later, 1@100 2@101 3@50 4@200, 1, false, 3",
    "behind earlier, 1@50 2@10 3@100 4@101, 3, true,"
  })
  void selectsAnIndexOrNamesItsRival(
      String name, String marks, Long before, boolean covered, Long rival) {
    TimeSearch<Long> search = new TimeSearch<>(100_000);
    for (String mark : marks.split(" ", -1)) {
      long index = Long.parseLong(mark.substring(0, 1));
      search.add(index, index, 1_000 * Long.parseLong(mark.substring(2)));
    }

    assertThat(search.before()).isEqualTo(before);
    assertThat(search.isCovered()).isEqualTo(covered);
    assertThat(search.rival()).isEqualTo(rival);
  }
}
