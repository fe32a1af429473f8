package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.ports.PeerMessage;
import raftkv.raft.Bytes;

/** A message that takes longer to arrive than a link may be silent (ADR 112). */
@Tag("long")
@Timeout(60)
class ThinLinkTest {
  /** The link carries 8 KiB in this time, so the message takes at least 2.5 s. */
  private static final long PIECE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final int MESSAGE_BYTES = 1 << 20;
  private static final long PING_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int PINGS_UNANSWERED = 30;

  private final TwoNodes nodes = new TwoNodes();

  @AfterEach
  void closeAll() throws Exception {
    nodes.closeAll();
  }

  @Test
  void theReceiverReportsItsProgressAndTheLinkStays() throws Exception {
    nodes.one.close();
    TestLink two = start(2, nodes.port2, 1, nodes.port1);
    TestLink one = start(1, nodes.port1, 2, thinLinkTo(nodes.port2));
    assertThat(one.nextEvent()).isEqualTo("established 2");
    one.send(2, new PeerMessage.DigestWanted(1));
    assertThat(two.nextMessage()).isNotNull();
    assertThat(two.arrivals).hasValue(0);

    one.send(2, new PeerMessage.ValueResponse(1, List.of(Bytes.wrap(new byte[MESSAGE_BYTES]))));

    assertThat(two.nextMessage()).isInstanceOf(PeerMessage.ValueResponse.class);
    assertThat(two.arrivals).hasValueGreaterThan(10);
    assertThat(one.events).isEmpty();
  }

  private TestLink start(int self, int port, int peer, int peerPort) {
    PeerSettings.Limits usual = TestLink.LIMITS;
    PeerSettings.Limits limits =
        new PeerSettings.Limits(
            usual.inboundMessageBytes(),
            usual.queuedBytes(),
            usual.connectNanos(),
            usual.redialNanos(),
            usual.slowRedialNanos(),
            PING_NANOS,
            PINGS_UNANSWERED,
            usual.snapshotPieceBytes(),
            usual.snapshotBytesPerSecond(),
            usual.snapshotPatienceNanos());
    PeerSettings settings = TestLink.settings(self, self, Map.of(peer, peerPort), limits);
    return nodes.started(new TestLink(settings, port, TwoNodes.RED));
  }

  /** Returns the port of a relay for one connection. */
  private int thinLinkTo(int port) throws IOException {
    ServerSocket relay = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    nodes.closeLater(relay);
    inBackground(() -> {
      try (Socket near = relay.accept();
          Socket far = new Socket(relay.getInetAddress(), port)) {
        inBackground(() -> far.getInputStream().transferTo(near.getOutputStream()));
        byte[] piece = new byte[8 << 10];
        for (int size; (size = near.getInputStream().read(piece)) > 0; ) {
          far.getOutputStream().write(piece, 0, size);
          LockSupport.parkNanos(PIECE_NANOS * size / piece.length);
        }
      }
    });
    return relay.getLocalPort();
  }

  private interface Transfer {
    void run() throws IOException;
  }

  private static void inBackground(Transfer transfer) {
    Thread thread =
        new Thread(() -> {
          try {
            transfer.run();
          } catch (IOException closed) {
            // One side has closed its socket, which ends the relay.
          }
        });
    thread.setDaemon(true);
    thread.start();
  }
}
