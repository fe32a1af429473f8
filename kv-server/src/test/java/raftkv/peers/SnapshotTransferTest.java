package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.errors.Refusal;
import raftkv.net.TestPorts;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotAnswer;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotSink;
import raftkv.ports.SnapshotSource;
import raftkv.ports.StateHash;
import raftkv.ports.Transport.Delivery;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.LogPosition;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.raft.SnapshotMeta;

/** Sends snapshots between two real transports on loopback sockets. */
@Timeout(60)
class SnapshotTransferTest {
  private static final ClusterId RED = new ClusterId(1, 1);
  private static final int PIECE = TestLink.LIMITS.snapshotPieceBytes();

  /** More than a receiver requests ahead, so a sink that holds keeps the transfer in flight. */
  private static final int BEYOND_WINDOW = (2 * OutgoingSnapshot.PIECES_PER_READ + 1) * PIECE;

  private final int port1 = TestPorts.next();
  private final int port2 = TestPorts.next();
  private final List<TestLink> open = new ArrayList<>();
  private final Sink sink = new Sink();
  private TestLink one;
  private TestLink two;

  /** Reads from memory, and records the offset. */
  private static class Source implements SnapshotSource {
    final byte[] content;
    final AtomicLong readTo = new AtomicLong();

    Source(int size) {
      content = new byte[size];
      new Random(size).nextBytes(content);
    }

    @Override
    public void read(long offset, int maxBytes, Consumer<@Nullable Bytes> piece) {
      int size = (int) Math.min(maxBytes, content.length - offset);
      readTo.set(offset + size);
      piece.accept(Bytes.wrap(content, (int) offset, size));
    }

    @Override
    public Refusal failure() {
      return Refusal.notReady("replacing a damaged snapshot");
    }

    @Override
    public void close() {}
  }

  /** Stores the pieces. Asks for the next one at once, unless it was told to wait. */
  private static final class Sink implements SnapshotSink {
    final ByteArrayOutputStream content = new ByteArrayOutputStream();
    final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    volatile boolean holds;
    volatile boolean answer = true;

    @Override
    public void take(Bytes piece, Runnable next) {
      events.add("piece " + piece.length());
      content.writeBytes(piece.toByteArray());
      if (!holds) {
        next.run();
      }
    }

    @Override
    public void finish(Consumer<Boolean> delivered) {
      events.add("finished");
      delivered.accept(answer);
    }

    @Override
    public void abandon() {
      events.add("abandoned");
    }

    String next() throws InterruptedException {
      return String.valueOf(events.poll(20, TimeUnit.SECONDS));
    }

    void awaitAbandoned() throws InterruptedException {
      String event = next();
      while (event.startsWith("piece")) {
        event = next();
      }
      assertThat(event).isEqualTo("abandoned");
    }
  }

  @BeforeEach
  void connect() throws Exception {
    one = node(1, TestLink.LIMITS);
    two = node(2, TestLink.LIMITS);
    assertThat(one.nextEvent()).isEqualTo("established 2");
    assertThat(two.nextEvent()).isEqualTo("established 1");
    two.onSnapshot = answer -> answer.accept(new SnapshotAnswer.Take(sink));
  }

  @AfterEach
  void closeAll() {
    open.forEach(TestLink::close);
    assertThat(one.failures).isEmpty();
    assertThat(two.failures).isEmpty();
  }

  @Test
  void arrivesPieceByPieceAsItWas() throws Exception {
    Source source = new Source(3 * PIECE + 123);

    CompletableFuture<Boolean> done = send(source, 7);

    assertThat(done.get(20, TimeUnit.SECONDS)).isTrue();
    assertThat(two.nextEvent()).isEqualTo("offered 1@7 " + file(source));
    assertThat(sink.events)
        .containsExactly(
            "piece " + PIECE, "piece " + PIECE, "piece " + PIECE, "piece 123", "finished");
    assertThat(sink.content.toByteArray()).isEqualTo(source.content);
  }

  @Test
  void isNotDeliveredUntilTheReceiverSaysSo() throws Exception {
    sink.answer = false;

    assertThat(send(new Source(10), 7).get(20, TimeUnit.SECONDS)).isFalse();
    assertThat(sink.events).containsExactly("piece 10", "finished");
  }

  @Test
  void isNotSentToOneThatHasItOrDeclines() throws Exception {
    Source source = new Source(10);
    two.onSnapshot = answer -> answer.accept(new SnapshotAnswer.Have());
    assertThat(send(source, 7).get(20, TimeUnit.SECONDS)).isTrue();
    two.onSnapshot = answer -> answer.accept(new SnapshotAnswer.Declined("busy"));
    assertThat(send(source, 7).get(20, TimeUnit.SECONDS)).isFalse();

    assertThat(source.readTo).hasValue(0);
  }

  @Test
  void aReceiverThatRunsOutOfSpaceEndsTheTransferAndSaysHowMuchIsMissing() throws Exception {
    CompletableFuture<Consumer<SnapshotAnswer>> answers = new CompletableFuture<>();
    two.onSnapshot = answers::complete;
    sink.holds = true;
    CompletableFuture<Delivery> done = deliver(new Source(BEYOND_WINDOW), 7);
    answers.get(20, TimeUnit.SECONDS).accept(new SnapshotAnswer.Take(sink));
    assertThat(sink.next()).isEqualTo("piece " + PIECE);

    answers.get().accept(new SnapshotAnswer.Declined("disk full", 123));

    assertThat(done.get(20, TimeUnit.SECONDS)).isEqualTo(new Delivery(false, 123));
  }

  /** A slow disk of the receiver stops the sender; Raft messages are not delayed by that. */
  @Test
  void slowReceiverStopsTheSenderAndDelaysNoMessage() throws Exception {
    one.close();
    open.remove(one);
    one = node(1, TestLink.limits(1L << 40, TestLink.LIMITS.snapshotPatienceNanos()));
    assertThat(one.nextEvent()).isEqualTo("established 2");
    sink.holds = true;
    Source source = new Source(48 << 20);
    CompletableFuture<Boolean> done = send(source, 7);
    assertThat(sink.next()).isEqualTo("piece " + PIECE);

    for (int i = 1; i <= 300; i++) {
      one.send(2, new PeerMessage.Digest(i, new StateHash(i, i)));
      assertThat(two.nextMessage()).isEqualTo(new PeerMessage.Digest(i, new StateHash(i, i)));
    }

    assertThat(source.readTo.get()).isLessThan(16 << 20);
    assertThat(done).isNotDone();
  }

  @Test
  void isNotSentFasterThanAllowed() throws Exception {
    PeerSettings.Limits d = TestLink.LIMITS;
    one.close();
    open.remove(one);
    one = node(1, TestLink.limits(1 << 20, d.snapshotPatienceNanos()));
    assertThat(one.nextEvent()).isEqualTo("established 2");
    long begun = System.nanoTime();

    assertThat(send(new Source(3 * PIECE), 7).get(20, TimeUnit.SECONDS)).isTrue();

    assertThat(System.nanoTime() - begun).isGreaterThan(500_000_000L);
  }

  @Tag("long")
  @Test
  void isAbandonedWhenTheReceiverMakesNoProgress() throws Exception {
    one.close();
    open.remove(one);
    one = node(1, TestLink.limits(64 << 20, 5_000_000_000L));
    assertThat(one.nextEvent()).isEqualTo("established 2");
    sink.holds = true;

    assertThat(send(new Source(BEYOND_WINDOW), 7).get(20, TimeUnit.SECONDS)).isFalse();
    sink.awaitAbandoned();
  }

  @Test
  void isOneAtATime() throws Exception {
    sink.holds = true;
    CompletableFuture<Boolean> first = send(new Source(BEYOND_WINDOW), 7);
    assertThat(sink.next()).isEqualTo("piece " + PIECE);

    assertThat(send(new Source(10), 7).get(20, TimeUnit.SECONDS)).isFalse();
    assertThat(first).isNotDone();
  }

  @Test
  void endsOnBothSidesWhenItIsAbandoned() throws Exception {
    sink.holds = true;
    CompletableFuture<Boolean> done = send(new Source(BEYOND_WINDOW), 7);
    assertThat(sink.next()).isEqualTo("piece " + PIECE);

    one.loop.execute(() -> one.transport.abandonSnapshot(new NodeId(2)));

    assertThat(done.get(20, TimeUnit.SECONDS)).isFalse();
    sink.awaitAbandoned();
  }

  @Test
  void endsWithTheLinkWhenTheReceiverDies() throws Exception {
    sink.holds = true;
    CompletableFuture<Boolean> done = send(new Source(BEYOND_WINDOW), 7);
    assertThat(sink.next()).isEqualTo("piece " + PIECE);

    two.close();

    assertThat(done.get(20, TimeUnit.SECONDS)).isFalse();
  }

  @Test
  void isAbandonedWhenTheSenderDies() throws Exception {
    sink.holds = true;
    var _ = send(new Source(BEYOND_WINDOW), 7);
    assertThat(sink.next()).isEqualTo("piece " + PIECE);

    one.close();

    sink.awaitAbandoned();
  }

  @Test
  void unreadableFileIsNotSent() throws Exception {
    Source source =
        new Source(2 * OutgoingSnapshot.PIECES_PER_READ * PIECE) {
          @Override
          public void read(long offset, int maxBytes, Consumer<@Nullable Bytes> piece) {
            if (offset > 0) {
              piece.accept(null);
            } else {
              super.read(offset, maxBytes, piece);
            }
          }
        };

    assertThat(send(source, 7).get(20, TimeUnit.SECONDS)).isFalse();
    sink.awaitAbandoned();
  }

  @Test
  void fileThatIsShorterThanOfferedIsNotDelivered() throws Exception {
    Source source = new Source(100);
    CompletableFuture<Delivery> done = new CompletableFuture<>();
    SnapshotFile longer = new SnapshotFile(file(source).meta(), file(source).hash(), 101);

    one.loop.execute(
        () -> one.transport.sendSnapshot(new NodeId(2), 7, longer, source, done::complete));

    assertThat(done.get(20, TimeUnit.SECONDS)).isEqualTo(Delivery.FAILED);
    sink.awaitAbandoned();
  }

  private TestLink node(int self, PeerSettings.Limits limits) {
    Map<Integer, Integer> peers = self == 1 ? Map.of(2, port2) : Map.of(1, port1);
    int port = self == 1 ? port1 : port2;
    TestLink link =
        new TestLink(TestLink.settings(self, System.nanoTime(), peers, limits), port, RED);
    open.add(link);
    return link.start();
  }

  private CompletableFuture<Boolean> send(Source source, long term) {
    return deliver(source, term).thenApply(Delivery::delivered);
  }

  private CompletableFuture<Delivery> deliver(Source source, long term) {
    CompletableFuture<Delivery> done = new CompletableFuture<>();
    one.loop.execute(() ->
        one.transport.sendSnapshot(new NodeId(2), term, file(source), source, done::complete));
    return done;
  }

  private static SnapshotFile file(Source source) {
    Membership membership =
        new Membership(
            RED,
            List.of(
                new Membership.Named(new NodeId(1), new Incarnation(1, 2), false),
                new Membership.Named(new NodeId(2), new Incarnation(3, 4), true)),
            new Roster(
                900,
                List.of(
                    new Roster.Member(new NodeId(1), "kv1:9001", false),
                    new Roster.Member(new NodeId(2), "kv2:9001", false),
                    new Roster.Member(new NodeId(4), "kv4:9001", true)),
                List.of(new Roster.Removal(new NodeId(3), 812))));
    return new SnapshotFile(
        new SnapshotMeta(new LogPosition(1_024, 5), membership),
        new StateHash(8, 9),
        source.content.length);
  }
}
