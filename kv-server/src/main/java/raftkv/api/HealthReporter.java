package raftkv.api;

import io.grpc.BindableService;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import raftkv.node.contract.Requests;
import raftkv.ports.EventLoop;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.KvServiceGrpc;

/**
 * The gRPC health service. The service "" and the data service report SERVING while the node is
 * ready. {@code live} and the cluster service report SERVING while the process runs, so that a
 * restart policy does not stop a node that lacks a quorum. The status is updated ten times a
 * second. Owned by the loop.
 */
final class HealthReporter {
  static final String LIVE = "live";
  private static final long INTERVAL_NANOS = 100_000_000L;

  private final HealthStatusManager health = new HealthStatusManager();
  private final EventLoop loop;
  private final Requests requests;
  private boolean stopped;

  HealthReporter(EventLoop loop, Requests requests) {
    this.loop = loop;
    this.requests = requests;
    setServing(ServingStatus.NOT_SERVING);
    health.setStatus(LIVE, ServingStatus.SERVING);
    health.setStatus(ClusterServiceGrpc.SERVICE_NAME, ServingStatus.SERVING);
  }

  BindableService service() {
    return health.getHealthService();
  }

  /** Starts the updates. Thread-safe. */
  void start() {
    loop.execute(this::update);
  }

  /** Reports NOT_SERVING for all services from now on. Runs on the loop. */
  void stop() {
    stopped = true;
    health.enterTerminalState();
  }

  private void update() {
    if (!stopped) {
      requests.status(status ->
          setServing(status.isReady() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING));
      loop.schedule(this::update, INTERVAL_NANOS);
    }
  }

  private void setServing(ServingStatus status) {
    health.setStatus(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, status);
    health.setStatus(KvServiceGrpc.SERVICE_NAME, status);
  }
}
