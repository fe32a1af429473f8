package raftkv.e2e.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/**
 * Hands out each port once. A test JVM claims a block of ports by holding the first one until it
 * exits, so no other test JVM takes a port whose node is starting or down.
 */
final class Ports {
  private static final int FIRST = 11_000;

  /** Below the ports of {@code bin/make-archives} and the kernel's ephemeral ports. */
  private static final int END = 20_000;

  private static final int BLOCK = 100;
  private static final List<ServerSocket> CLAIMS = new ArrayList<>();

  private static int next = FIRST;

  private Ports() {}

  static synchronized int take() {
    while (next < END) {
      int port = next++;
      if (port % BLOCK != 0) {
        if (isFree(port)) {
          return port;
        }
      } else if (!claim(port)) {
        next = port + BLOCK;
      }
    }
    throw new IllegalStateException(
        "no free port below " + END + "; this JVM holds " + CLAIMS.size() + " blocks");
  }

  private static boolean claim(int port) {
    try {
      CLAIMS.add(listen(port));
      return true;
    } catch (IOException taken) {
      return false;
    }
  }

  private static boolean isFree(int port) {
    try (ServerSocket probe = listen(port)) {
      return probe.isBound();
    } catch (IOException taken) {
      return false;
    }
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
