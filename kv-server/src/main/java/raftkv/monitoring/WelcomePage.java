package raftkv.monitoring;

import org.jspecify.annotations.Nullable;
import raftkv.html.Html;

/** Tells somebody who opens a port of the API in a browser where the real pages are. */
final class WelcomePage {
  private WelcomePage() {}

  /**
   * Renders the page.
   *
   * @param statusUrl empty if the node has no monitoring port
   * @param endpoint the request's {@code Host}; null unless it names this machine. Then a web page
   *     may be asking after DNS rebinding, so this page names no host
   */
  static String render(String statusUrl, @Nullable String endpoint) {
    Html page = new Html("raft-kv", 0);
    page.open("header", "").add("h1", "", "raft-kv").end().open("main", "");
    page.add("p", "", "This port serves a node's API, for kv-cli, etcdctl, gRPC and JSON.");

    page.open("section", "card").add("h2", "", "Status page").open("p", "");
    if (statusUrl.isEmpty()) {
      page.text("It is off. To turn it on, start this node with an option such as ");
      page.add("code", "", "--http-port 9101");
    } else if (endpoint == null) {
      page.text("It is on this node's monitoring port. The node's log has the address.");
    } else {
      page.text("See the cluster's health, members and traffic at ").link(statusUrl, statusUrl);
    }
    page.end().end();

    page.open("section", "card").add("h2", "", "Key browser");
    page.add("p", "", "To browse and edit keys, run this command and open the address it prints:");
    String command = endpoint == null ? "kv-cli ui" : "kv-cli ui --endpoints " + endpoint;
    page.open("p", "").add("code", "", command).end();
    page.open("p", "dim").text("With the Docker Compose quick start: ");
    page.add("code", "", "docker compose run --rm ui");
    return page.end().end().end().toString();
  }
}
