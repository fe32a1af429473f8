package raftkv.api;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.protobuf.StatusProto;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.api.etcd.EtcdServices;
import raftkv.api.etcd.EtcdVersion;
import raftkv.api.kv.KvServices;
import raftkv.boot.RequestLayer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.identity.CallerIdentity;
import raftkv.monitoring.health.HealthMonitor;
import raftkv.monitoring.health.LocalFacts;
import raftkv.node.NoValues;
import raftkv.ports.FormatLevel;
import raftkv.ports.StreamHeap;
import raftkv.ports.TokenExpiries;
import raftkv.ports.ValueStore;
import raftkv.ports.Worker;
import raftkv.ports.Written;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.service.KvService;
import raftkv.service.OutboundBudget;
import raftkv.service.UserService;
import raftkv.service.auth.Authenticator;
import raftkv.service.auth.RebuildMonitor;
import raftkv.service.watch.WatchLimits;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.KvStateMachine;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RaiseLevel;

/** The services over an in-process channel, with {@link ScriptedRequests} as the node. */
final class ServiceFixture implements AutoCloseable {
  static final long ELECTION_NANOS = 300_000_000L;

  final Map<NodeId, String> advertised = new TreeMap<>();
  final ScriptedRequests requests = new ScriptedRequests();
  final TestLoop loop = new TestLoop();
  final KvStateMachine machine = KvStateMachine.empty();
  final OutboundBudget budget;
  final TimeMarks timeMarks = new TimeMarks(List.of(), new TimeMarksTest.Saved(), () -> 1_000);
  private final Map<String, Function<Refusal, StatusRuntimeException>> wordings = new HashMap<>();
  final OpenStreams streams = new OpenStreams(loop, wordings);
  final Errors errors;
  final WatchRegistry watches;
  final StreamHeap streamHeap = new StreamHeap();
  final KvServiceGrpc.KvServiceBlockingStub kv;
  final ClusterServiceGrpc.ClusterServiceBlockingStub cluster;

  final ManagedChannel channel;

  private final ApiServer.Node node;
  private final ApiServer.Shared shared;
  final RecentClients recent = new RecentClients(loop, 1 << 20);
  private final ClientSurvey.Sources clients =
      new ClientSurvey.Sources(loop, new UnlimitedConnections(), List.of(streams), recent);

  /** The lines about refusals. */
  final List<String> logged = new ArrayList<>();

  private final RefusalLog log = new RefusalLog(clients, (line, _) -> logged.add(line));
  private final Authenticator authenticator =
      new Authenticator(
          machine,
          () -> RebuildMonitor.Phase.DONE,
          loop,
          Runnable::run,
          line -> {},
          new TokenExpiries(Duration.ofHours(1), () -> 0),
          new Random(1));
  private final List<Runnable> closers = new ArrayList<>();

  final LocalFacts local = new LocalFacts("", () -> 0, () -> 0, () -> 1_000);

  /** The number of tasks that the read worker has run. */
  int workerTasks;

  /** Runs the tasks of the read worker. */
  Worker worker = Runnable::run;

  ServiceFixture() {
    this(CallMode.UNARY);
  }

  /** Creates the services. The stub of the data service sends its requests in the given mode. */
  ServiceFixture(CallMode mode) {
    this(mode, new NoValues());
  }

  ServiceFixture(CallMode mode, ValueStore values) {
    TreeMap<NodeId, String> addresses = new TreeMap<>();
    addresses.put(new NodeId(2), "two:9002");
    addresses.put(new NodeId(3), "three:9003");
    Endpoints endpoints = new Endpoints(addresses, advertised::get, false);
    errors = new Errors(endpoints, ELECTION_NANOS, log);
    RequestLayer.Limits limits =
        RequestLayer.Limits.of(1 << 30, 32 << 20).withWatches(WatchLimits.forHeap(64 << 20));
    RequestLayer layer =
        new RequestLayer(requests, machine, loop, values, this::runOnWorker, limits, streamHeap);
    KvService service = layer.service();
    budget = service.budget();
    watches = layer.watches();
    node = node(endpoints);
    UserService users = new UserService(service, machine, authenticator, () -> null);
    shared =
        new ApiServer.Shared(
            service,
            errors,
            watches,
            layer.locks(),
            users,
            new ApiServer.OpenCalls(),
            new Shedding(loop::nowNanos),
            clients);
    log.start();
    List<ApiServer.Api> apis =
        List.of(
            KvServices.of(node, shared),
            EtcdServices.of(node, shared, new EtcdVersion(EtcdVersion.DEFAULT)));
    wordings.putAll(ApiServer.wordingsOf(apis));
    List<ServerServiceDefinition> services =
        apis.stream().flatMap(api -> api.services().stream()).toList();
    channel = serve(List.of(), services);
    KvServiceGrpc.KvServiceBlockingStub stub = KvServiceGrpc.newBlockingStub(channel);
    kv = mode == CallMode.UNARY ? stub : stub.withInterceptors(new PipelineInterceptor());
    cluster = ClusterServiceGrpc.newBlockingStub(channel);
  }

  /** Serves a test's own handlers behind the {@link AccessGuard}, which the others run without. */
  ManagedChannel serveWithAccessGuard(ServerServiceDefinition service) {
    AccessGuard guard = new AccessGuard(node, shared, wordings, authenticator, () -> false);
    return serve(List.of(guard), List.of(service));
  }

  private ManagedChannel serve(
      List<GuardedMethods.Guard> guards, List<ServerServiceDefinition> services) {
    GuardedMethods methods = new GuardedMethods(node, shared, guards, wordings, streams, services);
    String name = InProcessServerBuilder.generateName();
    Server server = methods.serve(InProcessServerBuilder.forName(name).directExecutor());
    try {
      server.start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    ManagedChannel opened = InProcessChannelBuilder.forName(name).directExecutor().build();
    closers.add(opened::shutdownNow);
    closers.add(server::shutdownNow);
    return opened;
  }

  private void runOnWorker(Runnable task) {
    workerTasks++;
    worker.execute(task);
  }

  private ApiServer.Node node(Endpoints endpoints) {
    return new ApiServer.Node(
        requests,
        machine,
        loop,
        new UnlimitedConnections(),
        (local, remote) -> CallerIdentity.PLAIN,
        endpoints,
        ELECTION_NANOS,
        "test",
        timeMarks,
        answer -> answer.accept(Map.of()),
        () -> 0,
        new HealthMonitor(new NodeId(1), local, HealthMonitor.STALL, () -> {}),
        false);
  }

  /** Applies every write at the same index with this result. */
  void answerWrites(KvAnswer answer) {
    requests.writeOutcome =
        Outcome.of(new Written(new LogPosition(80, 5), AnswerCodec.encode(answer), false));
  }

  /** From now on writes are applied to the state machine, which has reached the newest level. */
  ServiceFixture atNewestLevel() {
    return atNewestLevel(ModelLimits.withHistory(1 << 20));
  }

  /** The same with other limits. */
  ServiceFixture atNewestLevel(ModelLimits limits) {
    requests.log = new AppliedLog(machine);
    requests.log.apply(new RaiseLevel(FormatLevel.NEWEST.number(), limits));
    return this;
  }

  @Override
  public void close() {
    closers.forEach(Runnable::run);
  }

  /** An error as the client receives it. */
  record Seen(
      Status.Code code,
      String reason,
      ErrorInfo info,
      @Nullable RetryInfo retry,
      @Nullable BadRequest badRequest,
      Metadata trailers,
      int detailBytes) {
    String value(String key) {
      return info.getMetadataOrDefault(key, "(absent)");
    }
  }

  static Seen seen(StatusRuntimeException thrown) {
    com.google.rpc.Status status =
        Objects.requireNonNull(StatusProto.fromThrowable(thrown), "status details");
    ErrorInfo info = ErrorInfo.getDefaultInstance();
    RetryInfo retry = null;
    BadRequest bad = null;
    try {
      for (Any detail : status.getDetailsList()) {
        if (detail.is(ErrorInfo.class)) {
          info = detail.unpack(ErrorInfo.class);
        } else if (detail.is(RetryInfo.class)) {
          retry = detail.unpack(RetryInfo.class);
        } else if (detail.is(BadRequest.class)) {
          bad = detail.unpack(BadRequest.class);
        }
      }
    } catch (InvalidProtocolBufferException e) {
      throw new UncheckedIOException(e);
    }
    return new Seen(
        thrown.getStatus().getCode(),
        info.getReason(),
        info,
        retry,
        bad,
        Objects.requireNonNull(thrown.getTrailers(), "trailers"),
        status.getSerializedSize());
  }
}
