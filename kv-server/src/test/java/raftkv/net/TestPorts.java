package raftkv.net;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.jspecify.annotations.Nullable;

/**
 * Loopback ports that stay free until a test binds them, and while it restarts a node. They lie
 * below the ephemeral range, so no outgoing connection takes them. Each test process reserves a
 * block by holding its first port.
 */
public final class TestPorts {
  private static final int FIRST = 31_100;
  private static final int END = 32_700;
  private static final int BLOCK_SIZE = 100;
  private static final ServerSocket RESERVATION = reserveBlock();

  private static int offset;

  private TestPorts() {}

  /** Returns the next free port of this process's block, round-robin. */
  public static synchronized int next() {
    for (int attempt = 1; attempt < BLOCK_SIZE; attempt++) {
      offset = offset % (BLOCK_SIZE - 1) + 1;
      try (ServerSocket probe = tryBind(RESERVATION.getLocalPort() + offset)) {
        if (probe != null) {
          return probe.getLocalPort();
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    throw new IllegalStateException("no free port in the block at " + RESERVATION.getLocalPort());
  }

  private static ServerSocket reserveBlock() {
    for (int port = FIRST; port < END; port += BLOCK_SIZE) {
      ServerSocket reservation = tryBind(port);
      if (reservation != null) {
        return reservation;
      }
    }
    throw new IllegalStateException("no free block of ports from " + FIRST + " to " + END);
  }

  private static @Nullable ServerSocket tryBind(int port) {
    try {
      return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    } catch (IOException taken) {
      return null;
    }
  }
}
