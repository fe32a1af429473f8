package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2LocalFlowController;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Settings;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.ConnectionLimit.Excess;

/** Both ends of an HTTP/2 connection in memory. Records what would reach gRPC. */
final class MemoryConnection {
  /** The delivered bytes, by stream. */
  final Map<Integer, ByteArrayOutputStream> delivered = new TreeMap<>();

  final List<InboundCall> calls = new ArrayList<>();
  final List<Excess> exceeded = new ArrayList<>();
  final List<Integer> rejected = new ArrayList<>();
  final List<Integer> cancelled = new ArrayList<>();
  boolean handlersRead = true;
  long transferredBytes;

  private final InboundControl control;
  private final Http2ConnectionHandler client = handler(false, new Http2FrameAdapter());
  private final Http2ConnectionHandler server = handler(true, new Handlers());
  private final EmbeddedChannel clientEnd = new EmbeddedChannel(client);
  private final EmbeddedChannel serverEnd;

  MemoryConnection(InboundControl control) {
    this.control = control;
    this.serverEnd = new EmbeddedChannel(control.newHandler(), server);
    serverEnd.freezeTime();
    exchange();
  }

  private static Http2ConnectionHandler handler(boolean isServer, Http2FrameAdapter listener) {
    Http2Connection connection = new DefaultHttp2Connection(isServer);
    connection.local().flowController(new DefaultHttp2LocalFlowController(connection, 0.5f, true));
    return new Http2ConnectionHandlerBuilder()
        .connection(connection)
        .initialSettings(new Http2Settings())
        .frameListener(listener)
        .build();
  }

  int open(CallKind kind) {
    return open(new DefaultHttp2Headers().add("kind", kind.name()));
  }

  int open(Http2Headers headers) {
    int id = client.connection().local().incrementAndGetNextStreamId();
    var _ = client.encoder().writeHeaders(context(), id, headers, 0, false, clientEnd.newPromise());
    exchange();
    return id;
  }

  /** Sends as much as flow control allows; later exchanges send the rest. */
  int send(int id, byte[] bytes) {
    var _ =
        client
            .encoder()
            .writeData(
                context(), id, Unpooled.wrappedBuffer(bytes), 0, false, clientEnd.newPromise());
    exchange();
    return id;
  }

  void end(int id) {
    var _ = client.resetStream(context(), id, Http2Error.CANCEL.code(), clientEnd.newPromise());
    exchange();
  }

  boolean hasResponse(int id) {
    return client.connection().stream(id).isHeadersReceived();
  }

  void advanceOneSecond() {
    serverEnd.advanceTimeBy(1, TimeUnit.SECONDS);
    exchange();
  }

  void disconnect() {
    for (EmbeddedChannel end : List.of(serverEnd, clientEnd)) {
      end.unsafe().close(end.voidPromise());
      end.runPendingTasks();
      end.releaseOutbound();
    }
  }

  /** How many more calls the client may open without waiting. */
  int freeStreams() {
    return client.connection().local().maxActiveStreams() - client.connection().numActiveStreams();
  }

  /** Transfers frames in both directions until there are none left. */
  void exchange() {
    do {
      clientEnd.flush();
      for (ByteBuf bytes = clientEnd.readOutbound();
          bytes != null;
          bytes = clientEnd.readOutbound()) {
        transferredBytes += bytes.readableBytes();
        serverEnd.writeInbound(bytes);
      }
      serverEnd.runPendingTasks();
      while (!serverEnd.outboundMessages().isEmpty()) {
        clientEnd.writeInbound(serverEnd.<ByteBuf>readOutbound());
      }
    } while (!clientEnd.outboundMessages().isEmpty());
  }

  private ChannelHandlerContext context() {
    return clientEnd.pipeline().context(client);
  }

  private final class Handlers extends Http2FrameAdapter {
    @Override
    public void onHeadersRead(
        ChannelHandlerContext context,
        int id,
        Http2Headers headers,
        int dependency,
        short weight,
        boolean exclusive,
        int padding,
        boolean last) {
      calls.add((InboundCall) control.startingStream());
      Excess excess =
          control.admit(CallKind.valueOf(headers.get("kind").toString()), () -> rejected.add(id));
      if (excess != null) {
        exceeded.add(excess);
      }
    }

    @Override
    public int onDataRead(
        ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean last)
        throws Http2Exception {
      delivered
          .computeIfAbsent(id, key -> new ByteArrayOutputStream())
          .writeBytes(ByteBufUtil.getBytes(data));
      if (handlersRead) {
        server
            .decoder()
            .flowController()
            .consumeBytes(server.connection().stream(id), data.readableBytes());
      }
      return padding;
    }

    @Override
    public void onRstStreamRead(ChannelHandlerContext context, int id, long code) {
      cancelled.add(id);
    }
  }
}
