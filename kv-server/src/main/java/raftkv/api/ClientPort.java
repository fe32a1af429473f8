package raftkv.api;

import io.grpc.Server;
import io.grpc.ServerBuilder;
import java.io.IOException;
import java.util.function.Supplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.monitoring.health.LocalFacts;
import raftkv.net.inbound.Relay;
import raftkv.ports.ClientListener;
import raftkv.ports.Worker;

/**
 * The listener of {@code --client-port}, which opens and closes as the node decides (ADR 118). A
 * worker does that, because gRPC blocks while it binds or closes a port. gRPC cannot restart a
 * server, so each opening has a new one.
 */
public final class ClientPort implements ClientListener {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final long RETRY_NANOS = 500_000_000L;

  private final ApiServer.Node node;
  private final Supplier<Server> servers;
  private final OpenStreams streams;
  private final Runnable dismiss;
  private final Worker worker;
  private final LocalFacts facts;
  private volatile boolean isWanted;

  // Guarded by this.
  private @Nullable Server server;
  private boolean hasWarned;
  private boolean isStopped;

  /**
   * The port's network.
   *
   * @param builder makes the builder of a server, which has the address and the transport's limits
   * @param dismiss closes the connections of a node that does not serve
   */
  public record Sockets(
      Supplier<? extends ServerBuilder<?>> builder, Relay relay, Runnable dismiss) {}

  /** Creates the port, which stays closed until the node requests it. */
  public ClientPort(ApiServer.Node node, GuardedMethods methods, Sockets sockets, Worker worker) {
    this.node = node;
    this.servers = () -> methods.serve(sockets.builder().get(), sockets.relay());
    this.streams = methods.streams();
    this.dismiss = sockets.dismiss();
    this.worker = worker;
    this.facts = node.health().local();
  }

  @Override
  public boolean shedsWithoutLeader() {
    return node.shedsWithoutLeader();
  }

  @Override
  public void request(boolean open) {
    isWanted = open;
    if (!open) {
      node.requests()
          .status(status ->
              LOG.warn(
                  "closing the client port until this node has recovered: {}", status.condition()));
    }
    worker.execute(this::update);
  }

  @Override
  public boolean isOpen() {
    return !facts.isClientPortClosed();
  }

  /**
   * Closes the port for good, and ends its streams. Other calls go on. Blocks until it is closed.
   */
  public synchronized void stop() {
    isStopped = true;
    update();
  }

  private synchronized void update() {
    Server running = server;
    boolean shouldRun = isWanted && !isStopped;
    if (shouldRun && running == null) {
      open();
    } else if (!shouldRun && running != null) {
      server = null;
      facts.setClientPortClosed(true);
      running.shutdown();
      if (!isStopped) {
        dismiss.run();
      }
      node.loop().execute(streams::drain);
    }
  }

  private void open() {
    node.loop().execute(streams::resume);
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
      node.loop()
          .execute(() -> node.loop().schedule(() -> worker.execute(this::update), RETRY_NANOS));
    }
  }
}
