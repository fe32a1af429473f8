package raftkv.server;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.net.NettyLoop;
import raftkv.ports.EventLoop;
import raftkv.raft.Membership;
import raftkv.state.KvStateMachine;
import raftkv.storage.values.ValueFiles;

/**
 * Limits the number of client connections to the file descriptors that the node does not need
 * itself. The limit follows the number of members.
 */
final class ClientLimit {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final long INTERVAL_NANOS = 1_000_000_000L;

  /**
   * Descriptors for files that are opened later, and for new connections that may be from members.
   */
  private static final int RESERVED = 16;

  /** Descriptors per peer: a link and a snapshot, in both directions. */
  private static final int OF_A_PEER = 4;

  /** Enough to keep 64 GiB of values open. */
  private static final int MAX_VALUE_FILES = 4_096;

  /** Connections to the monitoring port: enough for the probes, a scraper and a browser. */
  private static final int MIN_MONITORS = 8;

  private static final int FEW = 50;

  private final NettyLoop netty;

  /** The descriptors that clients and peers share. */
  private final int shared;

  private ClientLimit(NettyLoop netty, int shared) {
    this.netty = netty;
    this.shared = shared;
  }

  /** Sets the limit. Called just before the server listens, when the node's own files are open. */
  static void start(NodeHost host, int startupPeers, ValueFiles values, Monitoring monitoring) {
    int left = freeDescriptors();
    int valueFiles = Math.min(MAX_VALUE_FILES, left / 8);
    // Each read in flight has a descriptor of its own.
    int idle = Math.max(valueFiles / 2, valueFiles - NodeHost.FETCH_THREADS);
    values.configure(values.fileBytes(), idle);
    if (left != Integer.MAX_VALUE) {
      int monitors = monitoring.limitConnections(Math.max(MIN_MONITORS, left / 32));
      ClientLimit limit = new ClientLimit(host.netty, left - valueFiles - monitors - RESERVED);
      limit.reserveFor(startupPeers);
      host.loop.execute(() -> limit.follow(host.loop, host.machine));
    }
  }

  private void follow(EventLoop loop, KvStateMachine machine) {
    Membership applied = machine.membership();
    if (applied != null) {
      reserveFor(applied.allMembers().size() - 1);
    }
    loop.schedule(() -> follow(loop, machine), INTERVAL_NANOS);
  }

  private void reserveFor(int peers) {
    int clients = Math.max(1, shared - OF_A_PEER * peers);
    if (clients == netty.connections().maxClients()) {
      return;
    }
    netty.limitClients(clients);
    if (clients < FEW) {
      LOG.warn("at most {} clients can connect: raise the open file limit (ulimit -n)", clients);
    }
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
