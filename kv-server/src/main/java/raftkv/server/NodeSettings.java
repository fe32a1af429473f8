package raftkv.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.api.Endpoints;
import raftkv.errors.Causes;
import raftkv.errors.ExitCode;
import raftkv.net.NettyLoop;
import raftkv.node.turn.JoinSettings;
import raftkv.node.turn.LogPolicy;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.peers.PeerSecurity;
import raftkv.peers.PeerSettings;
import raftkv.ports.EntryCodec;
import raftkv.ports.FormatLevel;
import raftkv.ports.LimitBook;
import raftkv.ports.MemoryPlan;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.server.runtime.MachineRandom;
import raftkv.state.KvStateMachine;
import raftkv.tls.ClusterSecret;
import raftkv.tls.NodeCertificate;
import raftkv.tls.TlsFault;

/** Derives the settings of a node's parts from its options and the size of its heap. */
final class NodeSettings {
  private static final long MILLISECOND = 1_000_000;

  private NodeSettings() {}

  /** The members' addresses, as this node tells them to clients. */
  static Endpoints endpoints(ServerConfig config, Function<NodeId, @Nullable String> advertised) {
    SortedMap<NodeId, String> addresses = new TreeMap<>();
    config.peers().forEach((id, address) -> addresses.put(id, address.toString()));
    boolean hasTwo = config.joining().advertised() != null && !config.peers().isEmpty();
    NodeAddress own = hasTwo ? config.joining().defaultAddress() : config.advertise();
    addresses.put(config.self(), own.toString());
    return new Endpoints(addresses, advertised, requiresTls(config));
  }

  static boolean requiresTls(ServerConfig config) {
    ServerConfig.Tls tls = config.tls();
    return tls != null && !tls.isOptional();
  }

  static RaftConfig raftConfig(ServerConfig config, long heapBytes) {
    RaftConfig defaults =
        RaftConfig.of(
            config.self(),
            List.copyOf(config.founders()),
            new EntryCodec(),
            ClusterSettings.limitsOfNewCluster(config.sessions()).encode());
    long cacheBytes = Math.min(defaults.cachedLogBytes(), MemoryPlan.logCache(heapBytes));
    return withTimes(defaults, config.times()).withCachedLogBytes(cacheBytes);
  }

  private static RaftConfig withTimes(RaftConfig defaults, ServerConfig.Times times) {
    long heartbeat = times.heartbeatMs() * MILLISECOND;
    return times.learns()
        ? defaults.withHeartbeat(heartbeat)
        : defaults.withTimes(
            times.electionTimeoutMinMs() * MILLISECOND,
            times.electionTimeoutMaxMs() * MILLISECOND,
            heartbeat);
  }

  static NodeConfig nodeConfig(ServerConfig config, long heapBytes) {
    NodeConfig fitting = NodeConfig.of(raftConfig(config, heapBytes)).withinHeap(heapBytes);
    SnapshotPolicy snapshots = fitting.snapshots();
    Long logBytes = config.snapshots().logBytes();
    return fitting
        .withLog(LogPolicy.DEFAULT.withRetainedBytes(config.snapshots().retainedLogBytes()))
        .withColdStart(true)
        .withJoin(joinSettings(config.joining()))
        .withUpgradeDelay(config.upgradeDelaySeconds() * 1_000L * MILLISECOND)
        .withSnapshots(logBytes == null ? snapshots : snapshots.withLogBytes(logBytes));
  }

  private static JoinSettings joinSettings(ServerConfig.Joining joining) {
    return new JoinSettings(
        joining.contacts().stream().map(NodeAddress::toString).toList(),
        joining.required().stream().map(NodeAddress::toString).toList(),
        joining.address().toString(),
        joining.replace(),
        joining.replica());
  }

  static PeerSettings peerSettings(Startup startup, int newestLevel, long run) {
    ServerConfig config = startup.config();
    SortedMap<NodeId, NodeAddress> addresses = new TreeMap<>(config.peers());
    addresses.put(config.self(), config.joining().defaultAddress());
    return new PeerSettings(
        config.self(),
        addresses,
        config.joining().advertised(),
        config.clientPort() == null ? 0 : config.clientPort().advertised(),
        config.joining().contacts(),
        List.copyOf(config.founders()),
        run,
        startup.dependencies().version(),
        newestLevel,
        startup.dependencies().heapBytes(),
        config.times().electionTimeoutMinMs() * MILLISECOND,
        config.times().electionTimeoutMaxMs() * MILLISECOND,
        config.times().heartbeatMs() * MILLISECOND,
        PeerSettings.Limits.DEFAULT);
  }

  /**
   * The address to listen on.
   *
   * @throws StartFailure if the host name cannot be resolved
   */
  static InetSocketAddress listenAddress(ServerConfig config) {
    InetSocketAddress address = new InetSocketAddress(config.listen(), config.port());
    if (address.isUnresolved()) {
      throw new StartFailure(
          ExitCode.UNAVAILABLE, "--listen " + config.listen() + ": unknown host");
    }
    return address;
  }

  /**
   * Checks that the client port can be opened later, without accepting a connection on it now.
   *
   * @throws StartFailure if it cannot be used
   */
  static void checkClientPort(ServerConfig config) {
    ServerConfig.ClientPort port = config.clientPort();
    if (port == null) {
      return;
    }
    try (Socket probe = new Socket()) {
      probe.setReuseAddress(true);
      probe.bind(new InetSocketAddress(listenAddress(config).getAddress(), port.number()));
    } catch (IOException e) {
      String address = port.number() + " on " + config.listen();
      throw new StartFailure(
          ExitCode.UNAVAILABLE,
          "--client-port " + address + " cannot be used: " + Causes.message(e));
    }
  }

  /**
   * Reads this node's certificate, if TLS is configured.
   *
   * @throws StartFailure if a file cannot be used
   */
  static NettyLoop.@Nullable Security security(ServerConfig config) {
    ServerConfig.Tls tls = config.tls();
    if (tls == null) {
      return null;
    }
    NodeCertificate own;
    try {
      own = tls.files().read(config.self(), config.joining().address().host());
    } catch (TlsFault fault) {
      throw new StartFailure(
          fault.isTemporary() ? ExitCode.UNAVAILABLE : ExitCode.USAGE, fault.sentence());
    }
    if (!own.isExternal() && tls.callers().listsNames()) {
      throw new StartFailure(
          ExitCode.USAGE,
          "--tls-operators and --tls-allowed-names do not apply to raftkv:// certificates, whose"
              + " URI names the role");
    }
    boolean prefersHttp1 = Objects.requireNonNullElse(tls.prefersHttp1(), own.isExternal());
    return new NettyLoop.Security(own, tls.callers(), tls.isOptional(), prefersHttp1);
  }

  /**
   * Reads the cluster secret, if there is one.
   *
   * @throws StartFailure if the file cannot be used
   */
  static @Nullable ClusterSecret secret(ServerConfig config) {
    ServerConfig.Secret secret = config.secret();
    try {
      return secret == null ? null : ClusterSecret.read(secret.file());
    } catch (TlsFault fault) {
      throw new StartFailure(ExitCode.USAGE, "--cluster-secret-file " + fault.sentence());
    }
  }

  /** What the transport needs; the last index is that of the log at startup. */
  static PeerSecurity peerSecurity(Startup startup, KvStateMachine machine, long lastIndex) {
    ServerConfig.Secret options = startup.config().secret();
    return new PeerSecurity(
        startup.secret(),
        options != null && options.isOptional(),
        MachineRandom.secure(),
        machine::isAuthEnabled,
        () -> machine.appliedIndex() < lastIndex);
  }

  /** Creates the state machine, whose history takes a sixteenth of the heap at level 2. */
  static KvStateMachine machine(long heapBytes) {
    return new KvStateMachine(
        FormatLevel.SERVED.number(),
        FormatLevel.NEWEST.number(),
        MemoryPlan.minHistory(heapBytes),
        LimitBook.MIN_BYTES_ON_FULL_DISK);
  }
}
