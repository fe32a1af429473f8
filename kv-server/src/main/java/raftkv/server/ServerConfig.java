package raftkv.server;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.api.etcd.EtcdVersion;
import raftkv.command.UsageException;
import raftkv.raft.NodeId;
import raftkv.state.model.KeyRange;
import raftkv.tls.CallerRules;
import raftkv.tls.TlsFiles;

/**
 * The configuration of a server, checked for contradictions.
 *
 * @param self this node
 * @param port for clients and peers
 * @param clientPort the port for clients only; null if there is none
 * @param peers the other founders and their addresses; empty for a cluster of one
 * @param joining how this node becomes a member
 * @param listen the address to listen on
 * @param advertise the address for clients: {@code --advertise}, or its default
 * @param dataDirectory the directory of log and snapshots
 * @param logLevel level of the program's log
 * @param logTarget target of the program's log
 * @param slowRequestMs from which duration on a request is logged; 0 for never
 * @param times timing of elections and heartbeats
 * @param snapshots how much log makes a snapshot due, and how much is kept after it
 * @param upgradeDelaySeconds for how long all members run a newer version before the cluster uses
 *     its data formats
 * @param sessions limits for a new cluster
 * @param http the port for monitoring; null if there is none
 * @param httpHosts further host names under which monitoring pages may be requested
 * @param tls null if connections are not encrypted
 * @param secret null without a cluster secret
 * @param tokenTtl how long a login token stays valid without being used
 * @param auditPrefixes the keys whose changes go to the audit log
 * @param etcdVersion what etcd's clients are told
 */
public record ServerConfig(
    NodeId self,
    int port,
    @Nullable ClientPort clientPort,
    SortedMap<NodeId, NodeAddress> peers,
    Joining joining,
    String listen,
    NodeAddress advertise,
    Path dataDirectory,
    String logLevel,
    LogTarget logTarget,
    int slowRequestMs,
    Times times,
    Snapshots snapshots,
    int upgradeDelaySeconds,
    SessionLimits sessions,
    @Nullable Http http,
    List<String> httpHosts,
    @Nullable Tls tls,
    @Nullable Secret secret,
    Duration tokenTtl,
    List<KeyRange> auditPrefixes,
    EtcdVersion etcdVersion) {
  static final int DEFAULT_UPGRADE_DELAY_SECONDS = 600;

  /** Copies the map, and checks the delay. */
  public ServerConfig {
    peers = Collections.unmodifiableSortedMap(new TreeMap<>(peers));
    if (upgradeDelaySeconds < 0) {
      throw new UsageException("--upgrade-delay-seconds " + upgradeDelaySeconds + " is negative");
    }
    if (slowRequestMs < 0) {
      throw new UsageException("--slow-request-ms " + slowRequestMs + " is negative");
    }
    if (clientPort != null && clientPort.number() == port) {
      throw new UsageException("--client-port and --port must differ");
    }
    if (clientPort != null && http != null && clientPort.number() == http.port()) {
      throw new UsageException("--client-port and --http-port must differ");
    }
    if (http != null && http.isSecured() && tls == null) {
      throw new UsageException("--http-tls yes needs --tls-cert, --tls-key and --tls-ca");
    }
  }

  /** The nodes with which this one forms a cluster, itself included; empty if it only joins. */
  SortedSet<NodeId> founders() {
    SortedSet<NodeId> founders = new TreeSet<>();
    if (joining.isFounder()) {
      founders.addAll(peers.keySet());
      founders.add(self);
    }
    return founders;
  }

  /**
   * How a node becomes a member.
   *
   * @param contacts the addresses in {@code --join} and {@code --join-required}
   * @param required those in {@code --join-required}
   * @param defaultAddress where the other members may reach this node apart from {@code
   *     --advertise}
   * @param advertised the address in {@code --advertise}; null without it
   * @param isFounder whether it may take part in forming a new cluster
   * @param replace whether it takes over the id of a dead member
   * @param replica whether it stays a learner
   */
  public record Joining(
      List<NodeAddress> contacts,
      List<NodeAddress> required,
      NodeAddress defaultAddress,
      @Nullable NodeAddress advertised,
      boolean isFounder,
      boolean replace,
      boolean replica) {
    /** The address with which this node asks to join. */
    NodeAddress address() {
      return advertised != null ? advertised : defaultAddress;
    }

    /** Whether the node was started with {@code --join}. */
    boolean isRequested() {
      return !contacts.isEmpty();
    }
  }

  /** The port for clients only. */
  public record ClientPort(int number, int advertised, boolean shedsWithoutLeader) {
    /** Checks the numbers. */
    public ClientPort {
      Addresses.checkPort(number);
      Addresses.checkPort(advertised);
    }
  }

  /** Where the program's log goes. */
  public enum LogTarget {
    /** To standard output and to a file in the data directory. */
    BOTH,
    /** Only to standard output, which containers expect. */
    CONSOLE,
    /** Only to the file. */
    FILE
  }

  /**
   * Encrypted connections.
   *
   * @param callers what callers' certificates allow
   * @param isOptional whether connections without TLS are accepted too
   * @param prefersHttp1 whether a client that offers both HTTP/1.1 and HTTP/2 gets the former; null
   *     for the default, which depends on the certificate
   */
  public record Tls(
      TlsFiles files, CallerRules callers, boolean isOptional, @Nullable Boolean prefersHttp1) {}

  /**
   * The cluster secret.
   *
   * @param isOptional whether peers without a secret are accepted too
   */
  public record Secret(Path file, boolean isOptional) {}

  /**
   * Elections and heartbeats, in milliseconds.
   *
   * @param learns whether election timeouts grow on busy machines; false if one was configured
   */
  public record Times(
      int electionTimeoutMinMs, int electionTimeoutMaxMs, int heartbeatMs, boolean learns) {
    /** The documented defaults. */
    static final Times DEFAULT = new Times(150, 300, 50, true);

    /** Checks that the times fit together. */
    public Times {
      if (heartbeatMs < 1 || electionTimeoutMinMs < 2 * heartbeatMs) {
        throw new UsageException(
            "--heartbeat-ms "
                + heartbeatMs
                + " must be positive and at most half of --election-timeout-min-ms "
                + electionTimeoutMinMs);
      }
      if (electionTimeoutMaxMs <= electionTimeoutMinMs) {
        throw new UsageException(
            "--election-timeout-max-ms "
                + electionTimeoutMaxMs
                + " must be greater than --election-timeout-min-ms "
                + electionTimeoutMinMs
                + ": equal timeouts cause repeated split votes");
      }
    }
  }

  /**
   * Snapshots and the log.
   *
   * @param logBytes size of the log that makes a snapshot due; null if it depends on the last
   *     snapshot
   * @param retainedLogBytes size of the log that is kept after a snapshot
   * @param diskQuotaBytes the space that all files may take; 0 for the whole disk
   */
  public record Snapshots(@Nullable Long logBytes, long retainedLogBytes, long diskQuotaBytes) {
    private static final long MIN_QUOTA_BYTES = 256L << 20;
    static final long DEFAULT_RETAINED_LOG_BYTES = 32L << 20;

    /** Checks the ranges. */
    public Snapshots {
      if (logBytes != null && logBytes < 1) {
        throw new UsageException("--snapshot-log-bytes " + logBytes + " must be positive");
      }
      if (diskQuotaBytes != 0 && diskQuotaBytes < MIN_QUOTA_BYTES) {
        throw new UsageException(
            "--disk-quota " + diskQuotaBytes + " is below the minimum of 256MiB");
      }
      if (retainedLogBytes < 0) {
        throw new UsageException("--retained-log-bytes " + retainedLogBytes + " is negative");
      }
    }
  }

  /**
   * The port for monitoring.
   *
   * @param advertise where browsers reach it; null if that follows from the other options
   * @param isSecured whether it uses the node's certificate
   */
  public record Http(int port, String listen, @Nullable NodeAddress advertise, boolean isSecured) {
    /** Checks the port. */
    public Http {
      Addresses.checkPort(port);
    }
  }

  /**
   * Limits for a new cluster. Null stands for the default, and never contradicts an existing
   * cluster.
   */
  public record SessionLimits(
      @Nullable Integer maxSessions,
      @Nullable Integer sessionWindow,
      @Nullable Long maxStoredAnswerBytes) {}
}
