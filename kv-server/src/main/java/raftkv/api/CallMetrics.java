package raftkv.api;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerBuilder;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.ports.DurationHistogram;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.raft.v1.RaftPeerGrpc;

/**
 * Counts the calls of clients, by method and status. A pipelined call counts like a unary one. The
 * nodes' own calls are left out, and so are unknown methods, whose names would fill the memory.
 * Thread-safe.
 */
public final class CallMetrics extends ServerStreamTracer.Factory {
  /** Marks the warm-up and the members' polls. It is ignored on other calls, so none can hide. */
  private static final Metadata.Key<String> INTERNAL =
      Metadata.Key.of("raftkv-internal", Metadata.ASCII_STRING_MARSHALLER);

  private static final String STATUS = ClusterServiceGrpc.getStatusMethod().getFullMethodName();
  private static final Context.Key<CallMetrics> CURRENT = Context.key("raftkv.metrics");

  /** The clients that send these calls. */
  public final CallerCounts callers;

  /** The durations of all calls except streams and lock waits. */
  public final DurationHistogram latencies = new DurationHistogram();

  /** How long their requests have waited to be parsed. */
  public final DurationHistogram queueWaits = new DurationHistogram();

  /** The messages of these calls. */
  public final Traffic traffic = new Traffic();

  public final PeerMetrics peers = new PeerMetrics();

  private final LongSupplier clock;
  private final Map<String, MethodCalls> methods = new ConcurrentHashMap<>();
  private volatile boolean warmingUp;

  /**
   * Creates the counters.
   *
   * @param clock the time in nanoseconds, for any thread
   */
  public CallMetrics(LongSupplier clock) {
    this.clock = clock;
    this.callers = new CallerCounts(clock);
  }

  /** A channel for the warm-up, or for polling a member's status. */
  public static Channel uncounted(Channel channel) {
    Metadata headers = new Metadata();
    headers.put(INTERNAL, "1");
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Whether a call claims to be the warm-up or a member's poll. Any client can claim that. */
  static boolean isInternal(Metadata headers) {
    return headers.containsKey(INTERNAL);
  }

  /** The metrics of the call whose handler is running; null if it is not counted. */
  public static @Nullable CallMetrics current() {
    return of(Context.current());
  }

  static @Nullable CallMetrics of(Context call) {
    return CURRENT.get(call);
  }

  /** Lets the server of this builder count its calls. */
  public Supplier<ServerBuilder<?>> counting(Supplier<ServerBuilder<?>> builder) {
    return () -> builder.get().addStreamTracerFactory(this);
  }

  /** Sets whether the node is calling itself to warm up. */
  public void setWarmingUp(boolean isWarmingUp) {
    warmingUp = isWarmingUp;
  }

  public long nowNanos() {
    return clock.getAsLong();
  }

  /** Counts a pipelined call when it is answered. */
  public void countPipelined(MethodDescriptor<?, ?> method, Status status, long startNanos) {
    end(start(method), status, startNanos);
  }

  /** Counts a call that was refused before gRPC saw it. */
  public void countRefused(MethodDescriptor<?, ?> method, Status status, long queuedNanos) {
    queueWaits.record(queuedNanos);
    end(start(method), status, nowNanos());
  }

  /** Starts the series of all methods of a server at 0. */
  public void register(ApiServer server) {
    server
        .descriptors()
        .filter(method -> !RaftPeerGrpc.SERVICE_NAME.equals(method.getServiceName()))
        .forEach(this::callsOf);
  }

  /** All methods, sorted by name. */
  public Collection<MethodCalls> methods() {
    return new TreeMap<>(methods).values();
  }

  /** The methods that were called, sorted by name. */
  public Collection<MethodCalls> calledMethods() {
    return methods().stream().filter(calls -> calls.startedCount() > 0).toList();
  }

  /** The number of unary and pipelined calls that have ended. */
  public long requestCount() {
    return requests().mapToLong(MethodCalls::endedCount).sum();
  }

  /** How many of them ended with a server error. */
  public long serverErrorCount() {
    return requests().mapToLong(MethodCalls::failedCount).sum();
  }

  private Stream<MethodCalls> requests() {
    return methods.values().stream().filter(MethodCalls::isRequest);
  }

  private MethodCalls callsOf(MethodDescriptor<?, ?> method) {
    return methods.computeIfAbsent(method.getFullMethodName(), name -> new MethodCalls(method));
  }

  private MethodCalls start(MethodDescriptor<?, ?> method) {
    MethodCalls calls = callsOf(method);
    calls.start();
    return calls;
  }

  private void end(MethodCalls calls, Status status, long startNanos) {
    long nanos = nowNanos() - startNanos;
    calls.end(status, nanos);
    if (calls.hasLatency()) {
      latencies.record(nanos);
    }
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    if (isInternal(headers) && (warmingUp || method.equals(STATUS))) {
      return new ServerStreamTracer() {};
    }
    return method.startsWith(RaftPeerGrpc.SERVICE_NAME + "/")
        ? new TrafficTracer(peers.traffic)
        : new ClientTracer();
  }

  private static class TrafficTracer extends ServerStreamTracer {
    private final Traffic traffic;

    TrafficTracer(Traffic traffic) {
      this.traffic = traffic;
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long bytes) {
      traffic.received(wireBytes);
    }

    @Override
    public void outboundMessageSent(int number, long wireBytes, long bytes) {
      traffic.sent(wireBytes);
    }
  }

  private final class ClientTracer extends TrafficTracer {
    private final long startNanos = nowNanos();
    private @Nullable MethodCalls calls;
    private @Nullable InetAddress host;

    ClientTracer() {
      super(CallMetrics.this.traffic);
    }

    @Override
    public Context filterContext(Context context) {
      return context.withValue(CURRENT, CallMetrics.this);
    }

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> call) {
      MethodDescriptor<?, ?> descriptor = call.getMethodDescriptor();
      if (descriptor.getSchemaDescriptor() != null) {
        SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        host = remote instanceof InetSocketAddress internet ? internet.getAddress() : null;
        calls = start(descriptor);
      }
    }

    /** A pipeline is one call with many messages. */
    @Override
    public void inboundMessageRead(int number, long wireBytes, long bytes) {
      super.inboundMessageRead(number, wireBytes, bytes);
      if (calls != null) {
        callers.count(host);
      }
    }

    @Override
    public void streamClosed(Status status) {
      if (calls != null) {
        end(calls, isDisconnect(status) ? Status.CANCELLED : status, startNanos);
      }
    }
  }

  /**
   * Whether gRPC reports that the connection has ended. No client receives this status. Like etcd,
   * we count it as a cancellation, because it is how the streams of every exiting process end.
   */
  private static boolean isDisconnect(Status status) {
    return status.getCause() instanceof IOException
        || "connection terminated for unknown reason".equals(status.getDescription());
  }
}
