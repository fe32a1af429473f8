package raftkv.monitoring;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.html.Html;
import raftkv.net.http.Content;
import raftkv.net.http.Exchange;
import raftkv.net.http.Head;
import raftkv.net.http.HttpHandler;
import raftkv.net.http.Request;

/** Serves {@link MonitoringPages} over HTTP. */
public final class PageHandler implements HttpHandler {

  private static final Logger LOG = LogManager.getLogger("raftkv.http");
  private static final String POLICY = "Content-Security-Policy: " + Html.POLICY;

  private final Function<Request, Answer> pages;
  private final Executor executor;
  private final Gate gate;

  /** Decides who may read which page. */
  interface Gate {
    /** Returns the refusal, or null if the request may be answered. */
    @Nullable Answer refuse(Request request, Channel connection);
  }

  PageHandler(Function<Request, Answer> pages, Executor executor, Gate gate) {
    this.pages = pages;
    this.executor = executor;
    this.gate = gate;
  }

  /**
   * The pages for the ports of the API, whose gateway chooses the paths. Load balancers probe them
   * under their own names, so only {@code /metrics} checks the host. Here, {@code /} is the {@link
   * WelcomePage}.
   *
   * @param names host names of this machine, besides its addresses and {@code localhost}
   * @param statusUrl the address of the status page; empty if there is none
   * @param executor renders the pages, which may wait for the node's loop
   */
  public static PageHandler forApiPorts(
      MonitoringPages pages, Set<String> names, String statusUrl, Executor executor) {
    RequestCheck check = new RequestCheck(names);
    return new PageHandler(
        request -> {
          if (!request.path().equals("/")) {
            return pages.answer(request);
          }
          String endpoint = check.refuse(request) == null ? request.header("Host") : null;
          return new Answer(200, "text/html", WelcomePage.render(statusUrl, endpoint));
        },
        executor,
        (request, connection) -> request.path().equals("/metrics") ? check.refuse(request) : null);
  }

  @Override
  public void handle(Request request, Exchange exchange) {
    Answer refusal = gate.refuse(request, exchange.channel());
    if (refusal != null) {
      send(exchange, refusal);
      return;
    }
    try {
      executor.execute(() -> {
        Answer answer = render(request);
        exchange.execute(() -> send(exchange, answer));
      });
    } catch (RejectedExecutionException full) {
      reject(503, "too many requests for monitoring pages", exchange);
    }
  }

  @Override
  public void reject(int status, String reason, Exchange exchange) {
    send(exchange, Answer.plain(status, reason));
  }

  private Answer render(Request request) {
    try {
      return pages.apply(request);
    } catch (RuntimeException failure) {
      LOG.error("cannot render {}", request.path(), failure);
      return Answer.plain(500, "internal error; see the node's log");
    }
  }

  private static void send(Exchange exchange, Answer answer) {
    List<String> headers =
        answer.status() == 405 ? List.of(POLICY, "Allow: GET, HEAD") : List.of(POLICY);
    exchange.respond(
        new Head(answer.status(), answer.type() + "; charset=utf-8", headers),
        Content.of(answer.text()));
  }
}
