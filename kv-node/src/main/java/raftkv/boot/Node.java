package raftkv.boot;

import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.boot.Platform.Job;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.node.NodeAssembly;
import raftkv.node.RaftRuntime;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.Requests;
import raftkv.node.recovery.LogRestoration;
import raftkv.node.recovery.RepairSources;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.AdvisoryStore;
import raftkv.ports.ClientListener;
import raftkv.ports.EventLoop;
import raftkv.ports.FenceStore;
import raftkv.ports.LogFragments;
import raftkv.ports.LogStore;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotStore;
import raftkv.ports.TokenExpiries;
import raftkv.ports.ValueStore;
import raftkv.raft.DurableState;
import raftkv.state.KvStateMachine;
import raftkv.storage.AdvisoryFile;
import raftkv.storage.FileFenceStore;
import raftkv.storage.ForkMarker;
import raftkv.storage.TokenFile;
import raftkv.storage.snapshot.FileSnapshotStore;
import raftkv.storage.snapshot.WriteThrottle;
import raftkv.storage.values.FileValueStore;
import raftkv.storage.values.ValueFiles;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.SegmentedWal;
import raftkv.storage.wal.WalConfig;
import raftkv.storage.wal.WalTimer;

/**
 * One node: its storage, its state, the loop that drives them, and its request layer.
 *
 * <pre>
 *   read snapshots and log --- intact ---------------------------------> opened
 *      ^            |                                                      ^
 *      |         damaged: ask the peers --- they send the lost entries ----+
 *      |            |
 *      +--- one sends a snapshot that covers them
 * </pre>
 */
public final class Node {
  private final SegmentedWal log;
  private final KvStateMachine machine;
  private final ValueStore values;
  private final FenceStore fences;
  private final TokenExpiries tokenExpiries;
  private final RaftRuntime runtime;
  private final RequestLayer layer;
  private final Runnable recordClusterId;

  /**
   * The settings of all parts.
   *
   * @param valueCacheBytes the heap for values that are also on disk
   */
  public record Settings(
      NodeConfig node,
      WalConfig wal,
      RequestLayer.Limits requests,
      long valueCacheBytes,
      TokenKeySource tokenKeys) {}

  /**
   * Begins to open the node in the platform's directory. It reads the disk, but never waits for
   * other nodes. The result goes to {@link Platform.Host#opened}: before this method returns if the
   * log is intact, and otherwise once the peers have repaired it.
   *
   * @throws StorageFailure if the directory cannot be used, is marked as forked, or has lost
   *     entries and there is no peer
   */
  public static void open(Platform platform, Settings settings) {
    ForkMarker.refuseStart(platform.directory().disk());
    new Recovery(platform, settings).proceed();
  }

  private Node(Recovery from, Platform.Host host, RecoveredLog recovered, DurableState found) {
    Platform platform = from.platform;
    Instrumentation observed = platform.instrumentation();
    EventLoop loop = host.loop();
    NodeAssembly assembly = new NodeAssembly(from.settings.node(), loop);
    this.machine = from.machine;
    this.values = from.values(host);
    this.log = startLog(recovered, platform, host, observed.completions(assembly.completions()));
    this.fences = observed.fences(openFences(platform, host));
    TokenKeySource tokenKeys = from.settings.tokenKeys();
    TokenFile tokenFile =
        new TokenFile(platform.directory().disk(), host.worker(Job.FILE), platform::warn);
    this.tokenExpiries = tokenFile.read(tokenKeys.lifetime(), tokenKeys.wallMillis());
    NodePorts ports =
        new NodePorts(
            observed.log(log),
            host.transport(),
            observed.machine(machine),
            fences,
            from.snapshots(host, machine, log::appends),
            values,
            from.settings.valueCacheBytes(),
            host::connectionHeapBytes,
            tokenKeys,
            tokenExpiries,
            tokenFile::write,
            deletesFile(platform, host),
            failure -> fail(platform, host, failure));
    this.runtime = assembly.assemble(found, ports, platform.random());
    this.layer = from.layer(host, observed.requests(runtime.requests()), machine, values);
    this.recordClusterId = new ClusterIdWriter(platform, machine, host)::start;
  }

  /** Ends the process. A fork is recorded first, so that the node stays stopped. */
  private static void fail(Platform platform, Platform.Host host, NodeFailure failure) {
    if (failure.exitCode() != ExitCode.FORKED) {
      platform.fail(failure);
      return;
    }
    host.worker(Job.FILE)
        .execute(() -> {
          ForkMarker.write(platform.directory().disk(), failure.sentence(), platform::warn);
          platform.fail(failure);
        });
  }

  private static SegmentedWal startLog(
      RecoveredLog log, Platform platform, Platform.Host host, LogStore.Listener completions) {
    return log.start(
        new SegmentedWal.Dependencies(
            platform.directory().values().resources().preferring(host.worker(Job.DISK)),
            host.worker(Job.FILE),
            host.worker(Job.LOG_READ),
            new LoopTimer(host.loop()),
            platform::warn),
        completions);
  }

  /** It shares the worker of the snapshots, so that it is never older than a checkpoint. */
  private static AdvisoryStore deletesFile(Platform platform, Platform.Host host) {
    return new AdvisoryFile(
        platform.directory().disk(),
        "dropped-deletes",
        size -> size <= PeerMessage.DroppedDeletes.MAX_BYTES,
        host.worker(Job.SNAPSHOT),
        platform::warn);
  }

  private static FenceStore openFences(Platform platform, Platform.Host host) {
    WalTimer timer = new LoopTimer(host.loop());
    return FileFenceStore.open(
        platform.directory().disk(),
        host.worker(Job.FILE),
        task -> timer.schedule(task, FileFenceStore.RETRY_NANOS),
        platform::warn);
  }

  /**
   * Begins to take part in the cluster. Called once, on any thread.
   *
   * @param clientPort null if the node has none
   */
  public void start(@Nullable ClientListener clientPort) {
    recordClusterId.run();
    runtime.start(clientPort);
  }

  /**
   * Turns unready, and hands over leadership. The node serves until {@link #onClientsLeft}, but for
   * at most {@link ClientListener#DRAIN_NANOS}. Then it calls back on the loop.
   */
  public void drain(Runnable stopped) {
    runtime.drain(stopped);
  }

  /** Lets a draining node end, once its open writes are decided. */
  public void onClientsLeft() {
    runtime.onClientsLeft();
  }

  /** The disk's failure during the stop, or null. */
  public @Nullable NodeFailure diskFailure() {
    return runtime.diskFailure();
  }

  public Requests requests() {
    return runtime.requests();
  }

  public RequestLayer layer() {
    return layer;
  }

  /** Owned by the loop. */
  public TokenExpiries tokenExpiries() {
    return tokenExpiries;
  }

  /** The node's replica of the state. Owned by the loop. */
  public KvStateMachine machine() {
    return machine;
  }

  public ValueStore values() {
    return values;
  }

  /** Whether the state is marked as partial (safety rule 2.5). Blocks; called before the start. */
  public boolean isPartial() {
    return fences.isPartial();
  }

  /** The platform closes the log after the stop, while its workers still run. */
  public SegmentedWal log() {
    return log;
  }

  /** A clock and timer for other threads, which are the loop's. */
  private record LoopTimer(EventLoop loop) implements WalTimer {
    @Override
    public long nowNanos() {
      return loop.nowNanos();
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
      loop.execute(() -> loop.schedule(task, delayNanos));
    }
  }

  /** One pass over the data directory. */
  private static final class Recovery {
    private final Platform platform;
    private final Settings settings;
    private final KvStateMachine machine;
    private final DirectoryRecovery contents;

    Recovery(Platform platform, Settings settings) {
      this.platform = platform;
      this.settings = settings;
      this.machine = platform.newMachine();
      this.contents =
          DirectoryRecovery.read(platform.directory(), settings.wal(), machine, platform::warn);
    }

    void proceed() {
      switch (contents) {
        case DirectoryRecovery.Damaged damaged -> repair(damaged.log(), damaged.failure());
        case DirectoryRecovery.Intact(_, var log) -> finish(log);
      }
    }

    /**
     * If entries are lost, and neither the options nor the intact data name a peer, the start ends
     * (safety rule 13.18).
     */
    private void repair(DamagedLog damaged, StorageFailure failure) {
      LogFragments intact = damaged.fragments();
      if (contents.opensAlone()) {
        platform.warn(failure.getMessage() + "; no needed entry is lost, rewriting the WAL");
      } else if (RepairSources.exist(settings.node(), contents.snapshots().newest(), intact)) {
        platform.warn(failure.getMessage() + "; asking the other members for the lost entries");
      } else {
        throw failure;
      }
      damaged.damages().forEach(damage -> platform.warn("damaged: " + damage));
      KvStateMachine empty = platform.newMachine();
      Platform.Host host = platform.newHost(empty, intact.hardState().incarnation(), 0);
      LogRestoration restoration =
          new LogRestoration(
              settings.node(),
              host.loop(),
              host.transport(),
              intact,
              snapshots(host, empty, () -> 0),
              result -> platform.resume(() -> repaired(host, damaged, result)));
      host.repairs(damaged, layer(host, restoration.requests(), empty, values(host)));
      restoration.start();
    }

    private void repaired(Platform.Host host, DamagedLog damaged, LogRestoration.Result result) {
      if (result instanceof LogRestoration.Result.Failed failed
          && failed.failure().exitCode() == ExitCode.FORKED) {
        fail(platform, host, NodeFailure.of(failed.failure()));
        return;
      }
      LogFragments whole = result.log();
      if (whole == null) {
        host.close();
        // The heap may not hold both this state and that of the snapshot that has arrived.
        machine.release();
        open(platform, settings);
        return;
      }
      platform.instrumentation().replacesLog(result);
      // The host still answers meanwhile, for peers whose log is damaged too.
      RecoveredLog log = damaged.replaceBy(whole, platform::warn);
      host.close();
      finish(log);
    }

    private void finish(RecoveredLog log) {
      DurableState found = log.startingFrom(contents.snapshot());
      platform.recovered(log, found, contents.snapshots().newest(), machine);
      long lastIndex = found.base().index() + found.entries().size();
      Platform.Host host = platform.newHost(machine, log.hardState().incarnation(), lastIndex);
      host.opened(new Node(this, host, log, found), found);
    }

    private RequestLayer layer(
        Platform.Host host, Requests requests, KvStateMachine state, ValueStore values) {
      return new RequestLayer(
          requests,
          state,
          host.loop(),
          values,
          host.worker(Job.READ),
          settings.requests(),
          host.streamHeap());
    }

    private ValueStore values(Platform.Host host) {
      ValueFiles files = platform.directory().values();
      files.resources().use(host.worker(Job.FETCH), host.loop()::nowNanos);
      return new FileValueStore(files, host.worker(Job.LOAD), host.worker(Job.FETCH));
    }

    private SnapshotStore snapshots(
        Platform.Host host, KvStateMachine reader, LongSupplier logWrites) {
      return platform
          .instrumentation()
          .snapshots(
              new FileSnapshotStore(
                  platform.directory().values(),
                  host.worker(Job.SNAPSHOT),
                  WriteThrottle.of(host.loop(), logWrites),
                  new FileSnapshotStore.Readers(reader::reader, reader::checker),
                  contents.snapshots().stored(),
                  platform::warn));
    }
  }
}
