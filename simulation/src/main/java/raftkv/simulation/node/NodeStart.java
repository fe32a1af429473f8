package raftkv.simulation.node;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.Requests;
import raftkv.node.recovery.LogRestoration;
import raftkv.node.recovery.LogRestoration.Result;
import raftkv.ports.ExitCode;
import raftkv.ports.LogFragments;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateImage;
import raftkv.ports.StorageFailure;
import raftkv.raft.DurableState;
import raftkv.raft.SnapshotMeta;
import raftkv.simulation.time.HungCall;
import raftkv.simulation.time.ProcessLifetime;
import raftkv.simulation.time.SimEventLoop;
import raftkv.simulation.time.SimThread;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.values.ValuePlan;
import raftkv.state.KvStateMachine;
import raftkv.storage.DataDirectory;
import raftkv.storage.snapshot.FileSnapshotStore;
import raftkv.storage.snapshot.SnapshotRecovery;
import raftkv.storage.snapshot.StoredSnapshot;
import raftkv.storage.values.ValueFiles;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.LogRecovery;
import raftkv.storage.wal.RecoveredLog;

/**
 * Starts the server on a node: opens the data directory, recovers snapshots and log, restores a
 * damaged log from the peers, and runs the node.
 */
final class NodeStart {
  /** Told how far the start has come. */
  interface Progress {
    /** The node restores its log. It answers requests, but does not serve yet. */
    void answers(Requests requests, ValueFiles files);

    /** The node runs. */
    void runs(NodeRun run);

    /** The node cannot start. */
    void refuses(NodeFailure failure);
  }

  private final NodeEnvironment environment;
  private final ProcessLifetime lifetime;
  private final SimEventLoop loop;
  private final long seed;
  private final int newestLevel;
  private final Consumer<NodeFailure> failures;
  private final Progress progress;

  NodeStart(
      NodeEnvironment environment,
      ProcessLifetime lifetime,
      SimEventLoop loop,
      long seed,
      int newestLevel,
      Consumer<NodeFailure> failures,
      Progress progress) {
    this.environment = environment;
    this.lifetime = lifetime;
    this.loop = loop;
    this.seed = seed;
    this.newestLevel = newestLevel;
    this.failures = failures;
    this.progress = progress;
  }

  /** Begins the start, which takes as long as its disk calls. */
  void begin() {
    guarded(
        () -> {
          DataDirectory directory =
              DataDirectory.open(environment.disk(), environment.id(), environment.warnings());
          environment.reportDurable(DataDirectory.IDENTITY);
          ValuePlan values = environment.valuePlan();
          directory.values().configure(values.fileBytes(), values.openFiles());
          DirectoryRecovery found = new DirectoryRecovery(directory);
          found.restore();
        });
  }

  private void guarded(Runnable work) {
    try {
      work.run();
    } catch (StorageFailure refusal) {
      String sentence = String.valueOf(refusal.getMessage());
      progress.refuses(new NodeFailure(refusal.exitCode(), sentence, refusal));
    } catch (HungCall hung) {
      // The start hangs until the process is killed.
      environment.warnings().accept("the disk hangs");
    }
  }

  /** Recovers the contents of the data directory, step by step. */
  private final class DirectoryRecovery {
    private final DataDirectory directory;
    private final KvStateMachine machine = new KvStateMachine();
    private @Nullable SnapshotMeta snapshot;
    private @Nullable StateImage image;
    private List<StoredSnapshot> stored = List.of();

    DirectoryRecovery(DataDirectory directory) {
      this.directory = directory;
    }

    void restore() {
      SnapshotRecovery.Found found =
          SnapshotRecovery.recover(
              directory,
              new FileSnapshotStore.Readers(machine::reader, machine::checker),
              environment.warnings());
      SnapshotFile newest = found.newest();
      snapshot = newest == null ? null : newest.meta();
      image = found.image();
      stored = found.stored();
      try {
        RecoveredLog recovered =
            LogRecovery.recover(directory, environment.tuning().wal(), environment.warnings());
        recovered.checkReaches(snapshot);
        run(recovered);
      } catch (StorageFailure failure) {
        if (failure.exitCode() != ExitCode.DAMAGED) {
          throw failure;
        }
        heal(DamagedLog.examine(directory, environment.tuning().wal(), snapshot));
      }
    }

    private void heal(DamagedLog damaged) {
      if (damaged.fragments().hardStateLost()) {
        environment.observer().hardStateLost(environment.id());
      }
      LogRestoration restoration =
          new LogRestoration(
              environment.tuning().node(environment.id(), environment.launch()),
              loop,
              environment
                  .network()
                  .connect(environment.id(), environment.launch(), newestLevel, lifetime, loop),
              damaged.fragments(),
              ObservedSnapshotStore.of(
                  environment,
                  lifetime,
                  loop,
                  new SimThread(environment.timeline(), lifetime, 2 * Timeline.MICRO),
                  machine,
                  directory.values(),
                  stored),
              outcome -> environment.timeline().after(0, () -> goOn(damaged, outcome)));
      progress.answers(restoration.requests(), directory.values());
      restoration.start();
    }

    private void goOn(DamagedLog damaged, Result outcome) {
      if (!lifetime.isRunning()) {
        return;
      }
      guarded(() -> goOnWith(damaged, outcome, outcome.log()));
    }

    private void goOnWith(DamagedLog damaged, Result outcome, @Nullable LogFragments text) {
      if (text == null) {
        guarded(() -> new DirectoryRecovery(directory).restore());
      } else {
        boolean healed = outcome instanceof Result.Healed;
        guarded(
            () -> {
              environment.observer().healed(environment.id(), healed);
              environment.disk().logRepaired();
              run(damaged.replaceBy(text, environment.warnings()));
            });
      }
    }

    private void run(RecoveredLog recovered) {
      DurableState durable = recovered.startingFrom(snapshot);
      StateImage state = image;
      if (state != null) {
        machine.restore(state);
      }
      NodeRun.Storage storage =
          new NodeRun.Storage(directory, recovered, durable, machine, newestLevel, stored);
      progress.runs(new NodeRun(environment, lifetime, loop, seed, storage, failures));
    }
  }
}
