package raftkv.server;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.api.ApiServer;
import raftkv.node.recovery.LogRestoration;
import raftkv.node.recovery.LogRestoration.Result;
import raftkv.ports.LogFragments;
import raftkv.raft.Xoshiro256;
import raftkv.service.auth.RebuildMonitor;
import raftkv.state.KvStateMachine;
import raftkv.storage.snapshot.StoredSnapshot;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.RecoveredLog;

/**
 * Runs instead of the node while its log is damaged. Asks the peers for the lost entries, answers
 * their requests for such entries, and tells clients that the node is not ready. Uses the node's
 * port, and ends before the node starts.
 */
final class HealingServer {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");

  private HealingServer() {}

  /**
   * Restores the log from the peers, and writes it to the disk. Blocks until that is done, however
   * long it takes.
   *
   * @param stored this node's snapshots
   * @return null if a peer has sent a snapshot that covers what is lost: then snapshots and log
   *     have to be read again
   * @throws StartFailure if the port cannot be used
   */
  static @Nullable RecoveredLog heal(
      Startup startup, List<StoredSnapshot> stored, DamagedLog damaged) {
    damaged.damages().forEach(damage -> LOG.warn("damaged: {}", damage));
    LogFragments found = damaged.fragments();
    KvStateMachine machine = NodeSettings.machine(startup.config());
    long run = new Xoshiro256(startup.dependencies().seed() + 1).nextLong();
    try (NodeHost host = new NodeHost(startup, machine, found.hardState().incarnation(), run, 0)) {
      CompletableFuture<Result> outcome = new CompletableFuture<>();
      LogRestoration restoration =
          new LogRestoration(
              NodeSettings.nodeConfig(startup.config()),
              host.loop,
              host.transport,
              found,
              host.snapshots(stored),
              outcome::complete);
      ApiServer api = host.api(restoration.requests(), () -> RebuildMonitor.Phase.EMPTY);
      try {
        host.listen(api);
        restoration.start();
        startup.health().follow(host.loop, restoration.requests());
        LogFragments repaired = outcome.join().log();
        // The port stays open meanwhile, for peers whose log is damaged too.
        return repaired == null ? null : damaged.replaceBy(repaired, LOG::warn);
      } finally {
        host.disconnect(api);
      }
    }
  }
}
