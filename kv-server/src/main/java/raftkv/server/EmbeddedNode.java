package raftkv.server;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.command.UsageException;
import raftkv.net.NodeMemory;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.server.runtime.MachineRandom;
import raftkv.storage.wal.WalConfig;

/**
 * A node that shares its JVM with other code: what {@link Main} is to a process. It changes nothing
 * that is global, and needs neither log4j-core nor, without further options, picocli. This class
 * exists for {@code kv-testing}, and is not a public API.
 */
public final class EmbeddedNode {
  /** Segments are preallocated. This size just holds the largest entry. */
  private static final WalConfig WAL =
      new WalConfig(
          5 << 20,
          WalConfig.DEFAULT.batchSizeBytes(),
          WalConfig.DEFAULT.idleNanos(),
          WalConfig.DEFAULT.retryNanos());

  private final Server server;

  /**
   * What a node starts with.
   *
   * @param founders the loopback ports of all founders, in the order of their ids
   * @param options further options of {@code kv-server}
   * @param memoryBytes the heap that the node sizes itself for, and as much direct memory
   * @param wallMillis dates tokens and the audit log
   */
  public record Settings(
      int id,
      int port,
      List<Integer> founders,
      Path directory,
      List<String> options,
      long memoryBytes,
      LongSupplier wallMillis) {}

  private EmbeddedNode(Server server) {
    this.server = server;
  }

  /**
   * Starts a node, and returns when its port is open.
   *
   * @param failures called on a thread of the node when it cannot go on. Another thread must then
   *     {@link #kill} it
   */
  public static EmbeddedNode start(Settings settings, Consumer<NodeFailure> failures) {
    Server.Dependencies dependencies =
        new Server.Dependencies(
            "test",
            MachineRandom.secure().nextLong(),
            failures,
            settings.wallMillis(),
            new NodeMemory(settings.memoryBytes(), settings.memoryBytes()),
            WAL);
    return new EmbeddedNode(Server.start(config(settings), dependencies, () -> {}, () -> {}));
  }

  private static ServerConfig config(Settings settings) {
    Options options = new Options();
    options.peers = new ArrayList<>();
    for (int i = 0; settings.founders().size() > 1 && i < settings.founders().size(); i++) {
      options.peers.add((i + 1) + "=" + Addresses.LOOPBACK + ":" + settings.founders().get(i));
    }
    // These outlast the pauses of a busy machine. A broken link still starts an election at once.
    options.electionTimeoutMinMs = 2000;
    options.electionTimeoutMaxMs = 3500;
    options.heartbeatMs = 100;
    if (!settings.options().isEmpty()) {
      override(options, settings.options());
    }
    // The user configures the log. "console" would make the diagnostics load log4j-core.
    options.logTo = "both";
    options.id = settings.id();
    options.port = settings.port();
    options.dataDirectory = settings.directory();
    return OptionValues.config(options);
  }

  private static void override(Options options, List<String> words) {
    try {
      OptionParser.override(options, words);
    } catch (NoClassDefFoundError missing) {
      throw new IllegalStateException(
          "the options " + words + " need info.picocli:picocli on the class path", missing);
    }
    if (options.id != null || options.port != null || options.dataDirectory != null) {
      throw new UsageException("--id, --port and --data-dir are set by the cluster");
    }
    if (options.config != null) {
      throw new UsageException("--config is not supported here: pass the options themselves");
    }
  }

  /** Asks for the node's status. A node that has stopped or failed never responds. */
  public CompletableFuture<NodeStatus> status() {
    CompletableFuture<NodeStatus> status = new CompletableFuture<>();
    requests().status(status::complete);
    return status;
  }

  /** For the tests that look for leaks. */
  CompletableFuture<Boolean> holdsNothingForClients() {
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    requests().status(status -> result.complete(server.holdsNothingForClients()));
    return result;
  }

  /** Passes requests to the node, bypassing its APIs. */
  public Requests requests() {
    return server.requests();
  }

  /** Stops the node as SIGTERM would. Returns the disk's failure during the stop, or null. */
  public @Nullable NodeFailure stop() {
    return server.stop();
  }

  /** Stops the node without transferring leadership or finishing requests. */
  public void kill() {
    server.close();
  }
}
