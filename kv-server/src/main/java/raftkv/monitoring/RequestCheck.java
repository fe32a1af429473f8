package raftkv.monitoring;

import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.net.http.Request;

/**
 * Refuses what a web page in somebody's browser could send. Such a page reaches a port of its
 * visitor's machine, and can give its own host name the address of that port. So the {@code Host}
 * has to be an address or a known name, and the {@code Origin} has to be this port. Only HTTP/1.0
 * clients, which browsers are not, can omit the {@code Host}.
 */
final class RequestCheck {
  private static final Pattern ADDRESS =
      Pattern.compile("\\[[0-9a-f:.%]+]|[0-9]{1,3}(\\.[0-9]{1,3}){3}");

  private final Set<String> names;

  /**
   * Creates the check.
   *
   * @param names the names of this machine; {@code localhost} is always one
   */
  RequestCheck(Set<String> names) {
    this.names = new TreeSet<>();
    names.forEach(name -> this.names.add(name.toLowerCase(Locale.ROOT)));
    this.names.add("localhost");
  }

  /** Returns the refusal, or null if the request may be answered. */
  @Nullable Answer refuse(Request request) {
    String host = request.header("Host");
    String origin = request.header("Origin");
    if (!request.isRead()) {
      return Answer.plain(
          405, "the monitoring port only takes GET; the API is on the node's --port");
    }
    if (host != null && !isOurs(host.toLowerCase(Locale.ROOT))) {
      return Answer.plain(
          421, "this is not the host that was asked for; --http-host adds a name to this port");
    }
    if (origin != null && (host == null || !origin.endsWith("://" + host))) {
      return Answer.plain(403, "requests of other web pages are refused");
    }
    return null;
  }

  private boolean isOurs(String hostAndPort) {
    String host = hostAndPort.replaceFirst(":[0-9]*$", "");
    return names.contains(host) || ADDRESS.matcher(host).matches();
  }
}
