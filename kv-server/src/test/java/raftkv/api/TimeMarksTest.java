package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.api.TimeMarks.Mark;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.raft.ClusterId;

class TimeMarksTest {
  private final ScriptedRequests requests = new ScriptedRequests();
  private final TestLoop loop = new TestLoop();
  private final Saved store = new Saved();
  private final List<Mark> saved = store.marks;
  private long millis = 100_000;
  private TimeMarks marks;

  /** Keeps the marks in memory. */
  static final class Saved implements TimeMarks.Store {
    private final List<Mark> marks = new ArrayList<>();

    @Override
    public void append(ClusterId cluster, Mark mark) {
      marks.add(mark);
    }

    @Override
    public void clear() {
      marks.clear();
    }
  }

  private void start(long index) {
    requests.readAnswer = Outcome.of(index);
    marks = new TimeMarks(List.copyOf(saved), store, () -> millis);
    marks.follow(loop, requests);
  }

  private void pass(int seconds, Outcome<Long> applied) {
    requests.readAnswer = applied;
    for (int i = 0; i < seconds; i++) {
      millis += 1_000;
      requests.nowNanos += 1_000_000_000;
      loop.runTimers();
    }
  }

  private TimeMarks.Page read(long fromIndex) {
    AtomicReference<TimeMarks.Page> page = new AtomicReference<>();
    marks.read(fromIndex, requests, page::set);
    return page.get();
  }

  @Test
  void anIdleHourWritesNothingUntilItEnds() {
    start(7);
    pass(3_600, Outcome.of(7L));
    assertThat(saved).containsExactly(new Mark(7, 100_000));
    assertThat(read(0).marks()).containsExactly(new Mark(7, 100_000), new Mark(7, 3_700_000));

    pass(2, Outcome.of(9L));
    marks.flush();

    assertThat(saved)
        .containsExactly(
            new Mark(7, 100_000),
            new Mark(7, 3_700_000),
            new Mark(9, 3_701_000),
            new Mark(9, 3_702_000))
        .isEqualTo(read(0).marks());
  }

  @Test
  void aNodeThatIsNotCaughtUpTakesNoMarks() {
    start(7);
    assertThat(requests.read.consistency()).isEqualTo(new ReadRequest.Stale(0, 1_000_000_000));

    pass(60, Outcome.refused(Refusal.tooStale(-1)));
    assertThat(read(0).marks()).containsExactly(new Mark(7, 100_000));

    pass(1, Outcome.of(50L));
    assertThat(saved).containsExactly(new Mark(7, 100_000), new Mark(50, 161_000));
  }

  @Test
  void aReadEndsWithThePresentAndSavesNothing() {
    start(7);
    millis += 300;
    requests.readAnswer = Outcome.of(8L);

    assertThat(read(0).marks()).containsExactly(new Mark(7, 100_000), new Mark(8, 100_300));
    assertThat(saved).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(longs = {-60_000, 60_000})
  void settingTheClockDiscardsTheMarks(long step) {
    start(7);
    pass(5, Outcome.of(7L));

    millis += step;
    pass(1, Outcome.of(8L));

    assertThat(saved).containsExactly(new Mark(8, millis)).isEqualTo(read(0).marks());
  }

  @Test
  void anIndexIsAsOldAsItsFirstMarkUntilTheClockIsSet() {
    saved.addAll(List.of(new Mark(3, 40_000), new Mark(5, 70_000)));
    start(7);
    assertThat(LongStream.of(8, 6, 5, 4, 3, 1).map(marks::millisSince))
        .containsExactly(0L, 0L, 30_000L, 30_000L, 60_000L, 60_000L);

    millis += 60_000;
    pass(1, Outcome.of(8L));

    assertThat(marks.millisSince(1)).isZero();
  }

  @Test
  void aSmallStepBackOnlyDelaysTheNextMark() {
    start(7);
    millis -= 1_500;
    pass(2, Outcome.of(8L));

    assertThat(saved).containsExactly(new Mark(7, 100_000), new Mark(8, 100_500));
  }

  @Test
  void savedMarksAreContinuedUnlessTheyLieInTheFuture() {
    saved.add(new Mark(3, 40_000));
    start(7);
    assertThat(read(0).marks()).containsExactly(new Mark(3, 40_000), new Mark(7, 100_000));

    millis = 50_000;
    start(8);
    assertThat(saved).containsExactly(new Mark(8, 50_000)).isEqualTo(read(0).marks());
  }

  @Test
  void theOldestMarkMakesRoomAndPagesStartBelowTheIndex() {
    LongStream.rangeClosed(1, TimeMarks.CAPACITY).forEach(i -> saved.add(new Mark(i, i)));
    start(90_000);

    TimeMarks.Page first = read(0);
    assertThat(first.marks()).hasSize(TimeMarks.PAGE_SIZE).startsWith(new Mark(2, 2));
    assertThat(first.more()).isTrue();
    assertThat(read(90_000))
        .isEqualTo(
            new TimeMarks.Page(
                List.of(new Mark(86_400, 86_400), new Mark(90_000, 100_000)), false, 100_000));
  }
}
