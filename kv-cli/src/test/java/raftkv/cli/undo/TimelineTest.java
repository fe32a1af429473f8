package raftkv.cli.undo;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.cli.undo.Timeline.Bounds;
import raftkv.cli.undo.Timeline.Mark;
import raftkv.units.PointInTime;

class TimelineTest {
  private static final long NOW = 10_000;

  private static Mark mark(long index, long second) {
    return new Mark(index, second * 1_000);
  }

  private static Timeline.Node node(Mark... marks) {
    return new Timeline.Node(List.of(marks), NOW * 1_000, 0);
  }

  private static Timeline of(Timeline.Node... nodes) {
    return new Timeline(List.of(nodes), List.of());
  }

  private static PointInTime.At at(long millis) {
    return new PointInTime.At(Instant.ofEpochMilli(millis));
  }

  /** An archive has marks of its own, so any later time could already include the write. */
  @Test
  void theTimeOfAWriteIsBeforeItOrElseAnUpperBound() {
    Timeline.Mark before = new Timeline.Mark(5, 100_300);
    Timeline.Mark after = new Timeline.Mark(9, 101_300);

    assertThat(new Bounds(before, after, true).shownTime()).isEqualTo(Instant.ofEpochSecond(100));
    assertThat(new Bounds(null, after, false).shownTime()).isEqualTo(Instant.ofEpochSecond(102));
    assertThat(new Bounds(before, null, false).shownTime()).isNull();
  }

  @Test
  void aTimeSelectsTheLastMarkAtOrBeforeIt() {
    Timeline times = of(node(mark(5, 100), mark(9, 101), mark(12, 102)));

    assertThat(times.around(at(100_999))).isEqualTo(new Bounds(mark(5, 100), mark(9, 101), true));
    assertThat(times.around(at(101_000))).isEqualTo(new Bounds(mark(9, 101), mark(12, 102), true));
    assertThat(times.around(at(99_999))).isEqualTo(new Bounds(null, mark(5, 100), false));
    assertThat(times.around(at(106_000))).isEqualTo(new Bounds(mark(12, 102), null, false));
    assertThat(times.around(9)).isEqualTo(new Bounds(mark(5, 100), mark(9, 101), true));
  }

  @Test
  void anIdlePeriodIsCovered() {
    Timeline times = of(node(mark(5, NOW - 3_600), mark(5, NOW - 10), mark(6, NOW - 9)));

    assertThat(times.around(new PointInTime.Ago(Duration.ofMinutes(5))))
        .isEqualTo(new Bounds(mark(5, NOW - 3_600), mark(5, NOW - 10), true));
  }

  @Test
  void anotherNodeFillsAGap() {
    Timeline.Node wasDown = node(mark(5, 100), mark(90, 200));
    Timeline both = of(wasDown, node(mark(40, 150), mark(41, 151)));

    assertThat(of(wasDown).around(at(150_500)).isTight()).isFalse();
    assertThat(of(wasDown).around(41)).isEqualTo(new Bounds(mark(5, 100), mark(90, 200), false));
    assertThat(both.around(at(150_500)))
        .isEqualTo(new Bounds(mark(40, 150), mark(41, 151), true))
        .isEqualTo(both.around(41));
  }

  @Test
  void aNodeWithASlowClockSelectsNoLaterWrite() {
    Timeline.Node right = node(mark(5, 100), mark(6, 101), mark(70, 160), mark(71, 161));
    Timeline.Node slow = right.shiftedBy(-60_000);

    assertThat(of(right, slow).around(at(100_500)).before()).isEqualTo(mark(5, 100));
    assertThat(of(slow, right, right).around(at(100_500)).before()).isEqualTo(mark(5, 100));
  }
}
