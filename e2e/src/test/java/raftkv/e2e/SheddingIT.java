package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.e2e.RecordingStubs.Kind;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Waiting;
import raftkv.simulation.history.Answer;
import raftkv.simulation.history.Call;
import raftkv.simulation.history.LinearizabilityChecker;
import raftkv.simulation.history.Operation;

/**
 * Bursts of calls through both APIs and both ports, of a leader and a follower. Each burst piles up
 * while the node is paused, so that it is too large for the calls' deadline on any machine.
 */
@Tag("long")
class SheddingIT {
  private static final int KEYS_PER_BURST = 1_000;
  private static final int MAX_BURSTS = 12;
  private static final Duration SHORT = Duration.ofMillis(250);
  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final RecordingStubs.Records records = new RecordingStubs.Records();
  private int bursts;

  @Test
  void refusalsAreHonestAndEndWithTheOverload() throws Exception {
    List<String> options = new ArrayList<>(Cluster.STABLE_LEADER);
    options.addAll(List.of("--slow-request-ms", "100"));
    try (Cluster cluster = Cluster.of(3, directory, options)) {
      for (NodeProcess node : cluster.nodes()) {
        node.useClientPort();
        node.limitHeap("256m");
      }
      cluster.startAll();
      NodeProcess leader = cluster.awaitHealthy();
      NodeProcess follower = cluster.without(leader).get(0);

      overload(leader, leader.memberEndpoint());
      overload(follower, follower.endpoint());
      assertThat(burst(follower, follower.endpoint(), LONG)).isEmpty();

      leader.awaitLog("slow requests:", " queued=");
      audit(cluster);
    }
  }

  /** Repeats the burst until the node has shed every kind of call that it may. */
  private void overload(NodeProcess node, String endpoint) throws Exception {
    List<Kind> shed = new ArrayList<>();
    while (!shed.containsAll(Kind.SHEDDABLE)) {
      assertThat(bursts).as("bursts, which have shed only %s", shed).isLessThan(MAX_BURSTS);
      shed.addAll(burst(node, endpoint, SHORT));
    }
    assertThat(shed).doesNotContain(Kind.WITHOUT_DEADLINE);
  }

  /** Returns the kinds of calls that were shed. */
  private List<Kind> burst(NodeProcess node, String endpoint, Duration timeout) throws Exception {
    int firstKey = KEYS_PER_BURST * bursts++;
    try (RecordingStubs stubs = new RecordingStubs(endpoint, timeout, records)) {
      node.pause();
      IntStream.range(firstKey, firstKey + KEYS_PER_BURST).forEach(stubs::callAll);
      node.resume();
      return stubs.awaitShed();
    }
  }

  /** A key's version counts its writes, so it shows one that was refused or applied twice. */
  private void audit(Cluster cluster) {
    try (KvClient client = cluster.connect(Waiting.PATIENCE)) {
      // A get for each key would take thousands of round trips.
      long from = System.nanoTime();
      Map<String, KvEntry> entries = new HashMap<>();
      PageRequest request = PageRequest.of("");
      do {
        ListPage page = client.list(request, ReadMode.LINEARIZABLE);
        page.entries().forEach(entry -> entries.put(entry.key(), entry));
        request = request.after(page);
      } while (!request.token().isEmpty());
      for (int number = 0; number < KEYS_PER_BURST * bursts; number++) {
        String key = RecordingStubs.key(number);
        KvEntry entry = entries.get(key);
        assertThat(entry).as("the put without a deadline of %s", key).isNotNull();
        assertThat(entry.version())
            .as("the version of %s after %s", key, records.history.of(key))
            .isBetween(records.leastWrites(key), records.mostWrites(key));
        Answer read = new Answer.Read(entry.value().toText());
        records.history.add(key, new Operation(0, new Call.Get(), read, from, System.nanoTime()));
      }
    }
    assertThat(records.history.check(new LinearizabilityChecker(1_000_000)).failures()).isEmpty();
  }
}
