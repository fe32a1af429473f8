package raftkv.address;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Where a node listens.
 *
 * @param host a name or an address, without brackets
 * @param port 1 to 65,535
 */
public record NodeAddress(String host, int port) {
  /** The highest port there is. */
  public static final int MAX_PORT = 65_535;

  private static final int MAX_HOST_CHARACTERS = 253;
  private static final int MAX_SHOWN_CHARACTERS = 80;

  /**
   * Reads {@code host:port}, the host in brackets if it has colons itself. Blanks around it are
   * ignored, and so is a scheme such as {@code http://}, {@code https://} or {@code dns:///}. A
   * caller that connects without TLS also calls {@link #checkPlaintext}.
   *
   * @throws IllegalArgumentException with a sentence for the user
   */
  public static NodeAddress parse(String text) {
    String address = withoutScheme(text.strip(), text);
    int colon = address.lastIndexOf(':');
    // In [::1] the last colon belongs to the host.
    if (colon < 0 || colon < address.lastIndexOf(']')) {
      throw new IllegalArgumentException(
          shown(text) + " needs a port from 1 to " + MAX_PORT + ", as in localhost:9001");
    }
    String host = address.substring(0, colon);
    if (host.indexOf(':') >= 0 && !host.startsWith("[")) {
      throw new IllegalArgumentException(
          shown(text) + " is not host:port: write [" + host + "] for that host");
    }
    int port = port(address.substring(colon + 1), text);
    return new NodeAddress(host(host, text), port);
  }

  /**
   * Like {@link #parse(String)}, but also reads a host alone.
   *
   * @throws IllegalArgumentException with a sentence for the user
   */
  public static NodeAddress parse(String text, int defaultPort) {
    boolean hasPort = text.contains("://") || text.strip().matches("(.*\\]|[^:]*):[^:]*");
    return hasPort ? parse(text) : new NodeAddress(host(text), defaultPort);
  }

  /** Whether a host stands for all interfaces of a machine, which cannot be dialled. */
  public static boolean isWildcard(String host) {
    return host.equals("0.0.0.0") || host.equals("::");
  }

  /** Whether this address reaches only the machine that dials it. No name is resolved. */
  public boolean isLoopback() {
    return host.matches("(?i)localhost\\.?|127(\\.[0-9]+){3}|[0:]*:0*1");
  }

  /**
   * Checks that no address in these lists asks for TLS, so that {@code https://} never results in a
   * plaintext connection.
   *
   * @throws IllegalArgumentException with a sentence for the user
   */
  public static void checkPlaintext(Iterable<String> lists) {
    for (String address : items(lists)) {
      if (address.contains("://") && address.matches("(?i).*(https|grpcs|tls)://.*")) {
        throw new IllegalArgumentException(
            shown(address) + " requires TLS, but no CA certificate is configured (--tls-ca)");
      }
    }
  }

  /** The items of a list with commas, without blanks around them; empty ones are left out. */
  public static List<String> items(Iterable<String> lists) {
    List<String> items = new ArrayList<>();
    for (String list : lists) {
      for (String item : list.split(",", -1)) {
        if (!item.isBlank()) {
          items.add(item.strip());
        }
      }
    }
    return items;
  }

  /**
   * Reads a host alone: a name or a number, with or without brackets.
   *
   * @throws IllegalArgumentException with a sentence for the user
   */
  public static String host(String text) {
    return host(text.strip(), text);
  }

  private static String host(String given, String whole) {
    boolean bracketed = given.startsWith("[") && given.endsWith("]");
    String host = bracketed ? given.substring(1, given.length() - 1) : given;
    if (host.isEmpty()) {
      throw new IllegalArgumentException(shown(whole) + " has no host");
    }
    boolean valid = (bracketed || host.indexOf(':') >= 0) ? isIpv6(host) : isName(host);
    if (!valid) {
      throw new IllegalArgumentException(
          shown(whole) + " has an invalid host: '" + cut(host) + "'");
    }
    return host;
  }

  /** What a resolver may know: underscores, digits alone, and a dot at the end included. */
  private static boolean isName(String host) {
    return host.codePoints().allMatch(c -> Character.isLetterOrDigit(c) || "-_.".indexOf(c) >= 0)
        && !host.isEmpty()
        && host.length() <= MAX_HOST_CHARACTERS
        && !host.startsWith(".")
        && !host.contains("..");
  }

  private static boolean isIpv6(String host) {
    int zone = host.indexOf('%');
    String number = zone < 0 ? host : host.substring(0, zone);
    boolean digits =
        number.chars().allMatch(c -> Character.digit(c, 16) >= 0 || ":.".indexOf(c) >= 0);
    if (!digits || number.indexOf(':') < 0 || (zone >= 0 && !isName(host.substring(zone + 1)))) {
      return false;
    }
    try {
      // Of a number in brackets nobody is asked.
      return InetAddress.getByName("[" + number + "]") != null;
    } catch (UnknownHostException malformed) {
      return false;
    }
  }

  private static int port(String digits, String whole) {
    if (digits.matches("[0-9]{1,9}")) {
      int port = Integer.parseInt(digits);
      if (port >= 1 && port <= MAX_PORT) {
        return port;
      }
    }
    throw new IllegalArgumentException(
        shown(whole) + " needs a port from 1 to " + MAX_PORT + ", as in localhost:9001");
  }

  private static String withoutScheme(String address, String whole) {
    int end = address.indexOf("://");
    if (end < 0) {
      return address;
    }
    String scheme = address.substring(0, end).toLowerCase(Locale.ROOT);
    String rest = address.substring(end + 3);
    return switch (scheme) {
      case "http", "grpc", "tcp", "https", "grpcs", "tls" ->
          rest.endsWith("/") ? rest.substring(0, rest.length() - 1) : rest;
      // dns://SERVER/host:port, and the server is mostly left out.
      case "dns" -> rest.substring(rest.indexOf('/') + 1);
      default ->
          throw new IllegalArgumentException(
              shown(whole) + " is not host:port: omit " + cut(scheme) + "://");
    };
  }

  private static String shown(String text) {
    return "'" + cut(text.strip()) + "'";
  }

  private static String cut(String text) {
    return text.length() <= MAX_SHOWN_CHARACTERS
        ? text
        : text.substring(0, MAX_SHOWN_CHARACTERS) + "...";
  }

  @Override
  public String toString() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }
}
