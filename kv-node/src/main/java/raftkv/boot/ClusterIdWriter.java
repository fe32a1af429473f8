package raftkv.boot;

import raftkv.boot.Platform.Job;
import raftkv.errors.StorageFailure;
import raftkv.node.contract.NodeFailure;
import raftkv.ports.EventLoop;
import raftkv.ports.Worker;
import raftkv.raft.ClusterId;
import raftkv.state.KvStateMachine;

/**
 * Writes the cluster's id to the identity file once it is committed (safety rule 5.5). That happens
 * once per data directory. Owned by the loop.
 */
final class ClusterIdWriter {
  private static final long INTERVAL_NANOS = 50_000_000L;

  /** After a shortage, the write is tried again; until then only the log has the id. */
  private static final long RETRY_NANOS = 1_000_000_000L;

  private final Platform platform;
  private final KvStateMachine machine;
  private final EventLoop loop;
  private final Worker fileWorker;

  ClusterIdWriter(Platform platform, KvStateMachine machine, Platform.Host host) {
    this.platform = platform;
    this.machine = machine;
    this.loop = host.loop();
    this.fileWorker = host.worker(Job.FILE);
  }

  /** Called once, on any thread. */
  void start() {
    loop.execute(this::check);
  }

  /** Checks repeatedly whether the id is committed, then writes it. Called on the loop. */
  private void check() {
    ClusterId committed = machine.clusterId();
    if (committed == null) {
      loop.schedule(this::check, INTERVAL_NANOS);
    } else {
      fileWorker.execute(() -> write(committed));
    }
  }

  /** Called on the file worker. */
  private void write(ClusterId committed) {
    try {
      if (!platform.directory().writeClusterId(committed)) {
        loop.execute(() -> loop.schedule(this::check, RETRY_NANOS));
      }
    } catch (StorageFailure failure) {
      String sentence = String.valueOf(failure.getMessage());
      platform.fail(new NodeFailure(failure.exitCode(), sentence, failure));
    }
  }
}
