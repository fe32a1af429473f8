package raftkv.testing;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A TCP port that stays free while its node is stopped. It lies below the ephemeral range, so no
 * outgoing connection takes it. The UDP port of the same number is held as a lock, which keeps away
 * the clusters of this and other JVMs.
 */
@SuppressWarnings(
    "AddressSelection") // The nodes listen on this address, also where Java prefers IPv6.
final class ReservedPort implements AutoCloseable {
  static final String HOST = "127.0.0.1";

  private static final int FIRST = 29_500;
  private static final int COUNT = 1_500;

  final int number;
  private final DatagramSocket lock;

  private ReservedPort(int number) throws SocketException {
    this.number = number;
    this.lock = new DatagramSocket(new InetSocketAddress(HOST, number));
  }

  /** Reserves a random free port. */
  static ReservedPort any() {
    return from(FIRST + ThreadLocalRandom.current().nextInt(COUNT));
  }

  /** Reserves the first free port from that one on. */
  static ReservedPort from(int first) {
    SocketException last = null;
    for (int i = 0; i < COUNT; i++) {
      try {
        ReservedPort port = new ReservedPort(FIRST + (first - FIRST + i) % COUNT);
        if (port.isFree()) {
          return port;
        }
        port.close();
      } catch (SocketException reserved) {
        last = reserved;
      }
    }
    throw new IllegalStateException(
        "no free port on " + HOST + " from " + FIRST + " to " + (FIRST + COUNT - 1), last);
  }

  /** Whether nothing listens on the port. */
  boolean isFree() {
    try (ServerSocket probe = new ServerSocket(number, 1, InetAddress.getByName(HOST))) {
      return probe.isBound();
    } catch (IOException taken) {
      return false;
    }
  }

  @Override
  public void close() {
    lock.close();
  }
}
