package raftkv.server;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.random.RandomGenerator;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.boot.Instrumentation;
import raftkv.boot.Node;
import raftkv.boot.Platform;
import raftkv.boot.RequestLayer;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.node.contract.NodeFailure;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.MemoryPlan;
import raftkv.ports.SnapshotFile;
import raftkv.raft.DurableState;
import raftkv.raft.Incarnation;
import raftkv.raft.Xoshiro256;
import raftkv.server.runtime.MachineRandom;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.wal.RecoveredLog;

/** Opens a node on this machine, with real threads and sockets. */
final class RealPlatform implements Platform {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");

  private final Startup startup;
  private final ServerConfig config;
  private final RandomGenerator random;

  /** Holds at most the one step that follows a repair. */
  private final BlockingQueue<Runnable> steps = new LinkedBlockingQueue<>();

  private @Nullable NodeHost host;

  RealPlatform(Startup startup) {
    this.startup = startup;
    this.config = startup.config();
    this.random = new Xoshiro256(startup.dependencies().seed());
  }

  /**
   * Opens the node, and returns its host. If the log is damaged, this blocks until the peers have
   * repaired it, however long that takes.
   *
   * @throws StorageFailure if the directory cannot be used
   * @throws StartFailure if the port or the options cannot be used
   */
  NodeHost open() {
    long heapBytes = startup.dependencies().heapBytes();
    long directBytes = startup.dependencies().memory().directBytes();
    try {
      Node.open(
          this,
          new Node.Settings(
              NodeSettings.nodeConfig(config, heapBytes),
              startup.dependencies().wal(),
              RequestLayer.Limits.of(heapBytes, MemoryPlan.responses(directBytes)),
              MemoryPlan.valueCache(heapBytes),
              TokenKeySource.of(
                  MachineRandom.secure(), startup.dependencies().wallMillis(), config.tokenTtl())));
      while (host == null || !host.hasNode()) {
        nextStep().run();
      }
      return host;
    } catch (StorageFailure | StartFailure failure) {
      if (host != null) {
        host.close();
      }
      throw failure;
    }
  }

  private Runnable nextStep() {
    try {
      return steps.take();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StartFailure(ExitCode.UNAVAILABLE, "interrupted while the log was being repaired");
    }
  }

  @Override
  public DataDirectory directory() {
    return startup.directory();
  }

  @Override
  public KvStateMachine newMachine() {
    return NodeSettings.machine(startup.dependencies().heapBytes());
  }

  @Override
  public Host newHost(KvStateMachine machine, Incarnation incarnation, long lastIndex) {
    host = new NodeHost(startup, machine, incarnation, random.nextLong(), lastIndex);
    return host;
  }

  @Override
  public void resume(Runnable step) {
    steps.add(step);
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public void recovered(
      RecoveredLog log,
      DurableState found,
      @Nullable SnapshotFile snapshot,
      KvStateMachine machine) {
    LOG.info(StartupLog.log(config, log.facts()));
    if (snapshot != null) {
      LOG.info(StartupLog.snapshot(config, snapshot, machine.summary(), found));
    }
    ClusterSettings.check(machine, log.entries().controlEntries(), config, LOG::warn);
  }

  @Override
  public void warn(String line) {
    LOG.warn(line);
  }

  @Override
  public void fail(NodeFailure failure) {
    startup.dependencies().failures().accept(failure);
  }

  @Override
  public Instrumentation instrumentation() {
    return Instrumentation.NONE;
  }
}
