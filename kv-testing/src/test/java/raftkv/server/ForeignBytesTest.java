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
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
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
