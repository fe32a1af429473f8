package raftkv.net.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.ConnectionLimit.Excess;
import raftkv.ports.StreamHeap;

/** The limits on calls and on request memory, with Netty's real flow control. */
class InboundControlTest {
  private static final int MIB = 1 << 20;
  private static final byte[] LARGE = message(MIB);
  private static final byte[] SMALL = message(100);

  private final InboundControl control =
      new InboundControl(new InboundLimits(40, 16, 4 * MIB, 4 * MIB, 1, 5 * MIB), reason -> {});
  private final MemoryConnection first = new MemoryConnection(control);
  private final MemoryConnection second = new MemoryConnection(control);
  private final MemoryConnection third = new MemoryConnection(control);

  @AfterEach
  void disconnect() {
    List.of(first, second, third).forEach(MemoryConnection::disconnect);
  }

  @Test
  void streamsLeaveCapacityForShortCallsAndKeepAlives() {
    for (int i = 0; i < 20; i++) {
      first.open(CallKind.LONG_LIVED);
      assertThat(first.freeStreams()).isBetween(16, 18);
    }
    first.open(CallKind.SESSION);
    first.open(CallKind.SHORT);
    assertThat(first.exceeded).isEmpty();

    first.open(CallKind.LONG_LIVED);
    assertThat(first.exceeded).singleElement().asString().contains("one connection may have 20");
    assertThat(first.exceeded).allMatch(Excess::isOwn);
  }

  @Test
  void headerTablesAreChargedAsCallsFillThemUntilTheConnectionCloses() {
    assertThat(control.headerTableBytes()).isZero();
    for (int call = 0; call < 100; call++) {
      first.end(first.open(CallKind.SHORT));
    }
    open(second, CallKind.LONG_LIVED, 8);
    assertThat(control.headerTableBytes()).isEqualTo((16 + 2) << 10);

    first.disconnect();

    assertThat(control.headerTableBytes()).isEqualTo(2 << 10);
  }

  @Test
  void requestsThatWereReadIntoTheHeapCountByTheirWeight() {
    InboundLimits limits = InboundLimits.of(256 * MIB, 4096L * MIB, 4 * MIB);

    assertThat(limits.backlogBytes() / limits.heapWeight()).isEqualTo(16 * MIB);
  }

  @Test
  void expiredCallIsRefusedOnlyIfItsClientDoesNotCancelIt() {
    var error = Status.RESOURCE_EXHAUSTED.asRuntimeException();
    control.refuseEarly(new EarlyRefusal((path, queued, remaining) -> true, 0, error));
    int late = first.open(new DefaultHttp2Headers().path("/m").add("grpc-timeout", "1H"));
    int cancelled = first.open(new DefaultHttp2Headers().path("/m").add("grpc-timeout", "0n"));
    int expired = first.open(new DefaultHttp2Headers().path("/m").add("grpc-timeout", "0n"));
    assertThat(first.hasResponse(late)).isTrue();
    assertThat(first.hasResponse(cancelled)).isFalse();

    first.end(cancelled);
    first.advanceOneSecond();

    assertThat(first.hasResponse(expired)).isTrue();
    assertThat(first.calls).isEmpty();
  }

  @Test
  void nodeLimitsStreamsUntilAConnectionCloses() {
    open(first, CallKind.LONG_LIVED, 20);
    open(second, CallKind.LONG_LIVED, 20);
    third.open(CallKind.LONG_LIVED);
    third.open(CallKind.SESSION);
    third.open(CallKind.MEMBER);
    first.disconnect();
    open(third, CallKind.LONG_LIVED, 19);

    assertThat(third.exceeded).singleElement().asString().contains("this node allows 40");
    assertThat(third.exceeded).noneMatch(Excess::isOwn);
  }

  @Test
  void asManyWatchesAwaitTheirRefusalAsTheNodeAllowsStreams() {
    refuseWatchesAfterPause();
    List<MemoryConnection> retrying =
        Stream.generate(() -> new MemoryConnection(control)).limit(40).toList();

    List<Integer> streams = retrying.stream().map(InboundControlTest::watch).toList();
    retrying.forEach(MemoryConnection::advanceOneSecond);
    assertThat(retrying).allMatch(each -> each.calls.isEmpty());
    assertThat(retrying.getFirst().hasResponse(streams.getFirst())).isFalse();
    watch(third);
    assertThat(third.exceeded).as("beyond the bound, the guards refuse at once").hasSize(1);

    retrying.getFirst().advanceOneSecond();
    assertThat(retrying.getFirst().hasResponse(streams.getFirst())).isTrue();
    watch(third);
    assertThat(third.exceeded).as("a refusal frees its place").hasSize(1);
    retrying.forEach(MemoryConnection::disconnect);
  }

  @Test
  void watchesThatAwaitTheirRefusalLeaveCapacityForShortCalls() {
    refuseWatchesAfterPause();

    for (int i = 0; i < 30; i++) {
      watch(third);
      assertThat(third.freeStreams()).isBetween(16, 18);
    }
  }

  private void refuseWatchesAfterPause() {
    var error = Status.UNAVAILABLE.asRuntimeException();
    control.refuseAfterPause(new PausedRefusal("/watch", error, () -> {}));
    open(first, CallKind.LONG_LIVED, 20);
    open(second, CallKind.LONG_LIVED, 20);
  }

  private static int watch(MemoryConnection connection) {
    return connection.open(new DefaultHttp2Headers().path("/watch").add("kind", "WAITING"));
  }

  @Test
  void withoutFreeHeapOnlyWatchesAndLockWaitersAreRefused() {
    control.streamHeap().setLimit(8 * StreamHeap.CALL_BYTES);
    open(first, CallKind.WAITING, 5);
    assertThat(first.exceeded).singleElement().asString().contains("heap has no room");
    assertThat(first.exceeded).allMatch(Excess::isOwn);

    open(second, CallKind.SESSION, 5);
    open(second, CallKind.LONG_LIVED, 1);
    open(second, CallKind.SHORT, 1);
    third.open(CallKind.WAITING);
    assertThat(second.exceeded).isEmpty();
    assertThat(third.exceeded).hasSize(1).noneMatch(Excess::isOwn);

    second.disconnect();
    third.open(CallKind.WAITING);
    assertThat(third.exceeded).hasSize(1);
    assertThat(control.streamHeap().usedBytes()).isEqualTo(5 * StreamHeap.CALL_BYTES);
  }

  @Test
  void streamsAreOverdrawnOnceTheyExceedTheirLimitByAnEighth() {
    StreamHeap heap = control.streamHeap();
    open(first, CallKind.WAITING, 9);
    assertThat(heap.isOverdrawn()).isFalse();

    heap.setLimit(8 * StreamHeap.CALL_BYTES);
    assertThat(heap.isOverdrawn()).isFalse();
    heap.setLimit(8 * StreamHeap.CALL_BYTES - 1);
    assertThat(heap.isOverdrawn()).isTrue();
    first.disconnect();
    assertThat(heap.isOverdrawn()).isFalse();
  }

  @Test
  void busyNodeStillAdmitsAFewShortCallsPerConnection() {
    open(first, CallKind.SHORT, 41);
    open(second, CallKind.SHORT, CallCounts.GUARANTEED_CALLS + 1);

    assertThat(first.exceeded).hasSize(1);
    assertThat(second.exceeded).hasSize(1);
  }

  @Test
  void largeRequestsWaitInTheClientAndSmallOnesPass() {
    List<Integer> calls = send(first, LARGE, 10);
    assertThat(first.delivered).containsOnlyKeys(calls.subList(0, 2));
    assertThat(first.transferredBytes).isLessThan(3L * MIB);
    assertThat(first.delivered).containsKey(first.send(first.open(CallKind.SHORT), SMALL));

    for (int call : calls) {
      assertThat(first.delivered.get(call).toByteArray()).isEqualTo(LARGE);
      first.end(call);
    }
  }

  @Test
  void connectionsTakeTurns() {
    List<Integer> calls = send(first, LARGE, 10);
    send(second, LARGE, 10);
    send(third, LARGE, 1);
    assertThat(third.delivered).isEmpty();

    calls.subList(0, 2).forEach(first::end);
    third.exchange();

    assertThat(third.delivered).hasSize(1);
  }

  @Test
  void stalledRequestIsDroppedOnlyIfOthersWait() {
    List<Integer> stalled = send(first, Arrays.copyOf(message(4 * MIB), 1_000), 1);
    control.check();
    control.check();
    send(second, LARGE, 1);
    control.check();
    assertThat(first.rejected).isEmpty();

    control.check();
    second.exchange();

    assertThat(first.rejected).isEqualTo(stalled);
    assertThat(second.delivered).hasSize(1);
  }

  @Test
  void slowCallLosesItsReservationButContinues() {
    send(first, message(4 * MIB), 1);
    send(second, LARGE, 1);
    control.check();
    control.check();
    second.exchange();

    assertThat(second.delivered).hasSize(1);
    assertThat(first.rejected).isEmpty();
    assertThat(first.cancelled).isEmpty();
  }

  /** The loop's check overtakes a grant that an I/O thread has just made for a call on --port. */
  @Test
  void checkBeforeTheGrantArrivesKeepsTheReservation() {
    List<Integer> holding = send(first, message(4 * MIB), 1);
    send(second, LARGE, 1);
    second.calls.get(0).checkProgress();
    second.calls.get(0).checkProgress();

    holding.forEach(first::end);
    second.exchange();

    assertThat(second.delivered).hasSize(1);
  }

  @Test
  void heaviestConnectionLosesCallsWhenTheBacklogIsFull() {
    first.handlersRead = false;
    open(first, CallKind.SESSION, 4).forEach(call -> first.send(call, LARGE));
    assertThat(first.cancelled).isEmpty();

    send(second, message(30_000), 1);

    assertThat(first.cancelled).hasSize(1);
    // Its handler may have seen a request, so the call must not be reported as not applied.
    assertThat(first.rejected).isEmpty();
    assertThat(second.delivered).hasSize(1);
  }

  @Test
  void shortCallsSurviveDroppingTheCallThatIsBeingReceived() {
    int other = first.open(CallKind.SHORT);
    first.handlersRead = false;
    int call = first.send(first.open(CallKind.SESSION), message(5 * MIB));

    assertThat(first.cancelled).containsExactly(call);
    assertThat(first.delivered).containsKey(first.send(other, SMALL));
  }

  @Test
  void oversizedMessageReachesGrpcWithoutBeingBuffered() {
    send(first, new byte[] {0, -1, -1, -1, -1}, 1);

    assertThat(first.delivered).hasSize(1);
  }

  @Test
  void messagesOfAnySizeArriveIntactHoweverTheyAreSplit() {
    Random random = new Random(1);
    ByteArrayOutputStream messages = new ByteArrayOutputStream();
    for (int i = 0; i < 200; i++) {
      messages.writeBytes(message(5 + random.nextInt(1 << random.nextInt(21))));
    }
    messages.writeBytes(message(5 * MIB + 5));
    byte[] all = messages.toByteArray();

    for (CallKind kind : List.of(CallKind.SESSION, CallKind.LONG_LIVED)) {
      int call = first.open(kind);
      for (int from = 0; from < all.length; ) {
        int to = Math.min(all.length, from + 1 + random.nextInt(1 << random.nextInt(20)));
        first.send(call, Arrays.copyOfRange(all, from, to));
        from = to;
      }
      assertThat(Arrays.mismatch(first.delivered.get(call).toByteArray(), all)).isEqualTo(-1);
    }
  }

  private static List<Integer> open(MemoryConnection connection, CallKind kind, int count) {
    return IntStream.range(0, count).mapToObj(i -> connection.open(kind)).toList();
  }

  private static List<Integer> send(MemoryConnection connection, byte[] bytes, int calls) {
    List<Integer> opened = open(connection, CallKind.SHORT, calls);
    opened.forEach(call -> connection.send(call, bytes));
    return opened;
  }

  /** A gRPC message of this size, including its prefix. */
  private static byte[] message(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return ByteBuffer.wrap(bytes).put((byte) 0).putInt(size - 5).array();
  }
}
