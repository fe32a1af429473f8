package raftkv.api;

import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.logging.log4j.LogManager;
import raftkv.errors.Refusal;
import raftkv.identity.CallerIdentity;
import raftkv.monitoring.health.HealthMonitor;
import raftkv.node.contract.Requests;
import raftkv.ports.ConnectionLimit;
import raftkv.ports.EventLoop;
import raftkv.service.KvService;
import raftkv.service.UserService;
import raftkv.service.auth.Authenticator;
import raftkv.service.lock.LockService;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.KvStateMachine;

/**
 * The gRPC server of {@code --port}, which has all services, and the methods of the client port.
 */
public final class ApiServer {
  private static final long SHUTDOWN_WAIT_MILLIS = 200;

  private final Server server;
  private final EventLoop loop;
  private final HealthReporter health;
  private final ClientSurvey.Sources clients;
  private final RefusalLog log;
  private final Services services;
  private final List<ApiFactory> factories;
  private final OpenCalls open = new OpenCalls();
  private final Shedding shedding;

  private final GuardedMethods methods;

  /** Set after the warm-up, whose own anonymous calls do not belong in the audit log. */
  private volatile boolean auditing;

  /**
   * What the services need from the node.
   *
   * @param requests passes requests to the node
   * @param machine the replicated state, read on the loop only
   * @param loop the node's event loop
   * @param connections the limit of client connections
   * @param callers who has opened a connection
   * @param endpoints the addresses of the members for clients
   * @param electionNanos the approximate duration of an election
   * @param version the program's version
   * @param timeMarks when indexes were committed
   * @param diagnostics for an engineer after an incident
   * @param certificateEndMillis when this node's certificate ends; 0 without TLS
   * @param health the health of the whole cluster
   * @param shedsWithoutLeader whether this port closes while the node is cut off
   */
  public record Node(
      Requests requests,
      KvStateMachine machine,
      EventLoop loop,
      ConnectionLimit connections,
      CallerIdentity.Lookup callers,
      Endpoints endpoints,
      long electionNanos,
      String version,
      TimeMarks timeMarks,
      Diagnostics diagnostics,
      LongSupplier certificateEndMillis,
      HealthMonitor health,
      boolean shedsWithoutLeader) {}

  /** What all APIs of a port have in common. */
  public record Shared(
      KvService service,
      Errors errors,
      WatchRegistry watches,
      LockService locks,
      UserService users,
      OpenCalls open,
      Shedding shedding,
      ClientSurvey.Sources clients) {}

  /** Counts for the limits that the handlers of both ports share. Owned by the loop. */
  public static final class OpenCalls {
    public int logStreams;
    public int surveys;

    /** The renewals of all keep-alive streams, which together must not fill the node's inbox. */
    public int renewals;
  }

  /**
   * What serves the requests of all APIs.
   *
   * @param authenticator has the node's tokens and audit log
   */
  public record Services(
      KvService data,
      WatchRegistry watches,
      LockService locks,
      UserService users,
      Authenticator authenticator,
      RecentClients recent) {}

  /**
   * One API of the node.
   *
   * @param refusals words the refusal of a call that has not reached its handler
   */
  public record Api(
      List<ServerServiceDefinition> services, Function<Refusal, StatusRuntimeException> refusals) {}

  /** Creates an API. */
  public interface ApiFactory {
    /** Creates its services. */
    Api create(Node node, Shared shared);
  }

  /**
   * Creates the server without starting it.
   *
   * @param builder makes the builder, which has the port and the transport's limits
   * @param peers makes the service for the other members
   */
  public ApiServer(
      Supplier<? extends ServerBuilder<?>> builder,
      Supplier<ServerServiceDefinition> peers,
      Node node,
      Services services,
      List<ApiFactory> factories) {
    this.loop = node.loop();
    this.clients =
        new ClientSurvey.Sources(
            loop, node.connections(), new CopyOnWriteArrayList<>(), services.recent());
    this.log = new RefusalLog(clients, LogManager.getLogger(RefusalLog.class)::warn);
    node.connections().onLimitReached(log::nameLargestClients);
    this.health = new HealthReporter(node.loop(), node.requests());
    this.shedding = new Shedding(node.loop()::nowNanos);
    this.services = services;
    this.factories = factories;
    this.methods = methods(node, List.of(peers.get()));
    this.server = methods.serve(builder.get());
  }

  /**
   * Creates the public APIs once more, without the service for members. They share the request
   * layer and its limits, but name the addresses of that node's {@link Endpoints}.
   */
  public GuardedMethods methodsForClients(Node node) {
    return methods(node, List.of());
  }

  private GuardedMethods methods(Node node, List<ServerServiceDefinition> forMembers) {
    Errors errors = new Errors(node.endpoints(), node.electionNanos(), log);
    Shared shared =
        new Shared(
            services.data(),
            errors,
            services.watches(),
            services.locks(),
            services.users(),
            open,
            shedding,
            clients);
    List<Api> created = factories.stream().map(factory -> factory.create(node, shared)).toList();
    Map<String, Function<Refusal, StatusRuntimeException>> wordings = wordingsOf(created);
    List<ServerServiceDefinition> all = new ArrayList<>(forMembers);
    all.add(health.service().bindService());
    all.add(ProtoReflectionServiceV1.newInstance().bindService());
    all.add(OldReflection.service().bindService());
    created.forEach(api -> all.addAll(api.services()));
    ConnectionGuard connections = new ConnectionGuard(node.connections(), errors);
    List<GuardedMethods.Guard> guards =
        List.of(
            connections,
            new AccessGuard(node, shared, wordings, services.authenticator(), () -> auditing),
            connections::keepBackup);
    OpenStreams streams = new OpenStreams(loop, wordings);
    clients.ports().add(streams);
    return new GuardedMethods(node, shared, guards, wordings, streams, all);
  }

  /** How each service words a refusal, by its name. */
  static Map<String, Function<Refusal, StatusRuntimeException>> wordingsOf(List<Api> apis) {
    Map<String, Function<Refusal, StatusRuntimeException>> wordings = new HashMap<>();
    for (Api api : apis) {
      api.services()
          .forEach(each -> wordings.put(each.getServiceDescriptor().getName(), api.refusals()));
    }
    return wordings;
  }

  /** The methods of all services, for HTTP/1.1. */
  public GuardedMethods methods() {
    return methods;
  }

  public RefusalLog refusals() {
    return log;
  }

  /** Decides for both ports. */
  public Shedding shedding() {
    return shedding;
  }

  /** The methods of all gRPC services. */
  Stream<MethodDescriptor<?, ?>> descriptors() {
    return methods.descriptors();
  }

  /**
   * Starts to listen. Then the server calls itself once with each kind of call.
   *
   * @param self opens a channel to this server
   * @throws IOException if the port cannot be used
   */
  public void start(Supplier<ManagedChannel> self) throws IOException {
    server.start();
    new WarmUp(self.get()).run();
    auditing = true;
    log.start();
    loop.execute(services.data().activity()::start);
    health.start();
  }

  /** The number of open watches, of both APIs. Called on the loop. */
  public int watchCount() {
    return services.watches().count();
  }

  /** Reports NOT_SERVING, and ends the clients' streams on {@code --port}. Called on the loop. */
  public void drain() {
    health.stop();
    methods.streams().drain();
  }

  /** Stops the server. Members' calls that are still open after a short wait are cancelled. */
  public void stop() {
    server.shutdown();
    try {
      if (!server.awaitTermination(SHUTDOWN_WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
        server.shutdownNow().awaitTermination(SHUTDOWN_WAIT_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }
}
