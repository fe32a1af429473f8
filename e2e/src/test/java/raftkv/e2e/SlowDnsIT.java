package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;

/**
 * Each lookup of a peer's name takes longer than an attempt to connect may, as with a dead first
 * name server. The node's hosts file is a named pipe, which this test is slow to write.
 */
@Tag("long")
class SlowDnsIT {
  private static final Duration LOOKUP = Duration.ofSeconds(4);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void aNodeConnectsToAPeerWhoseNameResolvesSlowly() throws Exception {
    Path hosts = directory.resolve("hosts");
    assertThat(new ProcessBuilder("mkfifo", hosts.toString()).start().waitFor()).isZero();
    Thread nameServer = new Thread(() -> answerSlowly(hosts), "name server");
    nameServer.setDaemon(true);
    nameServer.start();
    try (Cluster cluster = Cluster.of(2, directory)) {
      NodeProcess slow = cluster.node(1);
      slow.usePeers("2=peer.test:" + cluster.node(2).port());
      // The peer cannot dial this node, and so offers it no other address.
      cluster.node(2).usePeers("1=localhost:" + Installation.freePorts(1).get(0));
      cluster.node(2).start();

      slow.startWith(
          Map.of("KV_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=" + hosts));

      slow.awaitLog("connected to node 2");
    } finally {
      Files.delete(hosts);
    }
  }

  /** Ends when the pipe is deleted, or stays blocked until the tests end. */
  private static void answerSlowly(Path hosts) {
    while (Files.exists(hosts)) {
      try (OutputStream lookup = Files.newOutputStream(hosts, StandardOpenOption.WRITE)) {
        LockSupport.parkNanos(LOOKUP.toNanos());
        lookup.write("127.0.0.1 peer.test\n".getBytes(StandardCharsets.US_ASCII));
      } catch (IOException nodeHasEnded) {
        return;
      }
      // The reader has to see the end of the file before the pipe gets another writer.
      LockSupport.parkNanos(LOOKUP.toNanos() / 8);
    }
  }
}
