package raftkv.peers;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.net.TestPorts;
import raftkv.raft.ClusterId;

/** Two members on loopback sockets. Node 1 always runs; tests start node 2, also several times. */
final class TwoNodes {
  static final ClusterId RED = new ClusterId(1, 1);

  final int port1 = TestPorts.next();
  final int port2 = TestPorts.next();
  final TestLink one;
  private final List<AutoCloseable> open = new ArrayList<>();

  TwoNodes() {
    one = start(1, 11, RED);
  }

  /** Starts one of the two nodes. */
  TestLink start(int self, long run, @Nullable ClusterId cluster) {
    Map<Integer, Integer> peers = self == 1 ? Map.of(2, port2) : Map.of(1, port1);
    return started(
        new TestLink(TestLink.settings(self, run, peers), self == 1 ? port1 : port2, cluster));
  }

  /** Starts a node with other settings. */
  TestLink started(TestLink link) {
    open.add(link);
    return link.start();
  }

  /** Starts node 2, and waits until node 1 has a link to it. */
  TestLink linked(@Nullable ClusterId cluster) throws InterruptedException {
    TestLink two = start(2, 22, cluster);
    assertThat(one.nextEvent()).isEqualTo("established 2");
    return two;
  }

  /** Registers something that is closed at the end. */
  void closeLater(AutoCloseable resource) {
    open.add(resource);
  }

  /** Closes everything, and checks that node 1 had no failure. */
  void closeAll() throws Exception {
    for (AutoCloseable resource : open) {
      resource.close();
    }
    assertThat(one.failures).isEmpty();
  }
}
