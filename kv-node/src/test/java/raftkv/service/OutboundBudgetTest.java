package raftkv.service;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.node.VirtualTime;

/** The outbound budget, with clients that read when the test says so. */
class OutboundBudgetTest {
  private static final long MIB = 1 << 20;
  private static final long SECOND = 1_000 * VirtualTime.MILLI;

  private final VirtualTime time = new VirtualTime();

  /** A general pool of 56 MiB, 14 per connection, and a reserve of 8. */
  private final OutboundBudget budget =
      new OutboundBudget(time.new Loop(), OutboundBudget.Limits.of(64 * MIB, 32 * MIB));

  /** A call that sends one message as soon as it may. */
  private final class Sender {
    final Allowance allowance;
    boolean sent;
    boolean cancelled;

    Sender(OutboundBudget.Share share, long bytes) {
      allowance = share.open(() -> cancelled = true);
      send(bytes);
    }

    Sender(long bytes) {
      this(budget.connect(), bytes);
    }

    void send(long bytes) {
      sent = allowance.tryReserve(bytes);
      if (!sent) {
        allowance.whenAvailable(bytes, () -> send(bytes));
      }
    }

    void end() {
      allowance.close();
      time.pass(0);
    }
  }

  @Test
  void largeResponseWaitsForMemoryWithoutBlockingOthers() {
    Sender unread = new Sender(40 * MIB);
    Sender gone = new Sender(40 * MIB);
    Sender second = new Sender(40 * MIB);
    Sender third = new Sender(40 * MIB);
    assertThat(second.sent).isFalse();
    assertThat(new Sender(MIB).sent).isTrue();

    gone.end();
    unread.end();
    unread.end();

    assertThat(List.of(gone.sent, second.sent, third.sent)).containsExactly(false, true, false);
    assertThat(budget.usedBytes()).isEqualTo(41 * MIB);
  }

  @Test
  void oneConnectionGetsAQuarter() {
    OutboundBudget.Share greedy = budget.connect();
    for (int i = 0; i < 1_000; i++) {
      assertThat(new Sender(greedy, MIB).sent).isEqualTo(i < 14);
    }

    assertThat(new Sender(40 * MIB).sent).isTrue();
    assertThat(new Sender(greedy, 20_000).sent).as("its own small response").isTrue();
  }

  @Test
  void smallResponsesHaveAReserveAndTinyOnesNeverWait() {
    assertThat(new Sender(56 * MIB).sent).isTrue();
    assertThat(new Sender(2 * MIB + 1).sent).as("above a quarter of the reserve").isFalse();
    for (int i = 0; i < 200; i++) {
      assertThat(new Sender(64 << 10).sent).isEqualTo(i < 128);
    }

    assertThat(new Sender(1_024).sent).isTrue();
    assertThat(new Sender(1_025).sent).isFalse();
    assertThat(budget.connect().open(() -> {}).tryOverdraw(1_025)).isFalse();
    assertThat(budget.usedBytes()).isEqualTo(64 * MIB);
  }

  @ParameterizedTest
  @ValueSource(longs = {2_000, 64 << 10, 200_000, 1 << 20})
  void watchersThatReadNothingLeaveRoomForAGetAndForSmallEvents(long eventBytes) {
    List<Allowance> watchers =
        Stream.generate(() -> budget.connect().open(() -> {}).forEvents()).limit(1_000).toList();
    for (int write = 0; write < 200; write++) {
      watchers.forEach(watcher -> watcher.tryReserve(eventBytes));
    }
    assertThat(budget.usedBytes()).isGreaterThan(55 * MIB);

    assertThat(new Sender(200_000).sent).isTrue();
    assertThat(budget.connect().open(() -> {}).forEvents().tryReserve(8_000)).isTrue();
  }

  @Test
  void aLargeEventWaitsForTheGeneralPoolAndThenFits() {
    Sender unread = new Sender(56 * MIB);
    Allowance watcher = budget.connect().open(() -> {}).forEvents();
    List<Boolean> retries = new ArrayList<>();

    assertThat(watcher.tryReserve((64 << 10) + 1)).isFalse();
    watcher.whenAvailable(48 * MIB, () -> retries.add(watcher.tryReserve(48 * MIB)));
    unread.end();

    assertThat(retries).containsExactly(true);
  }

  /** Each connection asks for all that it can get, in calls and in streams. */
  @ParameterizedTest
  @ValueSource(longs = {2_000, 64 << 10, 100_000, 1 << 20, 7 << 20, 14 << 20, 48 << 20})
  void fourConnectionsThatReadNothingLeaveRoomForAnyValue(long unreadBytes) {
    OutboundBudget smallest =
        new OutboundBudget(time.new Loop(), OutboundBudget.Limits.of(128 * MIB, 32 * MIB));
    for (int i = 0; i < 8; i++) {
      takeAll(smallest.connect(), unreadBytes, 64 << 10, 2_000);
    }

    OutboundBudget.Share bystander = smallest.connect();
    for (long bytes : List.of(2_000L, 100_000L, 3 * MIB / 2)) {
      Sender get = new Sender(bystander, bytes);
      assertThat(get.sent).as("%d bytes", bytes).isTrue();
      get.end();
    }
  }

  @Test
  void aHundredConnectionsThatReadNothingLeaveRoomForSmallResponses() {
    for (int i = 0; i < 100; i++) {
      takeAll(budget.connect(), 16 << 10, MIB);
    }

    assertThat(new Sender(16 << 10).sent).isTrue();
  }

  @Test
  void fourConnectionsDoNotFillTheQueueOfWaitingRequests() {
    for (int i = 0; i < 4; i++) {
      OutboundBudget.Share greedy = budget.connect();
      for (int request = 0; request < 100; request++) {
        greedy.open(() -> {}).tryPark(MIB / 4);
      }
    }

    assertThat(budget.connect().open(() -> {}).tryPark(MIB)).isTrue();
  }

  private static void takeAll(OutboundBudget.Share share, long... sizes) {
    for (long bytes : sizes) {
      boolean reserved = true;
      while (reserved) {
        reserved = share.open(() -> {}).tryReserve(bytes);
      }
    }
  }

  @Test
  void streamPausesUntilItsWindowHasLeft() {
    Sender stream = new Sender(256 << 10);
    stream.send(2_000);
    time.pass(100 * SECOND);
    assertThat(stream.sent).isFalse();
    assertThat(stream.cancelled).as("nobody else waits").isFalse();

    stream.allowance.release();
    time.pass(0);

    assertThat(stream.sent).isTrue();
  }

  @Test
  void stalledCallIsCancelledAfterThirtySecondsButASlowOneIsNot() {
    Sender slow = new Sender(20 * MIB);
    Sender stalled = new Sender(30 * MIB);
    Sender waiting = new Sender(30 * MIB);
    time.pass(29 * SECOND);
    slow.allowance.progress();
    assertThat(stalled.cancelled).isFalse();

    time.pass(SECOND);

    assertThat(stalled.cancelled).isTrue();
    assertThat(slow.cancelled).isFalse();
    assertThat(waiting.sent).isTrue();
  }

  @Test
  void waitingForOnesOwnShareCancelsNoOtherConnection() {
    Sender other = new Sender(MIB);
    OutboundBudget.Share share = budget.connect();
    Sender own = new Sender(share, 20 * MIB);
    Sender waiting = new Sender(share, MIB);

    time.pass(31 * SECOND);

    assertThat(own.cancelled).isTrue();
    assertThat(waiting.sent).isTrue();
    assertThat(other.cancelled).isFalse();
  }

  @Test
  void waitersThatReserveNothingPassTheMemoryOn() {
    Sender holder = new Sender(56 * MIB);
    OutboundBudget.Share share = budget.connect();
    for (int i = 0; i < 20_000; i++) {
      share.open(() -> {}).whenAvailable(MIB, () -> {});
    }
    Sender last = new Sender(share, MIB);

    holder.end();

    assertThat(last.sent).isTrue();
  }

  @Test
  void randomClientsStayWithinTheBudgetAndAreAllServed() {
    Random random = new Random(1);
    List<OutboundBudget.Share> shares = Stream.generate(budget::connect).limit(8).toList();
    List<Sender> senders = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      senders.add(new Sender(shares.get(random.nextInt(8)), (48 * MIB) >> random.nextInt(20)));
    }
    while (!senders.isEmpty()) {
      assertThat(budget.usedBytes()).isLessThanOrEqualTo(64 * MIB);
      List<Sender> sent = senders.stream().filter(sender -> sender.sent).toList();
      assertThat(sent).isNotEmpty();
      Sender reader = sent.get(random.nextInt(sent.size()));
      senders.remove(reader);
      reader.end();
    }
    assertThat(budget.usedBytes()).isZero();
  }
}
