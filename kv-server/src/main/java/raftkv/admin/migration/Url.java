package raftkv.admin.migration;

import java.util.List;
import raftkv.address.NodeAddress;

/** One of etcd's TCP addresses. */
record Url(boolean isSecure, NodeAddress address) {
  /** Parses a list, without its Unix sockets. */
  static List<Url> parse(String origin, List<String> urls) {
    return urls.stream().filter(url -> !isSocket(url)).map(url -> parse(origin, url)).toList();
  }

  private static Url parse(String origin, String url) {
    try {
      if (!url.matches("(?i)https?://.*")) {
        throw new IllegalArgumentException("'" + url + "' must begin with http:// or https://");
      }
      return new Url(
          url.matches("(?i)https.*"), NodeAddress.parse(url.replace("://:", "://0.0.0.0:")));
    } catch (IllegalArgumentException malformed) {
      throw EtcdConfig.error("etcd's " + origin + ": " + malformed.getMessage());
    }
  }

  static boolean isSocket(String url) {
    return url.matches("unixs?:.*");
  }

  /** The one address on which a port must listen to cover all of these. */
  static String commonHost(List<Url> urls) {
    List<String> hosts = urls.stream().map(Url::host).distinct().toList();
    if (hosts.size() == 1) {
      return hosts.get(0);
    }
    return urls.stream().allMatch(url -> url.address.isLoopback()) ? "127.0.0.1" : "0.0.0.0";
  }

  /** Whether a port on this host can be reached at an address that none of these listens on. */
  static boolean isWider(String host, List<Url> urls) {
    return !new NodeAddress(host, 1).isLoopback()
        && urls.stream()
            .map(Url::host)
            .noneMatch(its -> its.equals(host) || NodeAddress.isWildcard(its));
  }

  static boolean anySecure(List<Url> urls) {
    return urls.stream().anyMatch(Url::isSecure);
  }

  private String host() {
    return address.host().replaceFirst("^localhost$", "127.0.0.1");
  }

  @Override
  public String toString() {
    return (isSecure ? "https://" : "http://") + address;
  }
}
