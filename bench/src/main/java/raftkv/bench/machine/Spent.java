package raftkv.bench.machine;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The resources used between two moments.
 *
 * @param clientCpuSeconds processor time of this process
 * @param serverCpuSeconds processor time of all servers
 * @param otherCpuSeconds processor time of everything else on the machine, including the kernel
 * @param diskBytes bytes written to the disk by all processes
 */
public record Spent(
    double clientCpuSeconds, double serverCpuSeconds, double otherCpuSeconds, long diskBytes) {
  /** The counters at one moment. */
  public static final class Look {
    private final Map<Long, Double> serverSeconds = new TreeMap<>();
    private final double clientSeconds = Proc.cpuSeconds(ProcessHandle.current().pid());
    private final double busySeconds = Proc.busySeconds();
    private final long diskBytes;

    private Look(List<Long> servers, String device) {
      this.diskBytes = Proc.writtenBytesOf(device);
      servers.forEach(pid -> serverSeconds.put(pid, Proc.cpuSeconds(pid)));
    }

    /**
     * Reads the counters.
     *
     * @param servers the process ids of the servers
     * @param device the disk that the servers write to, as {@link Machine#deviceOf} names it
     */
    public static Look now(List<Long> servers, String device) {
      return new Look(servers, device);
    }

    /** The resources used between this moment and a later one. */
    public Spent until(Look later) {
      double ofClient = later.clientSeconds - clientSeconds;
      double ofServers = 0;
      for (Map.Entry<Long, Double> server : serverSeconds.entrySet()) {
        // A server that has ended has no counter any more.
        double end = later.serverSeconds.getOrDefault(server.getKey(), 0.0);
        ofServers += Math.max(0, end - server.getValue());
      }
      double ofOthers = Math.max(0, later.busySeconds - busySeconds - ofClient - ofServers);
      return new Spent(ofClient, ofServers, ofOthers, later.diskBytes - diskBytes);
    }
  }
}
