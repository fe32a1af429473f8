package raftkv.net.inbound;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.FixedRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ManualIoEventLoop;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.util.concurrent.MockTicker;
import io.grpc.netty.shaded.io.netty.util.concurrent.Ticker;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Real sockets on a lane in virtual time. Handling a byte takes a microsecond. */
@Timeout(60)
class ReceiveQueueTest {
  private static final int BUDGET = 64 << 10;
  private static final int READ_BYTES = 4 << 10;

  private final MockTicker clock = Ticker.newMockTicker();
  private final List<Client> clients = new ArrayList<>();
  private ManualIoEventLoop thread;
  private ClientLane lane;
  private ServerSocketChannel listener;
  private boolean isHeld = true;
  private long pausedNanos;

  @BeforeEach
  void open() throws IOException {
    thread = new ManualIoEventLoop(null, Thread.currentThread(), NioIoHandler.newFactory(), clock);
    lane = newLane();
    for (int i = 0; i < 16; i++) {
      lane.growQuantum();
    }
    listener = ServerSocketChannel.open();
    listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  private ClientLane newLane() {
    ClientLane created = new ClientLane(thread, BUDGET, () -> clock.nanoTime() - pausedNanos);
    created.holdWhile(() -> isHeld);
    return created;
  }

  @AfterEach
  void close() throws IOException {
    for (Client client : clients) {
      client.socket.close();
    }
    listener.close();
    clients.forEach(client -> Dismissal.cutOff(client.channel));
    // Netty's shutdown would wait for the virtual clock.
    thread.runNow();
  }

  @Test
  void bytesKeepTheTimeOfTheirArrival() throws IOException {
    Client client = new Client();
    client.sendAndAwaitRead(1);
    clock.advance(3, SECONDS);
    client.sendAndAwaitRead(1);
    clock.advance(1, SECONDS);
    assertThat(ClientLane.isWaiting(client.channel)).isTrue();

    release();

    assertThat(client.waitsMillis).containsExactly(4_000L, 1_000L);
    assertThat(ClientLane.isWaiting(client.channel)).isFalse();
  }

  @Test
  void theFullestConnectionPausesWhileOthersAreReadAndLosesNothing() throws IOException {
    Client flood = new Client();
    flood.send(10 * BUDGET);
    runUntil(() -> !flood.channel.config().isAutoRead());

    new Client().sendAndAwaitRead(100);
    assertThat(flood.readBytes).isLessThanOrEqualTo(BUDGET / 2 + READ_BYTES);

    release();
    runUntil(() -> flood.handledBytes == 10 * BUDGET);
    assertThat(flood.channel.config().isAutoRead()).isTrue();
  }

  @Test
  void aCrowdStaysWithinTheBudgetAndClosingFreesIt() throws IOException {
    for (int i = 0; i < 10 * BUDGET / READ_BYTES; i++) {
      new Client().send(READ_BYTES);
    }
    runUntil(() -> clients.stream().allMatch(each -> ClientLane.isWaiting(each.channel)));
    List<Client> read = clients.stream().filter(each -> each.readBytes > 0).toList();
    assertThat(read).hasSize(BUDGET / READ_BYTES);

    read.forEach(each -> Dismissal.cutOff(each.channel));
    runUntil(() -> clients.stream().filter(each -> each.readBytes > 0).count() > read.size());
    release();

    runUntil(
        () -> clients.stream().allMatch(it -> read.contains(it) || it.handledBytes == READ_BYTES));
    assertThat(read).allMatch(each -> each.handledBytes == 0);
  }

  @Test
  void aSmallRequestOvertakesTheBacklogOfABusyConnection() throws IOException {
    Client busy = new Client();
    Client quiet = new Client();
    busy.sendAndAwaitRead(BUDGET / 4);
    quiet.sendAndAwaitRead(1);

    release();

    assertThat(quiet.waitsMillis).singleElement().matches(millis -> millis <= 8);
    assertThat(busy.handledBytes).isEqualTo(BUDGET / 4);
  }

  @Test
  void anEstablishedClientOvertakesTheFirstQuantaOfAHerd() throws IOException {
    Client old = new Client();
    for (int i = 0; i < 2; i++) {
      old.sendAndAwaitRead(1);
      release();
    }
    isHeld = true;
    for (int i = 0; i < 7; i++) {
      new Client().sendAndAwaitRead(1_000);
    }
    old.sendAndAwaitRead(1);

    release();

    assertThat(old.waitsMillis).last().matches(millis -> millis <= 1);
  }

  @Test
  void busyConnectionsAlternateByWholeQuantaHoweverSlowTheyAre() throws IOException {
    Client first = new Client();
    Client second = new Client();
    first.sendAndAwaitRead(ClientLane.QUANTUM_BYTES + 2_000);
    second.sendAndAwaitRead(ClientLane.QUANTUM_BYTES);

    release();

    assertThat(first.waitsMillis).containsExactly(0L, 4L, 16L);
    assertThat(second.waitsMillis).containsExactly(8L, 12L);
  }

  @Test
  void theFirstQuantaOfAProcessAreSmallAndGrowToTheFullSize() throws IOException {
    lane = newLane();
    Client client = new Client();
    client.nanosPerByte = 10_000;
    client.sendAndAwaitRead(READ_BYTES);

    release();

    // 512, 614, 736, 883 and 1,059 bytes, and then the rest.
    assertThat(client.waitsMillis).containsExactly(0L, 5L, 11L, 18L, 27L, 38L);
    for (int i = 0; i < 20; i++) {
      isHeld = true;
      client.sendAndAwaitRead(BUDGET / 4);
      release();
    }
    assertThat(lane.quantumBytes()).isEqualTo(ClientLane.QUANTUM_BYTES);
  }

  @Test
  void aCheapQuantumIsExtendedToAMillisecond() throws IOException {
    Client cheap = new Client();
    cheap.nanosPerByte = 100;
    cheap.sendAndAwaitRead(2 * ClientLane.QUANTUM_BYTES + 2_000);
    new Client().sendAndAwaitRead(ClientLane.QUANTUM_BYTES);

    release();

    assertThat(cheap.waitsMillis).containsExactly(0L, 0L, 0L, 1L, 9L);
  }

  @Test
  void aCheapQuantumIsNotExtendedOnceTheLoopIsBehind() throws IOException {
    Client cheap = new Client();
    cheap.nanosPerByte = 1;
    cheap.sendAndAwaitRead(2 * ClientLane.QUANTUM_BYTES);
    lane.holdWhile(() -> cheap.handledBytes > 0);

    release();

    assertThat(cheap.handledBytes).isEqualTo(ClientLane.QUANTUM_BYTES);
  }

  @Test
  void aConnectionThatGetsBusyWhileItWaitsDoesNotDelayTheQuietOnes() throws IOException {
    List<Client> busy = List.of(new Client(), new Client());
    for (Client client : busy) {
      client.sendAndAwaitRead(1);
      client.sendAndAwaitRead(ClientLane.QUANTUM_BYTES);
    }
    Client quiet = new Client();
    quiet.sendAndAwaitRead(1);

    release();

    assertThat(quiet.waitsMillis).singleElement().matches(millis -> millis <= 8);
  }

  @Test
  void smallReadsAreNotChargedForTheirLargeBuffers() throws IOException {
    Client client = new Client();
    for (int i = 0; i < BUDGET / READ_BYTES; i++) {
      client.sendAndAwaitRead(1);
      assertThat(client.channel.config().isAutoRead()).isTrue();
    }
  }

  @Test
  void aMemberOvertakesNoneOfItsOwnBytesAndThenNeverWaits() throws IOException {
    Client member = new Client();
    member.sendAndAwaitRead(5_000);
    ClientLane.prioritize(member.channel);

    member.sendAndAwaitRead(1);
    member.sendAndAwaitRead(1);

    assertThat(member.handledBytes).isEqualTo(5_002);
  }

  @Test
  void everyKindOfWorkHasItsShareBesideACrowdOfEachOther() {
    isHeld = false;
    List<ClientLane.Share> shares =
        List.of(lane.tasks, lane.reads, lane.hellos, lane.setups, lane.quiet, lane.busy);
    for (ClientLane.Share crowded : shares) {
      long start = clock.nanoTime();
      List<Long> waitsMillis = new ArrayList<>();
      for (int i = 0; i < 2_000; i++) {
        crowded.add(() -> clock.advance(1, MILLISECONDS));
      }
      shares.stream()
          .filter(share -> share != crowded)
          .forEach(it -> it.add(() -> waitsMillis.add((clock.nanoTime() - start) / 1_000_000)));

      runUntil(() -> clock.nanoTime() - start == SECONDS.toNanos(2));

      assertThat(waitsMillis).hasSize(5).allMatch(millis -> millis <= 1);
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 2", "30, 30", "50, 50", "500, 50"})
  void aSliceGetsTheCpuTimeThatTheNodeHasTaken(int nodeMillis, int sliceMillis) {
    assertThat(servedBeforeTurns(lane, 1, 4, nodeMillis))
        .startsWith(2, 2 + sliceMillis, 2 + 2 * sliceMillis);
  }

  @ParameterizedTest
  @CsvSource({"2, 0, 5", "2, 80, 1", "5, 4, 2", "20, 80, 1", "50, 4, 1"})
  void aLongTurnEarnsOnlyOneBatchOrTenMilliseconds(int batchMillis, int pauseMillis, int batches) {
    assertThat(servedBeforeTurns(lane.busy::add, batchMillis, pauseMillis, 50))
        .startsWith(1, 1 + batches, 1 + 2 * batches);
  }

  @Test
  void aBatchDoesNotShortenLaterSlices() {
    lane.busy.add(() -> {});
    release();

    assertThat(servedBeforeTurns(lane, 1, 4, 30)).startsWith(2, 32, 62);
  }

  @Test
  void aFullSliceStillGetsTwoMillisecondsOfCpuTime() {
    assertThat(servedBeforeTurns(lane.busy::add, 0.5, 80, 50)).startsWith(4, 8, 12);
  }

  @Test
  void batchesOfTheClientPortAlsoShortenASlice() {
    Relay relay = new Relay(null, lane, List.of());
    Relay.Link link = relay.new Link(new ClientLane(thread, BUDGET), Long.MAX_VALUE);
    Executor asFullBatch = work -> link.toLoop(work, 1 << 20);

    assertThat(servedBeforeTurns(asFullBatch, 5, 80, 50)).startsWith(1, 2, 3);
  }

  /** As under a CPU quota, each piece of work is followed by a pause. */
  private List<Integer> servedBeforeTurns(
      Executor queue, double workMillis, int pauseMillis, int nodeMillis) {
    isHeld = false;
    AtomicInteger served = new AtomicInteger();
    List<Integer> servedBeforeTurns = new ArrayList<>();
    AtomicBoolean isTurnDue = new AtomicBoolean();
    Runnable turn =
        () -> {
          isTurnDue.set(false);
          servedBeforeTurns.add(served.get());
          clock.advance(nodeMillis, MILLISECONDS);
        };
    for (int i = 0; i < 200; i++) {
      queue.execute(() -> {
        clock.advance(Math.round(1000 * (workMillis + pauseMillis)), MICROSECONDS);
        pausedNanos += MILLISECONDS.toNanos(pauseMillis);
        served.incrementAndGet();
        if (!isTurnDue.getAndSet(true)) {
          thread.execute(turn);
        }
      });
    }

    runUntil(() -> served.get() == 200);
    return servedBeforeTurns;
  }

  @Test
  void oneLongTaskDoesNotStarveItsShare() {
    List<Long> sentMillis = new ArrayList<>();
    lane.execute(() -> clock.advance(500, MILLISECONDS));
    lane.execute(() -> sentMillis.add(clock.nanoTime() / 1_000_000));
    for (int i = 0; i < 500; i++) {
      lane.busy.add(() -> clock.advance(1, MILLISECONDS));
    }

    release();

    assertThat(sentMillis).containsExactly(510L);
  }

  @Test
  void theMessagesOfATurnAreSentBeforeTheNextSlice() {
    List<String> order = new ArrayList<>();
    Runnable turn = () -> thread.execute(() -> order.add("messages"));
    lane.execute(() -> {
      clock.advance(2, MILLISECONDS);
      thread.execute(turn);
    });
    lane.execute(() -> order.add("next slice"));

    runUntil(() -> order.size() == 2);

    assertThat(order).containsExactly("messages", "next slice");
  }

  private void release() {
    isHeld = false;
    lane.wake();
    thread.runNow();
  }

  private void runUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      assertThat(Thread.interrupted()).as("the test has timed out").isFalse();
      clients.forEach(Client::flush);
      thread.runNow();
    }
  }

  /** Both ends of a connection. The bytes count upward, and the handler checks their order. */
  private final class Client extends ChannelInboundHandlerAdapter {
    final SocketChannel socket = SocketChannel.open(listener.getLocalAddress());
    final Channel channel = new NioSocketChannel(listener.accept());
    final List<Long> waitsMillis = new ArrayList<>();
    long nanosPerByte = 1_000;
    int readBytes;
    int handledBytes;
    private int sentBytes;
    private ByteBuffer unsent = ByteBuffer.allocate(0);

    Client() throws IOException {
      socket.configureBlocking(false);
      ConnectionLoop loop = new ConnectionLoop(lane);
      channel
          .config()
          .setRecvByteBufAllocator(new FixedRecvByteBufAllocator(READ_BYTES).maxMessagesPerRead(1));
      channel.pipeline().addLast(new Counter(), loop.beginHttp2(), this);
      runUntil(loop.register(channel)::isSuccess);
      clients.add(this);
    }

    void send(int bytes) {
      unsent = ByteBuffer.allocate(bytes);
      for (int i = 0; i < bytes; i++) {
        unsent.put(i, (byte) (sentBytes++ % 251));
      }
    }

    void sendAndAwaitRead(int bytes) {
      send(bytes);
      runUntil(() -> readBytes == sentBytes);
    }

    void flush() {
      try {
        if (unsent.hasRemaining()) {
          socket.write(unsent);
        }
      } catch (IOException failure) {
        throw new AssertionError(failure);
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      waitsMillis.add((clock.nanoTime() - ConnectionLoop.arrivalNanos(channel)) / 1_000_000);
      clock.advance(bytes.readableBytes() * nanosPerByte, NANOSECONDS);
      while (bytes.isReadable() && bytes.readByte() == (byte) (handledBytes % 251)) {
        handledBytes++;
      }
      bytes.release();
    }

    private final class Counter extends ChannelInboundHandlerAdapter {
      @Override
      public void channelRead(ChannelHandlerContext context, Object bytes) {
        readBytes += ((ByteBuf) bytes).readableBytes();
        context.fireChannelRead(bytes);
      }
    }
  }
}
