package raftkv.api;

import io.grpc.Server;
import io.grpc.ServerBuilder;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.monitoring.health.LocalFacts;
import raftkv.monitoring.health.Observation;
import raftkv.net.inbound.Relay;
import raftkv.node.contract.Condition;
import raftkv.ports.Worker;

/**
 * The listener of {@code --client-port}, which opens and closes as {@link Shedding} decides. The
 * loop makes the decisions. A worker carries them out, because gRPC blocks while it binds or closes
 * a port. gRPC cannot restart a server, so each opening has a new one.
 */
public final class ClientPort {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final long CHECK_NANOS = 1_000_000_000L / Shedding.CHECKS_PER_SECOND;

  /** How long calls in flight may take after the GOAWAY. Streams never end by themselves. */
  private static final long GRACE_MILLIS = 500;

  private final ApiServer.Node node;
  private final Supplier<Server> servers;
  private final Runnable cutOff;
  private final Observation.Source members;
  private final Worker worker;
  private final LocalFacts facts;

  // Owned by the loop.
  private final Shedding shedding;
  private @Nullable CompletableFuture<Observation> poll;
  private boolean isWorkerBusy;

  // Guarded by this.
  private @Nullable Server server;
  private boolean hasWarned;
  private boolean isStopped;

  /**
   * The port's network.
   *
   * @param builder makes the builder of a server, which has the address and the transport's limits
   * @param cutOff closes all connections of the port
   */
  public record Sockets(
      Supplier<? extends ServerBuilder<?>> builder, Relay relay, Runnable cutOff) {}

  /** Creates the port, which stays closed until it is started and the node is ready. */
  public ClientPort(
      ApiServer.Node node,
      GuardedMethods methods,
      Sockets sockets,
      Observation.Source members,
      Worker worker) {
    this.node = node;
    this.servers = () -> methods.serve(sockets.builder().get(), sockets.relay());
    this.cutOff = sockets.cutOff();
    this.members = members;
    this.worker = worker;
    this.facts = node.health().local();
    this.shedding = new Shedding(node.shedsWithoutLeader());
  }

  /** Starts the checks, which end with the loop. */
  public void start() {
    node.loop().execute(this::check);
  }

  private void check() {
    node.requests().status(status -> decide(status.condition()));
    node.loop().schedule(this::check, CHECK_NANOS);
  }

  private void decide(Condition condition) {
    Observation observed = null;
    if (poll != null && poll.isDone()) {
      observed = poll.isCompletedExceptionally() ? null : poll.join();
      poll = null;
    }
    shedding.check(condition, observed);
    if (poll == null && shedding.needsMembers()) {
      poll = members.poll();
    }
    if (!isWorkerBusy && shedding.isOpen() == facts.isClientPortClosed()) {
      isWorkerBusy = true;
      Runnable change = shedding.isOpen() ? this::open : () -> shed(condition);
      worker.execute(change);
      worker.execute(() -> node.loop().execute(() -> isWorkerBusy = false));
    }
  }

  /** If it fails, the next check tries again. */
  private synchronized void open() {
    if (isStopped) {
      return;
    }
    Server created = servers.get();
    try {
      server = created.start();
      hasWarned = false;
      facts.setClientPortClosed(false);
      LOG.info("opened the client port {}", created.getPort());
    } catch (IOException taken) {
      created.shutdownNow();
      if (!hasWarned) {
        LOG.warn("cannot open the client port, and keeps trying: {}", Causes.rootMessage(taken));
      }
      hasWarned = true;
    }
  }

  private synchronized void shed(Condition reason) {
    Server closing = server;
    if (closing == null || isStopped) {
      return;
    }
    LOG.warn("closing the client port until this node has recovered: {}", reason);
    server = null;
    facts.setClientPortClosed(true);
    try {
      closing.shutdown().awaitTermination(GRACE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    // gRPC would reset the streams. Clients take that for a cancellation, and do not resume them.
    cutOff.run();
  }

  /** Sends GOAWAY, and never opens the port again. */
  public synchronized void announceStop() {
    isStopped = true;
    if (server != null) {
      server.shutdown();
    }
  }

  /** As {@link ApiServer#stop()}, which has to end the streams first. */
  public synchronized void stop() {
    isStopped = true;
    if (server != null) {
      ApiServer.stop(server);
    }
  }
}
