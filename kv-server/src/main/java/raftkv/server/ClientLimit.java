package raftkv.server;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.api.RecentClients;
import raftkv.monitoring.health.HealthRules;
import raftkv.monitoring.health.LocalFacts;
import raftkv.net.NettyLoop;
import raftkv.ports.EventLoop;
import raftkv.ports.MemoryPlan;
import raftkv.ports.StreamHeap;
import raftkv.raft.Membership;
import raftkv.state.KvStateMachine;
import raftkv.storage.values.ValueFiles;

/**
 * Limits the number of client connections to the file descriptors and the heap that the node does
 * not need itself. The limit follows the number of members and the size of the state.
 *
 * <p>A connection takes more heap as it is used, so there are two shares. New ones are admitted
 * while all would fit {@link MemoryPlan#connections} if they were idle. The newest are sent away
 * only beyond {@link MemoryPlan#busyConnections}, and admission stops an eighth before that.
 * Long-lived calls and watches get what is left.
 */
final class ClientLimit {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final long INTERVAL_NANOS = 1_000_000_000L;
  private static final int CHECKS_PER_WARNING = 600;

  /**
   * Descriptors for files that are opened later, for backups, and for new connections that may be
   * from members.
   */
  private static final int RESERVED = 20;

  /** Descriptors per peer: a link and a snapshot, in both directions. */
  private static final int OF_A_PEER = 4;

  /** Enough to keep 64 GiB of values open. */
  private static final int MAX_VALUE_FILES = 4_096;

  /** Connections to the monitoring port: enough for the probes, a scraper and a browser. */
  private static final int MIN_MONITORS = 8;

  private static final int FEW = 50;
  private static final String MORE_DESCRIPTORS = "raise the open file limit (ulimit -n)";

  /** The heap of a connection that has made no call, and what TLS adds. Both are measured. */
  private static final int CONNECTION_BYTES = 9 << 10;

  private static final int TLS_BYTES = 10 << 10;

  private final NettyLoop netty;
  private final KvStateMachine machine;
  private final LocalFacts facts;
  private final RecentClients recentClients;
  private final long heapBytes;
  private final int bytesPerClient;

  /** The descriptors that clients and peers share. */
  private final int shared;

  private int peers;
  private long stateBytes;
  private long usedBytes;
  private long checksUntilWarning;

  private ClientLimit(NodeHost host, Startup startup, int shared) {
    this.netty = host.netty;
    this.machine = host.machine;
    this.recentClients = host.recentClients;
    this.facts = startup.monitoring().health.local();
    this.heapBytes = startup.dependencies().heapBytes();
    this.bytesPerClient = CONNECTION_BYTES + (netty.certificate() == null ? 0 : TLS_BYTES);
    this.shared = shared;
  }

  /** Sets the limit. Called just before the server listens, when the node's own files are open. */
  static ClientLimit start(NodeHost host, Startup startup) {
    int left = freeDescriptors();
    int valueFiles = Math.min(MAX_VALUE_FILES, left / 8);
    // Each read in flight has a descriptor of its own.
    int idle = Math.max(valueFiles / 2, valueFiles - NodeHost.FETCH_THREADS);
    ValueFiles values = startup.directory().values();
    values.configure(values.fileBytes(), idle);
    int monitors = startup.monitoring().limitConnections(Math.max(MIN_MONITORS, left / 32));
    ClientLimit limit = new ClientLimit(host, startup, left - valueFiles - monitors - RESERVED);
    limit.peers = startup.config().peers().size();
    limit.update();
    host.loop.execute(() -> limit.follow(host.loop));
    return limit;
  }

  /** The heap that the connections and their tables took at the last check. Called on the loop. */
  long usedBytes() {
    return usedBytes;
  }

  private void follow(EventLoop loop) {
    // At index 0, the state may be about to be replaced by a snapshot of the old one's size.
    Membership applied = machine.membership();
    if (applied != null && machine.appliedIndex() > 0) {
      peers = applied.allMembers().size() - 1;
      stateBytes = machine.heapBytes();
    }
    update();
    netty.dismissClientsBeyond((int) Math.min(Integer.MAX_VALUE, mostClients() + 8));
    usedBytes =
        (long) bytesPerClient * netty.connections().clients()
            + netty.inbound().headerTableBytes()
            + recentClients.heapBytes();
    limitStreams();
    loop.schedule(() -> follow(loop), INTERVAL_NANOS);
  }

  private void limitStreams() {
    StreamHeap streams = netty.inbound().streamHeap();
    long limit = MemoryPlan.streamsAndWatches(heapBytes, stateBytes + usedBytes);
    streams.setLimit(limit);
    facts.setWatchesExceedHeap(streams.isOverdrawn());
    if (--checksUntilWarning < 0 && facts.watchesExceedHeap()) {
      checksUntilWarning = CHECKS_PER_WARNING;
      String sizes = (streams.usedBytes() >> 20) + " MiB of " + (limit >> 20);
      LOG.warn("this node has {} (they take {})", HealthRules.WATCHES_EXCEED_HEAP, sizes);
    }
  }

  private void update() {
    int byDescriptors = Math.max(1, shared - OF_A_PEER * peers);
    if (byDescriptors > byHeap()) {
      netty.limitClients(byHeap(), "raise KV_HEAP");
      return;
    }
    if (byDescriptors < FEW && byDescriptors != netty.connections().maxClients()) {
      LOG.warn("at most {} clients can connect: {}", byDescriptors, MORE_DESCRIPTORS);
    }
    netty.limitClients(byDescriptors, MORE_DESCRIPTORS);
  }

  private int byHeap() {
    long idle = MemoryPlan.connections(heapBytes, stateBytes) / bytesPerClient;
    // The margin keeps a state that changes a little from closing connections again and again.
    long clients = Math.min(idle, mostClients() * 8 / 9);
    return Math.clamp(clients, 1, Integer.MAX_VALUE);
  }

  /** The number of clients above which the newest are sent away. */
  private long mostClients() {
    // Clients that come are assumed to be like those that are there.
    long tables = netty.inbound().headerTableBytes() / Math.max(FEW, netty.connections().clients());
    long streamBytes = netty.inbound().streamHeap().usedBytes();
    return MemoryPlan.busyConnections(heapBytes, stateBytes, streamBytes)
        / (bytesPerClient + tables);
  }

  /** How many more files and connections this process may open, {@code MAX_VALUE} if unknown. */
  private static int freeDescriptors() {
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix) {
      long max = unix.getMaxFileDescriptorCount();
      if (max > 0 && max < Integer.MAX_VALUE) {
        return (int) Math.max(0, max - unix.getOpenFileDescriptorCount());
      }
    }
    return Integer.MAX_VALUE;
  }
}
