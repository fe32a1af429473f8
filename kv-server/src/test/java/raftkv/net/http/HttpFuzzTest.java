package raftkv.net.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.fuzz.Fuzzer;

/** Damaged requests on in-memory connections. */
class HttpFuzzTest {

  private static final List<String> REQUESTS =
      List.of(
          "GET /health?serializable=true&a=%41 HTTP/1.1\r\nHost: kv1\r\n\r\n",
          "POST /v1/put HTTP/1.1\r\nHost: a\r\nContent-Length: 11\r\n\r\nhello world",
          "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 3145728\r\n\r\n",
          "POST /v1/put HTTP/1.0\r\nContent-Length: 2\r\nConnection: keep-alive\r\n\r\n{}",
          "POST http://kv1/v1/put HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n{}",
          "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nab\r\n0\r\nT: 1\r\n\r\n");

  private static final List<String> WORDS =
      List.of(
          "\r\n",
          "\n",
          "\r",
          " ",
          "\t",
          ":",
          ";",
          ",",
          "%",
          "?",
          "//",
          "0",
          "-1",
          "+",
          "\0",
          "ffffffff",
          "9999999",
          "99999999999999999999",
          "\r\nContent-Length: 2",
          "\r\nTransfer-Encoding: chunked",
          "a".repeat(HttpLimits.CLIENTS.headerBytes()));

  private final Fuzzer fuzzer = new Fuzzer(WORDS);

  /** A proxy and this node must agree on a request, however the network has cut it. */
  @Tag("long")
  @Test
  void damagedRequestHasOneOutcomeHoweverItIsSplit() {
    Set<String> outcomes =
        fuzzer.run(
            3_000,
            () -> {
              byte[] request = fuzzer.mutate(fuzzer.any(REQUESTS).getBytes(ISO_8859_1));
              List<String> whole = serve(List.of(request));

              assertThat(whole).as("every request is handled or rejected").hasSize(1);
              assertThat(serve(fuzzer.split(request))).isEqualTo(whole);
              return whole.get(0).contains(" ") ? "handled" : whole.get(0);
            });

    assertThat(outcomes).contains("400", "408", "413", "414", "431", "handled");
  }

  /** Sends the pieces, waits for the time limit, and returns what the handler has seen. */
  private static List<String> serve(List<byte[]> pieces) {
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    Recorder recorder = new Recorder();
    new HttpServer(HttpLimits.CLIENTS, recorder, channel.eventLoop(), () -> 0).serve(channel);
    List<ByteBuf> buffers = pieces.stream().map(Unpooled::copiedBuffer).toList();
    // The handler never responds, so that the connection stays open unless it fails.
    channel.writeInbound(Unpooled.copiedBuffer("\r\n", ISO_8859_1));
    buffers.forEach(channel::writeInbound);
    channel.advanceTimeBy(HttpLimits.CLIENTS.receive().toSeconds(), TimeUnit.SECONDS);
    channel.runPendingTasks();

    assertThat(channel.isOpen()).as("no handler has thrown").isTrue();
    channel.unsafe().close(channel.voidPromise());
    channel.finishAndReleaseAll();
    assertThat(buffers).filteredOn(each -> each.capacity() > 0).allMatch(b -> b.refCnt() == 0);
    return recorder.seen;
  }

  private static final class Recorder implements HttpHandler {
    final List<String> seen = new ArrayList<>();

    @Override
    public void handle(Request request, Exchange exchange) {
      String query = request.hasParameter("a", "A") ? "?a=A " : " ";
      CharSequence body = ISO_8859_1.decode(exchange.takeBody().bytes());
      seen.add(request.method() + " " + request.path() + query + body);
    }

    @Override
    public void reject(int status, String reason, Exchange exchange) {
      seen.add(Integer.toString(status));
    }
  }
}
