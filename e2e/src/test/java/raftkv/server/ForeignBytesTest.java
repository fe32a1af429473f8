package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.Codec;
import io.grpc.Compressor;
import io.grpc.CompressorRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.StatusProto;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/**
 * Sends bytes that gRPC itself refuses, over a real connection: the client gets an error with
 * details, and the log no stack trace.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ForeignBytesTest {
  private final Logger grpc = Logger.getLogger("io.grpc");
  private final List<String> logged = new CopyOnWriteArrayList<>();
  private final Handler ear = new Ear();

  @TempDir private Path directory;
  private KvCluster cluster;

  @BeforeEach
  void start() {
    grpc.addHandler(ear);
    cluster = Internals.clusterIn(directory, 1).start();
  }

  @AfterEach
  void stop() {
    grpc.removeHandler(ear);
    cluster.close();
  }

  @Test
  void messageAboveTheTransportsLimitIsRefusedWithDetails() throws Exception {
    ManagedChannel channel = channel().build();
    PutRequest large =
        PutRequest.newBuilder()
            .setKey("k")
            .setBytesValue(ByteString.copyFrom(new byte[6 << 20]))
            .build();

    for (String compression : List.of("identity", "gzip")) {
      StatusRuntimeException refusal = refusalOf(channel, compression, large);

      assertThat(refusal.getStatus().getCode()).isEqualTo(Status.Code.RESOURCE_EXHAUSTED);
      assertThat(infoOf(refusal).getReason()).isEqualTo("MESSAGE_TOO_LARGE");
      assertThat(infoOf(refusal).getMetadataOrThrow("outcome")).isEqualTo("NOT_APPLIED");
    }
    assertThatItServes(channel);
  }

  /**
   * Java's client ignores a reset that follows the status, while Python's reports it as CANCELLED.
   * Node's sends the whole message in any case, so it needs the flow-control window for that.
   */
  @Test
  void refusalOfALargeMessageIsNotFollowedByAReset() throws Exception {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), cluster.port(1))) {
      socket.setSoTimeout(60_000);
      Frames frames = new Frames(socket);
      frames.startCall("/kv.v1.KvService/Put");
      byte[] part = new byte[16_000];
      ByteBuffer.wrap(part).putInt(1, 5 << 20);

      frames.write(Frames.DATA, 0, 1, part);
      assertThat(frames.readThrough(Frames.HEADERS, 1)).doesNotContain(Frames.RST_STREAM);
      frames.write(Frames.PING, 0, 0, new byte[8]);
      assertThat(frames.readThrough(Frames.PING, 0)).doesNotContain(Frames.RST_STREAM);
      for (int i = 0; i < 3; i++) {
        frames.write(Frames.DATA, 0, 1, part);
      }
      assertThat(frames.readThrough(Frames.WINDOW_UPDATE, 1)).doesNotContain(Frames.RST_STREAM);
    }
  }

  @Test
  void wronglyCompressedMessageIsRefusedWithDetails() throws Exception {
    CompressorRegistry liars = CompressorRegistry.newEmptyInstance();
    liars.register(new Liar());
    ManagedChannel channel = channel().compressorRegistry(liars).build();
    PutRequest put = PutRequest.newBuilder().setKey("k").build();

    StatusRuntimeException refusal = refusalOf(channel, "gzip", put);

    assertThat(infoOf(refusal).getReason()).isEqualTo("MALFORMED_MESSAGE");
    assertThat(infoOf(refusal).getMetadataOrThrow("outcome")).isEqualTo("NOT_APPLIED");
    assertThatItServes(channel);
  }

  @Test
  void otherProtocolsAreClosedSilently() throws Exception {
    byte[] greetings = "GET / HTTP/1.1\r\nHost: here\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    byte[] noise = {22, 3, 1, 0, 5, 1, 0, 0, 1, 0, -1, -2, -3};
    for (byte[] bytes : List.of(greetings, noise)) {
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), cluster.port(1))) {
        socket.getOutputStream().write(bytes);
        socket.shutdownOutput();
        socket.getInputStream().readAllBytes();
      }
    }

    assertThatItServes(channel().build());
  }

  private void assertThatItServes(ManagedChannel channel) {
    assertThat(
            KvServiceGrpc.newBlockingStub(channel)
                .get(GetRequest.newBuilder().setKey("k").build())
                .getFound())
        .isFalse();
    channel.shutdownNow();
    assertThat(logged).isEmpty();
  }

  private NettyChannelBuilder channel() {
    return NettyChannelBuilder.forAddress(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), cluster.port(1)))
        .usePlaintext();
  }

  private static StatusRuntimeException refusalOf(
      ManagedChannel channel, String compression, PutRequest request) {
    return catchThrowableOfType(
        StatusRuntimeException.class,
        () -> KvServiceGrpc.newBlockingStub(channel).withCompression(compression).put(request));
  }

  private static ErrorInfo infoOf(StatusRuntimeException refusal)
      throws InvalidProtocolBufferException {
    List<Any> details =
        Objects.requireNonNull(StatusProto.fromThrowable(refusal), "details").getDetailsList();
    assertThat(details).as("details of %s", refusal.getStatus()).isNotEmpty();
    return details.get(0).unpack(ErrorInfo.class);
  }

  /** The frames of an HTTP/2 connection, which gRPC's clients hide. */
  private record Frames(Socket socket) {
    static final int DATA = 0;
    static final int HEADERS = 1;
    static final int RST_STREAM = 3;
    static final int SETTINGS = 4;
    static final int PING = 6;
    static final int WINDOW_UPDATE = 8;
    static final int END_HEADERS = 4;

    /** Opens stream 1. Each header is a literal without compression. */
    void startCall(String path) throws IOException {
      socket.getOutputStream().write(ascii("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
      write(SETTINGS, 0, 0, new byte[0]);
      String headers =
          header(":method", "POST")
              + header(":scheme", "http")
              + header(":path", path)
              + header(":authority", "localhost")
              + header("content-type", "application/grpc")
              + header("te", "trailers");
      write(HEADERS, END_HEADERS, 1, ascii(headers));
    }

    private static String header(String name, String value) {
      return "\0" + (char) name.length() + name + (char) value.length() + value;
    }

    private static byte[] ascii(String text) {
      return text.getBytes(StandardCharsets.US_ASCII);
    }

    void write(int type, int flags, int stream, byte[] payload) throws IOException {
      ByteBuffer frame = ByteBuffer.allocate(9 + payload.length);
      frame.putInt(payload.length << 8 | type).put((byte) flags).putInt(stream).put(payload);
      socket.getOutputStream().write(frame.array());
    }

    /** Returns the types of the frames that arrive, up to the first of this type and stream. */
    List<Integer> readThrough(int type, int stream) throws IOException {
      DataInputStream in = new DataInputStream(socket.getInputStream());
      List<Integer> types = new ArrayList<>();
      while (true) {
        int lengthAndType = in.readInt();
        in.skipNBytes(1);
        int ofStream = in.readInt();
        in.skipNBytes(lengthAndType >>> 8);
        types.add(lengthAndType & 0xFF);
        if ((lengthAndType & 0xFF) == type && ofStream == stream) {
          return types;
        }
      }
    }
  }

  /** A codec that claims to compress. */
  private static final class Liar implements Compressor {
    @Override
    public String getMessageEncoding() {
      return new Codec.Gzip().getMessageEncoding();
    }

    @Override
    public OutputStream compress(OutputStream out) throws IOException {
      return out;
    }
  }

  /** Collects what would be written to the server's log. */
  private final class Ear extends Handler {
    @Override
    public void publish(LogRecord line) {
      if (line.getLevel().intValue() >= Level.SEVERE.intValue()) {
        logged.add(line.getMessage() + ": " + line.getThrown());
      }
    }

    @Override
    public void flush() {
      // Nothing is buffered.
    }

    @Override
    public void close() {
      // Nothing is open.
    }
  }
}
