package raftkv.client.fake;

import com.google.protobuf.Empty;
import com.google.protobuf.Int32Value;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.condition.OS;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.HealthState;
import raftkv.proto.kv.v1.PrefixUsageResponse;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.TimeMarksResponse;
import raftkv.proto.kv.v1.TopResponse;

/**
 * A fake node. Each data call is handled by the next {@link Treatment} in the node's script. When
 * the script is empty, the node simply answers. All nodes share the store, so each can answer every
 * request.
 */
public final class FakeNode implements AutoCloseable {
  private final FakeCluster cluster;
  private final int id;
  private final Socket reservation = reservePort();
  private final int port = reservation.getLocalPort();
  private Server server;
  private final Deque<Treatment> script = new ArrayDeque<>();
  private final List<MessageLite> received = new ArrayList<>();
  private final List<FakePipeline> pipelines = new ArrayList<>();
  private final List<FakeWatch> watches = new ArrayList<>();
  private int pipelinesOpened;
  private int leaderQuestions;
  private boolean hung;
  private int ignoredCalls;
  private volatile boolean ready = true;
  private final AtomicInteger healthChecks = new AtomicInteger();
  private volatile Duration delay = Duration.ZERO;
  private CompletableFuture<Void> membersGate = CompletableFuture.completedFuture(null);
  private long lag;
  private String condition = "";
  private HealthResponse health =
      HealthResponse.newBuilder().setState(HealthState.HEALTH_STATE_HEALTHY).build();
  private volatile @Nullable TopResponse top;
  private volatile @Nullable PrefixUsageResponse usage;
  private @Nullable TimeMarksResponse timeMarks;
  private boolean failsHealth;
  private volatile String clusterId = "00112233445566778899aabbccddeeff";

  FakeNode(FakeCluster cluster, int id) {
    this.cluster = cluster;
    this.id = id;
    this.server = start();
  }

  /** The node's id. */
  public int id() {
    return id;
  }

  /** The node's port. */
  public int port() {
    return port;
  }

  /** The endpoint for clients. */
  public String endpoint() {
    return "localhost:" + port;
  }

  /** Adds treatments to the script, one for each of the next data calls. */
  public synchronized FakeNode next(Treatment... treatments) {
    script.addAll(List.of(treatments));
    return this;
  }

  /**
   * Makes the node accept all calls, including those for its status, but answer only health checks.
   */
  public synchronized void hang() {
    hung = true;
  }

  /** Makes the node leave the next calls for its status, members or hash unanswered. */
  public synchronized void ignoreCalls(int count) {
    ignoredCalls = count;
  }

  /** Makes the node report to health checks that it is not ready. It still answers other calls. */
  public void turnUnready() {
    ready = false;
  }

  /** The number of calls to gRPC's health service. */
  public int healthChecks() {
    return healthChecks.get();
  }

  private ServerServiceDefinition healthService() {
    MethodDescriptor<Empty, Int32Value> check =
        MethodDescriptor.newBuilder(
                ProtoUtils.marshaller(Empty.getDefaultInstance()),
                ProtoUtils.marshaller(Int32Value.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName("grpc.health.v1.Health/Check")
            .build();
    return ServerServiceDefinition.builder("grpc.health.v1.Health")
        .addMethod(check, ServerCalls.asyncUnaryCall((request, observer) -> onCheck(observer)))
        .build();
  }

  private void onCheck(StreamObserver<Int32Value> observer) {
    healthChecks.incrementAndGet();
    new Reply<>(this, observer).answer(Int32Value.of(ready ? 1 : 2));
  }

  /** Makes the node answer each call for its status, members or load only after this time. */
  public void slowDown(Duration time) {
    delay = time;
  }

  /** Makes the node claim to be in another cluster, as if its address had been recycled. */
  public void moveToAnotherCluster() {
    clusterId = "ff".repeat(16);
  }

  /** Ends all open pipelines with the given status. */
  public void endPipelines(StatusRuntimeException status) {
    List<FakePipeline> ended;
    synchronized (this) {
      ended = List.copyOf(pipelines);
      pipelines.clear();
    }
    ended.forEach(pipeline -> pipeline.end(status));
  }

  /** The number of pipelines that clients have opened. */
  public synchronized int pipelinesOpened() {
    return pipelinesOpened;
  }

  /** The number of pipelines that their clients have ended in order. */
  public long pipelinesHalfClosed() {
    List<FakePipeline> all;
    synchronized (this) {
      all = List.copyOf(pipelines);
    }
    return all.stream().filter(FakePipeline::isHalfClosed).count();
  }

  synchronized FakePipeline opened(FakePipeline pipeline) {
    pipelines.add(pipeline);
    pipelinesOpened++;
    return pipeline;
  }

  /** Closes the node's port and all its connections. */
  public void stop() {
    watches().forEach(FakeWatch::forget);
    server.shutdownNow();
    try {
      server.awaitTermination();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Starts the node again on the same port. */
  public void restart() {
    server = start();
  }

  /** The data requests that the node has received, in order. */
  public synchronized List<MessageLite> received() {
    return List.copyOf(received);
  }

  /**
   * The number of requests that asked for the leader. A real node answers them once it knows a
   * leader.
   */
  public synchronized int leaderQuestions() {
    return leaderQuestions;
  }

  /** Makes this node report that it lacks the last entries of the log. */
  public synchronized void lagBy(long entries) {
    lag = entries;
  }

  /** Makes this node report a condition in its status. */
  public synchronized void report(String reported) {
    condition = reported;
  }

  /** Sets the response to {@code Health}. */
  public synchronized void report(HealthResponse reported) {
    health = reported;
  }

  /** Sets the response to {@code Top}, which fails until then. */
  public void report(TopResponse reported) {
    top = reported;
  }

  /** The same for {@code PrefixUsage}. */
  public void report(PrefixUsageResponse reported) {
    usage = reported;
  }

  @Nullable TopResponse top() {
    return top;
  }

  @Nullable PrefixUsageResponse usage() {
    return usage;
  }

  /** The same for {@code TimeMarks}. */
  public synchronized void report(TimeMarksResponse reported) {
    timeMarks = reported;
  }

  synchronized @Nullable TimeMarksResponse timeMarks() {
    return timeMarks;
  }

  /** Makes {@code Health} fail, while {@code Status} still succeeds. */
  public synchronized void failHealth() {
    failsHealth = true;
  }

  /** Makes the node answer {@code Members} only after it has received {@code Health}. */
  public synchronized void holdMembersUntilHealth() {
    membersGate = new CompletableFuture<>();
  }

  synchronized CompletableFuture<Void> membersGate() {
    return membersGate;
  }

  synchronized boolean failsHealth() {
    return failsHealth;
  }

  synchronized HealthResponse health() {
    return health;
  }

  synchronized String condition() {
    return condition;
  }

  synchronized long lag() {
    return lag;
  }

  ResponseHeader header() {
    FakeCluster.Leadership leadership = cluster.leadership();
    ResponseHeader.Builder header =
        ResponseHeader.newBuilder()
            .setClusterId(clusterId)
            .setConfigurationIndex(cluster.membership().index())
            .setNodeId(id)
            .setTerm(leadership.term())
            .setAppliedIndex(cluster.store().index())
            .setLeaderId(leadership.leaderId());
    if (leadership.leaderId() > 0) {
      header.setLeaderEndpoint(cluster.internalNameOf(leadership.leaderId()));
    }
    return header.build();
  }

  FakeCluster cluster() {
    return cluster;
  }

  <A> void onData(MessageLite request, Supplier<A> apply, StreamObserver<A> observer) {
    if (!cluster.auth().admitsCurrentCall()) {
      observer.onError(FakeAuth.unauthenticated());
      return;
    }
    Treatment treatment;
    synchronized (this) {
      received.add(request);
      Treatment scripted = script.poll();
      treatment = hung ? Treatment.swallow() : scripted == null ? Treatment.answer() : scripted;
    }
    try {
      treatment.treat(apply, new Reply<>(this, observer));
    } catch (StatusRuntimeException refusedByTheState) {
      observer.onError(refusedByTheState);
    }
  }

  /** Opens a watch. A node that hangs tells it nothing. */
  void onWatch(FakeWatch watch) {
    boolean answers;
    synchronized (this) {
      received.add(watch.request());
      watches.add(watch);
      answers = !hung;
    }
    if (answers) {
      cluster.store().watch(watch);
    }
  }

  /** The watches that clients have opened, in order. */
  public synchronized List<FakeWatch> watches() {
    return List.copyOf(watches);
  }

  <A> void onLeaderQuestion(Supplier<A> apply, StreamObserver<A> observer) {
    synchronized (this) {
      leaderQuestions++;
    }
    onStatus(apply, observer);
  }

  <A> void onStatus(Supplier<A> apply, StreamObserver<A> observer) {
    boolean answers;
    synchronized (this) {
      answers = !hung && ignoredCalls-- <= 0;
    }
    Runnable answer = () -> new Reply<>(this, observer).answer(apply.get());
    if (answers && delay.isZero()) {
      answer.run();
    } else if (answers) {
      var unused =
          CompletableFuture.runAsync(
              answer, CompletableFuture.delayedExecutor(delay.toMillis(), TimeUnit.MILLISECONDS));
    }
  }

  /**
   * Binds a socket that never listens. While the node is stopped, connections to its port are
   * refused, and the port is not given to a node of another test. Windows lets no two sockets share
   * a port, so there the socket only chooses it.
   */
  private static Socket reservePort() {
    try {
      Socket socket = new Socket();
      socket.setReuseAddress(true);
      socket.bind(null);
      if (OS.WINDOWS.isCurrentOs()) {
        socket.close();
      }
      return socket;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Server start() {
    try {
      return NettyServerBuilder.forAddress(new InetSocketAddress("localhost", port))
          .directExecutor()
          .addService(new FakeKvService(this))
          .addService(new FakeClusterService(this))
          .addService(cluster.auth().serviceOf(this))
          .addService(FakeAuth.memberListOf(this))
          .addService(healthService())
          .intercept(cluster.auth())
          .build()
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    server.shutdownNow();
    try {
      reservation.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** What a treatment can do with a call. */
  public static final class Reply<A> {
    private final FakeNode node;
    private final StreamObserver<A> observer;

    Reply(FakeNode node, StreamObserver<A> observer) {
      this.node = node;
      this.observer = observer;
    }

    void answer(A answer) {
      observer.onNext(answer);
      observer.onCompleted();
    }

    void fail(StatusRuntimeException failure) {
      observer.onError(failure);
    }

    void swallow() {
      // The call stays open until its deadline.
    }

    void crash() {
      node.server.shutdownNow();
    }
  }
}
