package raftkv.server;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import raftkv.address.NodeAddress;
import raftkv.command.UsageException;

/** Parses the addresses and ports in the options. Every mistake is a {@link UsageException}. */
final class Addresses {
  /** The host of a port without a host: this machine. */
  static final String LOOPBACK = "127.0.0.1";

  private Addresses() {}

  static void checkPort(int port) {
    if (port < 1 || port > NodeAddress.MAX_PORT) {
      throw new UsageException(
          "port " + port + " is out of range: use 1 to " + NodeAddress.MAX_PORT);
    }
  }

  static boolean isBarePort(String text) {
    return text.chars().allMatch(c -> c >= '0' && c <= '9');
  }

  static int parsePort(String digits) {
    try {
      int port = Integer.parseInt(digits);
      checkPort(port);
      return port;
    } catch (NumberFormatException notNumeric) {
      throw new UsageException("'" + digits + "' is not a port number");
    }
  }

  /** Parses {@code host:port}, in every form that {@link NodeAddress#parse} accepts. */
  static NodeAddress parse(String option, String text) {
    return orUsageException(option + ": ", () -> NodeAddress.parse(text));
  }

  /** Parses {@code host} or {@code host:port}. */
  static NodeAddress parse(String option, String text, int defaultPort) {
    return orUsageException(option + ": ", () -> NodeAddress.parse(text, defaultPort));
  }

  /** Parses an address to listen on, which has no port. */
  static String parseHost(String text) {
    return orUsageException(
        "--listen takes an address without a port: ", () -> NodeAddress.host(text));
  }

  /** The name of this machine. */
  static String hostName() {
    try {
      // Java's own method also resolves the name, which may take seconds or fail.
      Path kernel = Path.of("/proc/sys/kernel/hostname");
      return NodeAddress.host(
          Files.isReadable(kernel)
              ? Files.readAllLines(kernel).stream().findFirst().orElse("")
              : InetAddress.getLocalHost().getHostName());
    } catch (IOException | IllegalArgumentException unusable) {
      // The leader refuses a loopback address from a remote joiner, and asks for --advertise.
      return LOOPBACK;
    }
  }

  private static <T> T orUsageException(String prefix, Supplier<T> parser) {
    try {
      return parser.get();
    } catch (IllegalArgumentException wrong) {
      throw new UsageException(prefix + wrong.getMessage());
    }
  }
}
