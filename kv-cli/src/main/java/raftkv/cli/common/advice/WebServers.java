package raftkv.cli.common.advice;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Optional;
import raftkv.address.NodeAddress;
import raftkv.client.Address;

/**
 * Finds an endpoint that speaks only HTTP/1, such as a node's status page. gRPC reports just the
 * last address that it has tried, which for {@code localhost} is a refused connection to {@code
 * ::1}.
 */
final class WebServers {
  private static final int TIMEOUT_MILLIS = 500;

  /** How gRPC opens a connection, so a node takes this for any other client. */
  private static final String HTTP2_PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

  private static final String HTTP1 = "HTTP/1";

  private WebServers() {}

  static Optional<Address> firstOf(List<String> endpoints) {
    return NodeAddress.items(endpoints).stream()
        .map(Address::parse)
        .filter(WebServers::respondsWithHttp1)
        .findFirst();
  }

  private static boolean respondsWithHttp1(Address address) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(address.host(), address.port()), TIMEOUT_MILLIS);
      socket.setSoTimeout(TIMEOUT_MILLIS);
      socket.getOutputStream().write(HTTP2_PREFACE.getBytes(US_ASCII));
      return new String(socket.getInputStream().readNBytes(HTTP1.length()), US_ASCII).equals(HTTP1);
    } catch (IOException noResponse) {
      return false;
    }
  }
}
