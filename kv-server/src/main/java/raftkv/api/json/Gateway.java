package raftkv.api.json;

import io.grpc.Metadata;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.api.CallMetrics;
import raftkv.api.GuardedMethods;
import raftkv.api.etcd.EtcdVersion;
import raftkv.net.http.Content;
import raftkv.net.http.Exchange;
import raftkv.net.http.Head;
import raftkv.net.http.HttpHandler;
import raftkv.net.http.Request;
import raftkv.net.http.RequestBody;
import raftkv.net.inbound.InboundControl;
import raftkv.node.contract.Requests;
import raftkv.ports.Worker;

/** Routes the HTTP requests of {@code --port} and the client port. */
public final class Gateway implements HttpHandler {

  /** Larger messages are converted on the worker, because the loop also runs Raft. */
  static final int LOOP_BYTES = 64 << 10;

  private static final Logger LOG = LogManager.getLogger("raftkv.http");
  private static final Set<String> PAGES =
      Set.of("/version", "/health", "/livez", "/readyz", "/metrics");

  private static final String EXAMPLE = "as in: curl HOST:PORT/v1/get -d '{\"key\":\"a\"}'";

  private final Node node;
  private final Map<String, Endpoint<?, ?>> endpoints = new HashMap<>();

  /**
   * What the gateway needs from the node.
   *
   * @param inbound counts the open calls of both protocols
   * @param worker converts large messages
   * @param monitoring serves {@code /livez}, {@code /readyz}, {@code /metrics} and the page for
   *     browsers
   */
  public record Node(
      GuardedMethods methods,
      Requests requests,
      InboundControl inbound,
      Worker worker,
      CallMetrics metrics,
      HttpHandler monitoring,
      EtcdVersion etcdVersion) {}

  /** Creates the gateway. */
  public Gateway(Node node) {
    this.node = node;
    Routes.all()
        .forEach((path, route) ->
            endpoints.put(
                path,
                Endpoint.of(node.methods().lookupMethod(route.method(), null), route.isNative())));
  }

  @Override
  public void handle(Request request, Exchange exchange) {
    Endpoint<?, ?> endpoint = endpoints.get(request.path());
    if (isFromWebPage(request)) {
      reject(403, "requests from web pages are refused", exchange);
    } else if (request.method().equals("OPTIONS")) {
      // HAProxy's default health check. As in etcd, it only shows that the port responds.
      exchange.respond(new Head(200, "text/plain"), Content.of(""));
    } else if (isPage(request.path()) || isBrowserAtRoot(request)) {
      page(request, exchange);
    } else if (endpoint == null) {
      reject(
          404, "Not Found: the API has paths like /v1/get and /v3/kv/range, " + EXAMPLE, exchange);
    } else if (!request.method().equals("POST")) {
      String advice = "use POST with the arguments in a JSON body, " + EXAMPLE;
      JsonError.rejection(405, "Method Not Allowed: " + advice).send(exchange, "Allow: POST");
    } else {
      call(endpoint, request, exchange);
    }
  }

  private static boolean isPage(String path) {
    return PAGES.contains(path) || path.startsWith("/livez/") || path.startsWith("/readyz/");
  }

  /** Other clients get 404 for {@code /}, as they do from etcd. */
  private static boolean isBrowserAtRoot(Request request) {
    if (!request.path().equals("/") || !request.isRead()) {
      return false;
    }
    String accepted = request.header("Accept");
    // Java's HttpURLConnection asks for text/html by default, but only browsers ask for XHTML.
    return accepted != null && accepted.contains("application/xhtml+xml");
  }

  /**
   * Any web page can make its visitor's browser post to a local port. Browsers mark every POST with
   * these headers, even after DNS rebinding, and no GET returns stored data.
   */
  private static boolean isFromWebPage(Request request) {
    return request.header("Origin") != null
        || (!request.isRead() && request.header("Sec-Fetch-Site") != null);
  }

  @Override
  public void reject(int status, String reason, Exchange exchange) {
    JsonError error = JsonError.rejection(status, reason);
    Channel channel = exchange.channel();
    // A parser's message may quote keys and values.
    String message = status == 400 ? "cannot parse the request" : reason;
    String name = Objects.requireNonNull(error.info()).getReason();
    node.methods()
        .rejected(channel.localAddress(), channel.remoteAddress(), exchange.agent, name, message);
    error.send(exchange);
  }

  private void page(Request request, Exchange exchange) {
    if (!request.isRead()) {
      JsonError.rejection(405, "Method Not Allowed: use GET").send(exchange, "Allow: GET, HEAD");
      return;
    }
    switch (request.path()) {
      case "/version" -> EtcdPages.version(node.etcdVersion(), exchange);
      case "/health" -> EtcdPages.health(node.requests(), request, exchange);
      default -> node.monitoring().handle(request, exchange);
    }
  }

  private void call(Endpoint<?, ?> endpoint, Request request, Exchange exchange) {
    RequestBody body = exchange.takeBody();
    if (body.size() <= LOOP_BYTES) {
      parse(endpoint, request, body, exchange).run();
    } else {
      node.worker().execute(() -> exchange.execute(parse(endpoint, request, body, exchange)));
    }
  }

  /** Parses a request on any thread. Returns what the loop then has to do. */
  private Runnable parse(
      Endpoint<?, ?> endpoint, Request request, RequestBody body, Exchange exchange) {
    try {
      if (body.size() == 0 && endpoint.isNative() && !request.parameter("key").isEmpty()) {
        throw new MalformedRequest("put the arguments in a JSON body, not in the URL, " + EXAMPLE);
      }
      CallHeaders headers = CallHeaders.of(request);
      List<byte[]> requests = endpoint.parse(body.bytes());
      return () -> {
        if (exchange.hasEnded() || !exchange.channel().isActive()) {
          body.release();
        } else if (exchange.hasInputEnded()) {
          body.release();
          JsonError.of(JsonCall.CLIENT_LEFT, new Metadata(), endpoint.isNative()).send(exchange);
        } else {
          new JsonCall<>(node, endpoint, exchange, headers, body, requests).start();
        }
      };
    } catch (MalformedRequest malformed) {
      return () -> {
        body.release();
        reject(400, String.valueOf(malformed.getMessage()), exchange);
      };
    } catch (RuntimeException failure) {
      // An exception would end the worker, and with it the node.
      LOG.error("cannot parse a request for {}", request.path(), failure);
      return () -> {
        body.release();
        exchange.abort();
      };
    }
  }
}
