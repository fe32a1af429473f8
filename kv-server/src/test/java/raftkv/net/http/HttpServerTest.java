package raftkv.net.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.net.inbound.Dismissal;
import raftkv.net.inbound.Http1Reservation;
import raftkv.net.inbound.InboundControl;
import raftkv.net.inbound.InboundLimits;

/** The framing rules and limits of the API, on in-memory connections in virtual time. */
class HttpServerTest {

  private static final HttpLimits LIMITS = HttpLimits.CLIENTS;
  private static final String GET = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
  private static final String CHUNKED =
      "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n";
  private static final Head OK = new Head(200, "text/plain");
  private static final int LARGE = Http1Reservation.EXEMPT_BYTES + 1;
  private static final String LARGE_BODY = "a".repeat(LARGE);

  private final List<Request> requests = new ArrayList<>();
  private final List<Exchange> exchanges = new ArrayList<>();
  private final List<Boolean> ends = new ArrayList<>();
  private final List<EmbeddedChannel> channels = new ArrayList<>();
  private final EmbeddedChannel timer = newChannel();
  private final HttpServer server =
      new HttpServer(LIMITS, new Recorder(), timer.eventLoop(), () -> 0);
  private final EmbeddedChannel client = connect();

  /** Has memory for one large request at a time. */
  private final InboundControl inbound =
      new InboundControl(new InboundLimits(4, 16, LARGE, 1 << 20, 1, 4 << 20), reason -> {});

  private final HttpServer reserving =
      new HttpServer(LIMITS, new Recorder(), timer.eventLoop(), () -> 0, inbound);

  @AfterEach
  void close() {
    channels.forEach(channel -> channel.unsafe().close(channel.voidPromise()));
    channels.forEach(EmbeddedChannel::finishAndReleaseAll);
  }

  @Test
  void connectionCarriesOneRequestAfterAnother() {
    for (int i = 0; i < 3; i++) {
      send(client, GET);
      exchanges.get(i).respond(OK, Content.of("ok"));
      assertThat(read(client))
          .contains("Content-Length: 2\r\n", "Date: Thu, 01 Jan 1970 00:00:00 GMT\r\n")
          .endsWith("\r\n\r\nok");
    }
    assertThat(ends).containsExactly(true, true, true);
    assertThat(client.isOpen()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "GET / HT", CHUNKED})
  void halfClosedConnectionWithoutARequestIsClosed(String start) {
    send(client, start);
    client.pipeline().fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
    read(client);

    assertThat(exchanges).isEmpty();
    assertThat(client.isOpen()).isFalse();
  }

  @Test
  void pipelinedRequestIsNotExecuted() {
    send(client, GET + GET);
    exchanges.get(0).respond(OK, Content.of("ok"));

    assertThat(read(client)).contains("Connection: close").endsWith("ok");
    assertThat(exchanges).hasSize(1);
    assertThat(client.isOpen()).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HTTP/1.1\r\nContent-Length: 5\r\nTransfer-Encoding: chunked",
        "HTTP/1.1\r\nContent-Length: 5\r\nContent-Length: 6",
        "HTTP/1.1\r\nContent-Length: -5",
        "HTTP/1.1\r\nTransfer-Encoding: gzip",
        "HTTP/1.1\r\nTransfer-Encoding: gzip, chunked",
        "HTTP/1.1\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: chunked",
        "HTTP/1.1\r\nTransfer-Encoding : chunked",
        "HTTP/1.0\r\nTransfer-Encoding: chunked"
      })
  void ambiguousFramingClosesTheConnection(String head) {
    assertThat(send(client, "POST / " + head + "\r\nHost: a\r\n\r\n0\r\n\r\n" + GET))
        .startsWith("HTTP/1.1 400");
    assertThat(exchanges).isEmpty();
    assertThat(client.isOpen()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "GET //x/a?b HTTP/1.1|Host: h,        //x/a, h",
    "GET ///a HTTP/1.1|Host: [::1]:1,     ///a,  [::1]:1",
    "GET /%61 HTTP/1.1|Host: my_host:1,   /a,    my_host:1",
    "GET /a HTTP/1.1|Host:,               /a,    ''",
    "GET /a HTTP/1.0,                     /a,",
    "GET HTTP://x:1/a HTTP/1.1|Host: h,   /a,    x:1",
    "GET https://x?a HTTP/1.1|Host: h,    /,     x"
  })
  void targetGivesPathAndHost(String head, String path, @Nullable String host) {
    send(client, head.replace("|", "\r\n") + "\r\n\r\n");

    assertThat(requests).map(Request::path).containsExactly(path);
    assertThat(requests.get(0).header("Host")).isEqualTo(host);
  }

  @ParameterizedTest
  @CsvSource({
    "GET / HTTP/1.1,                      400",
    "GET http://a/ HTTP/1.1,              400",
    "GET / HTTP/1.1|Host: a|Host: a,      400",
    "GET / HTTP/1.0|Host: a|Host: b,      400",
    "GET / HTTP/1.1|Host: a b,            400",
    "GET / HTTP/1.1|Host: a/b,            400",
    "GET / HTTP/1.1|Host: user@a,         400",
    "GET a/b HTTP/1.1|Host: a,            400",
    "GET /a#b HTTP/1.1|Host: a,           400",
    "GET ftp://a/ HTTP/1.1|Host: a,       400",
    "GET http:/a HTTP/1.1|Host: a,        400",
    "GET http://user@a/ HTTP/1.1|Host: a, 400",
    "GET / HTTP/2.0|Host: a,              505",
    "GET / HTTP/0.9|Host: a,              505"
  })
  void invalidHeadIsNotExecuted(String head, int status) {
    assertThat(send(client, head.replace("|", "\r\n") + "\r\n\r\n"))
        .startsWith("HTTP/1.1 " + status);
    assertThat(requests).isEmpty();
  }

  @Test
  void rejectionOfHeadHasNoBody() {
    send(client, "HEAD / HTTP/1.1\r\nHost: a\r\n\r\n");
    exchanges.get(0).respond(OK, Content.of("ok"));
    read(client);

    assertThat(send(client, "nonsense\r\n\r\n")).endsWith("malformed HTTP request");
    assertThat(send(connect(), "HEAD / HTTP/1.1\r\n\r\n")).contains(" 400 ").endsWith("\r\n\r\n");
  }

  @Test
  void laterMinorVersionIsServedAsHttp11() {
    send(client, "GET / HTTP/1.2\r\nHost: a\r\n\r\n");
    exchanges.get(0).beginStream(OK);

    assertThat(read(client)).contains("chunked").doesNotContain("Connection: close");
  }

  @Test
  void requestLineIsBounded() {
    String atLimit = "GET /" + "a".repeat(LIMITS.headerBytes() - 14);
    String rest = " HTTP/1.1\r\nHost: a\r\n\r\n";

    assertThat(send(client, atLimit + rest)).isEmpty();
    assertThat(send(connect(), atLimit + "a" + rest)).startsWith("HTTP/1.1 414");
    assertThat(exchanges).hasSize(1);
  }

  @Test
  void headersAreBounded() {
    String atLimit = "GET / HTTP/1.1\r\nHost: " + "a".repeat(LIMITS.headerBytes() - 6);

    assertThat(send(client, atLimit + "\r\n\r\n")).isEmpty();
    assertThat(send(connect(), atLimit + "a\r\n\r\n")).startsWith("HTTP/1.1 431");
    assertThat(exchanges).hasSize(1);
  }

  @Test
  void bodyIsBoundedWhetherItsLengthIsDeclaredOrNot() {
    int max = LIMITS.bodyBytes();
    String chunk = Integer.toHexString(max) + "\r\n" + "a".repeat(max) + "\r\n";

    send(client, post(max) + "a".repeat(max));
    send(connect(), CHUNKED + chunk + "0\r\n\r\n");

    assertThat(send(connect(), post(max + 1))).startsWith("HTTP/1.1 413");
    assertThat(send(connect(), CHUNKED + chunk + "1\r\na")).startsWith("HTTP/1.1 413");
    assertThat(exchanges).map(each -> each.takeBody().size()).containsExactly(max, max);
  }

  @Test
  void bufferedBodiesShareABudgetThatSmallOnesBypass() {
    int size = 2 << 20;
    String large = post(size) + "a".repeat(size);
    int small = HttpLimits.SMALL_BODY_BYTES;
    send(client, post(size + 1) + "a".repeat(size));
    for (long held = size; held < LIMITS.bufferedBytes(); held += size) {
      assertThat(send(connect(), large)).isEmpty();
    }

    assertThat(send(connect(), post(small + 1) + "a".repeat(small + 1))).startsWith("HTTP/1.1 429");
    assertThat(send(connect(), post(small) + "a".repeat(small))).isEmpty();

    client.unsafe().close(client.voidPromise());
    client.runPendingTasks();
    assertThat(send(connect(), post(size / 2) + "a".repeat(size / 2))).isEmpty();
  }

  @Test
  void largeRequestsTakeTurnsAndSmallerOnesPassThem() {
    EmbeddedChannel first = connect(reserving);
    EmbeddedChannel complete = connect(reserving);
    EmbeddedChannel chunked = connect(reserving);
    send(first, post(LARGE) + LARGE_BODY);
    send(complete, post(LARGE) + LARGE_BODY);
    send(chunked, CHUNKED + Integer.toHexString(LARGE) + "\r\n" + LARGE_BODY + "\r\n");
    send(connect(reserving), post(LARGE - 1) + LARGE_BODY.substring(1));

    pass(60);
    assertThat(exchanges).hasSize(2);
    assertThat(read(chunked)).as("no timeout while it waits").isEmpty();

    exchanges.get(0).respond(OK, Content.of("ok"));
    pass(1);
    assertThat(exchanges).hasSize(3).last().extracting(Exchange::channel).isSameAs(complete);
    assertThat(chunked.config().isAutoRead()).isFalse();

    exchanges.get(2).abort();
    pass(9);
    assertThat(chunked.config().isAutoRead()).isTrue();
    send(chunked, "0\r\n\r\n");
    assertThat(exchanges.get(3).takeBody().size()).isEqualTo(LARGE);
  }

  @Test
  void stalledRequestGivesWayAndAnAbandonedOneIsNotExecuted() {
    EmbeddedChannel abandoned = connect(reserving);
    EmbeddedChannel next = connect(reserving);
    send(connect(reserving), post(LARGE));
    send(abandoned, post(LARGE) + LARGE_BODY);
    send(next, post(LARGE) + LARGE_BODY);
    abandoned.unsafe().close(abandoned.voidPromise());

    inbound.check();
    pass(1);
    assertThat(exchanges).isEmpty();

    inbound.check();
    pass(1);
    assertThat(exchanges).map(Exchange::channel).containsExactly(next);
  }

  @ParameterizedTest
  @ValueSource(strings = {"POST /", "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 99\r\n\r\n"})
  void tricklingDoesNotExtendTheTimeForARequest(String start) {
    pass(100);
    send(client, start);
    pass(9);
    assertThat(send(client, "a")).isEmpty();

    pass(1);

    assertThat(read(client)).startsWith("HTTP/1.1 408");
    assertThat(client.isOpen()).isFalse();
  }

  @Test
  void idleConnectionIsClosedButAQuietStreamIsNot() {
    EmbeddedChannel watcher = connect();
    send(watcher, GET);
    exchanges.get(0).beginStream(OK);
    read(watcher);

    pass(299);
    assertThat(client.isOpen()).isTrue();
    pass(1);
    assertThat(client.isOpen()).isFalse();
    pass(600);
    assertThat(watcher.isOpen()).isTrue();
  }

  @Test
  void clientThatDoesNotReadGetsOnePieceAndIsClosed() {
    client
        .pipeline()
        .addFirst(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void flush(ChannelHandlerContext context) {
                // The socket is full.
              }
            });
    Zeros content = new Zeros();
    send(client, GET);
    exchanges.get(0).respond(OK, content);

    pass(299);
    assertThat(content.written).isBetween(1, ResponseWriter.PIECE_BYTES);
    assertThat(exchanges.get(0).isDrained()).isFalse();
    assertThat(ends).isEmpty();
    pass(1);
    assertThat(ends).containsExactly(false);
    assertThat(content.released).isTrue();
  }

  @Test
  void largeContentIsOneChunk() {
    send(client, GET);
    exchanges.get(0).beginStream(OK);
    exchanges.get(0).sendChunk(new Zeros());
    exchanges.get(0).endStream();

    assertThat(read(client))
        .endsWith("\r\n\r\n100000\r\n" + "\0".repeat(1 << 20) + "\r\n0\r\n\r\n");
  }

  @Test
  void streamInHttp10EndsWithTheConnection() {
    send(client, "POST / HTTP/1.0\r\n\r\n");
    exchanges.get(0).beginStream(OK);
    exchanges.get(0).sendChunk(Content.of("line"));
    exchanges.get(0).endStream();

    assertThat(read(client)).doesNotContain("chunked").endsWith("\r\n\r\nline");
    assertThat(client.isOpen()).isFalse();
  }

  @Test
  void clientThatWaitsIsToldToContinue() {
    assertThat(
            send(
                client,
                "POST / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n"))
        .isEqualTo("HTTP/1.1 100 Continue\r\n\r\n");
  }

  @Test
  void drainingLetsTheCurrentRequestFinish() {
    EmbeddedChannel idle = connect();
    send(client, GET);

    for (EmbeddedChannel each : List.of(idle, client)) {
      Dismissal.begin(each);
      each.runPendingTasks();
      assertThat(each.isOpen()).isTrue();
      each.advanceTimeBy(500, TimeUnit.MILLISECONDS);
      each.runScheduledPendingTasks();
      each.runPendingTasks();
    }
    exchanges.get(0).respond(OK, Content.of("ok"));

    assertThat(idle.isOpen()).isFalse();
    assertThat(read(client)).contains("Connection: close").endsWith("ok");
    assertThat(client.isOpen()).isFalse();
  }

  private static String post(int length) {
    return "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: " + length + "\r\n\r\n";
  }

  private EmbeddedChannel newChannel() {
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    channels.add(channel);
    return channel;
  }

  private EmbeddedChannel connect() {
    return connect(server);
  }

  private EmbeddedChannel connect(HttpServer port) {
    EmbeddedChannel channel = newChannel();
    port.serve(channel);
    return channel;
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      channels.forEach(channel -> channel.advanceTimeBy(1, TimeUnit.SECONDS));
      channels.forEach(EmbeddedChannel::runPendingTasks);
    }
  }

  /** Returns what the server has written by then. */
  private static String send(EmbeddedChannel channel, String text) {
    channel.writeInbound(Unpooled.copiedBuffer(text, StandardCharsets.ISO_8859_1));
    return read(channel);
  }

  private static String read(EmbeddedChannel channel) {
    channel.runPendingTasks();
    StringBuilder text = new StringBuilder();
    for (ByteBuf piece = channel.readOutbound(); piece != null; piece = channel.readOutbound()) {
      text.append(piece.toString(StandardCharsets.ISO_8859_1));
      piece.release();
    }
    return text.toString();
  }

  private static final class Zeros implements Content {
    int written;
    boolean released;

    @Override
    public long length() {
      return 1 << 20;
    }

    @Override
    public boolean writeTo(ByteBuf out, int limit) {
      int count = (int) Math.min(length() - written, limit - out.readableBytes());
      out.writeZero(count);
      written += count;
      return written == length();
    }

    @Override
    public void release() {
      released = true;
    }
  }

  private final class Recorder implements HttpHandler, Exchange.Listener {
    @Override
    public void handle(Request request, Exchange exchange) {
      requests.add(request);
      exchanges.add(exchange);
      exchange.listen(this);
    }

    @Override
    public void reject(int status, String reason, Exchange exchange) {
      exchange.respond(new Head(status, "text/plain"), Content.of(reason));
    }

    @Override
    public void onWritten() {}

    @Override
    public void onInputEnded() {}

    @Override
    public void onEnd(boolean complete) {
      ends.add(complete);
    }
  }
}
