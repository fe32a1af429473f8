package raftkv.e2e.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;

/** A mistyped address: a port that refuses connections. It is bound, so no other test gets it. */
public final class ClosedPort implements AutoCloseable {
  private final Socket socket = new Socket();

  /** Reserves a port on the loopback address. */
  public ClosedPort() throws IOException {
    socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
  }

  /** The address as {@code host:port}. */
  public String endpoint() {
    return "127.0.0.1:" + socket.getLocalPort();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
