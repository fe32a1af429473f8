package raftkv.e2e.differential;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.bench.machine.Launcher;
import raftkv.cli.CleanEnvironment;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.StatusRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.election.LeaderRequest;
import raftkv.proto.etcd.election.LeaderResponse;

/** A server that speaks etcd's API. If it was started here, closing it ends it. Thread-safe. */
final class Server implements AutoCloseable {
  static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final int START_SECONDS = 180;
  private static final int PATIENCE_SECONDS = 60;
  private static final int MAX_ANSWER_BYTES = 64 << 20;

  /** In memory where there is such a directory: what is written here need not survive anything. */
  private static final Path MEMORY = Path.of("/dev/shm");

  /** How requests reach a server. */
  enum Protocol {
    GRPC,
    JSON
  }

  private final String address;
  private final ManagedChannel connection;
  private final JsonChannel gateway;
  private final Protocol protocol;
  private final boolean isOurs;
  private final Channel channel;
  private final @Nullable Process process;
  private final @Nullable Path directory;

  private Server(
      String address, boolean isOurs, @Nullable Process process, @Nullable Path directory) {
    connection =
        ManagedChannelBuilder.forTarget(address)
            .usePlaintext()
            .maxInboundMessageSize(MAX_ANSWER_BYTES)
            .build();
    this.address = address;
    this.gateway = new JsonChannel(address);
    this.protocol = Protocol.GRPC;
    this.isOurs = isOurs;
    this.channel = connection;
    this.process = process;
    this.directory = directory;
  }

  private Server(Server other, Protocol protocol, Channel channel) {
    address = other.address;
    connection = other.connection;
    gateway = other.gateway;
    isOurs = other.isOurs;
    this.protocol = protocol;
    this.channel = channel;
    process = null;
    directory = null;
  }

  /**
   * Connects to a server, and starts it first if it is to be a new one.
   *
   * @param what {@code etcd} or {@code ours} for a new one; otherwise {@code HOST:PORT}
   */
  static Server open(String what) {
    return whenServing(
        switch (what) {
          case "etcd" -> startEtcd();
          case "ours" -> startOurs();
          default -> new Server(what, false, null, null);
        });
  }

  /** Connects to a running node of the product. */
  static Server ofOurs(String address) {
    return whenServing(new Server(address, true, null, null));
  }

  /** Starts etcd's gRPC proxy in front of this server, and connects to it. */
  Server behindProxy() {
    int port = Installation.freePorts(1).get(0);
    String own = "127.0.0.1:" + port;
    Launcher proxy =
        new Launcher(List.of(requireEtcd().toString(), "grpc-proxy", "start"))
            .with(
                "--endpoints=" + address, "--listen-addr=" + own, "--advertise-client-url=" + own);
    return whenServing(start(port, false, data -> proxy.with("--data-dir=" + data)));
  }

  private static Server whenServing(Server server) {
    try {
      CallOptions patient =
          CallOptions.DEFAULT.withWaitForReady().withDeadlineAfter(START_SECONDS, TimeUnit.SECONDS);
      ClientCalls.blockingUnaryCall(
          server.channel,
          MaintenanceGrpc.getStatusMethod(),
          patient,
          StatusRequest.getDefaultInstance());
      return server;
    } catch (RuntimeException silent) {
      server.close();
      throw silent;
    }
  }

  /** Returns the etcd binary that {@code bench/peers.sh etcd} gets, or null if there is none. */
  static @Nullable Path etcdBinary() {
    String named = System.getenv("ETCD_BIN");
    Path binary =
        named == null
            ? Installation.home().resolve("bench/target/peers/etcd/usr/bin/etcd")
            : Path.of(named);
    return Files.isExecutable(binary) ? binary : null;
  }

  private static Path requireEtcd() {
    Path binary = etcdBinary();
    if (binary == null) {
      throw new IllegalStateException("no etcd: run bench/peers.sh etcd, or set ETCD_BIN");
    }
    return binary;
  }

  private static Server startEtcd() {
    Path binary = requireEtcd();
    List<Integer> ports = Installation.freePorts(2);
    String client = "127.0.0.1:" + ports.get(0);
    List<String> peers = List.of("127.0.0.1:" + ports.get(1));
    return start(
        ports.get(0),
        false,
        data ->
            Launcher.etcd(binary, 1, client, peers, data)
                .with("--log-level=error", "--bcrypt-cost=4", "--unsafe-no-fsync"));
  }

  private static Server startOurs() {
    int port = Installation.freePorts(1).get(0);
    return start(
        port,
        true,
        data ->
            Launcher.node(Installation.launcher("kv-server"), 1, port, data)
                .withoutVariables(CleanEnvironment.SETTINGS_PREFIX));
  }

  /** Starts the server that the function returns for a data directory. */
  private static Server start(int port, boolean isOurs, Function<Path, Launcher> launcher) {
    try {
      Path directory =
          Files.isWritable(MEMORY)
              ? Files.createTempDirectory(MEMORY, "kv-differential")
              : Files.createTempDirectory("kv-differential");
      Process process =
          launcher
              .apply(directory.resolve("data"))
              .in(directory)
              .start(directory.resolve("console"));
      Server server = new Server("127.0.0.1:" + port, isOurs, process, directory);
      Runtime.getRuntime().addShutdownHook(new Thread(server::end, "kv-differential-end"));
      return server;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the same server, seen through something that changes its answers. */
  Server seenThrough(ClientInterceptor change) {
    return new Server(this, protocol, ClientInterceptors.intercept(channel, change));
  }

  /** Returns the same server, called with a token. */
  Server withToken(String token) {
    Metadata headers = new Metadata();
    headers.put(TOKEN, token);
    return seenThrough(MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Returns the same server, reached by a protocol. */
  Server over(Protocol chosen) {
    return new Server(this, chosen, chosen == Protocol.JSON ? gateway : connection);
  }

  /** Whether it is known to be a node of the product. */
  boolean isOurs() {
    return isOurs;
  }

  Protocol protocol() {
    return protocol;
  }

  /** Calls a method that has one answer. */
  <Q extends Message, A extends Message> A call(MethodDescriptor<Q, A> method, Q request) {
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(PATIENCE_SECONDS, TimeUnit.SECONDS);
    if (method.getType() == MethodType.UNARY) {
      return ClientCalls.blockingUnaryCall(channel, method, options, request);
    }
    Iterator<A> answers =
        ClientCalls.blockingServerStreamingCall(channel, method, options, request);
    A first = answers.next();
    answers.forEachRemaining(more -> {});
    return first;
  }

  /** Opens a stream that reports the leaders of an election. */
  void observe(LeaderRequest request, StreamObserver<LeaderResponse> responses) {
    ElectionGrpc.newStub(channel).observe(request, responses);
  }

  /** Opens a stream of watches. */
  StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> responses) {
    return WatchGrpc.newStub(channel).watch(responses);
  }

  @Override
  public void close() {
    connection.shutdownNow();
    gateway.close();
    end();
  }

  private void end() {
    if (process == null || directory == null) {
      return;
    }
    process.destroyForcibly().onExit().join();
    if (Files.exists(directory)) {
      NodeProcess.deleteTree(directory);
    }
  }
}
