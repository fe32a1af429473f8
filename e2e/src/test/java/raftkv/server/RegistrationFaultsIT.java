package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.client.ClientConfig;
import raftkv.client.History;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.ReadMode;
import raftkv.client.Registration;
import raftkv.client.WatchEvent;
import raftkv.client.WatchOptions;
import raftkv.e2e.cluster.RunsAlone;
import raftkv.e2e.cluster.Waiting;
import raftkv.testing.KvCluster;

/**
 * Puts one client's registrations through every fault, in a random order. During each fault, a
 * successor takes one of the keys.
 *
 * <p>{@code -Drandom.seed} is the first seed, and {@code -Drandom.runs} their number.
 */
@RunsAlone
@Timeout(180)
class RegistrationFaultsIT {
  private static final Duration TTL = Duration.ofSeconds(3);
  private static final String PREFIX = "services/";
  private static final int KEYS = 8;

  private enum Fault {
    FREEZE,
    CUT_OFF,
    DELETE,
    REVOKE,
    NO_QUORUM
  }

  private final List<Registration> registrations = new ArrayList<>();

  /** The keys that no successor has taken. */
  private final List<Integer> owned = new ArrayList<>();

  private KvCluster cluster;
  private KvClient observer;
  private Registrant registrant;
  private Random random;

  static LongStream seeds() {
    long first = Long.getLong("random.seed", 1);
    return LongStream.range(first, first + Long.getLong("random.runs", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void registrationsReturnWithinATtlAndYieldToSuccessors(long seed) throws Exception {
    random = new Random(seed);
    try (KvCluster started = KvCluster.start(3);
        KvClient patient =
            KvClient.connect(ClientConfig.of(started.endpoints()).withTimeout(Waiting.PATIENCE))) {
      cluster = started;
      observer = patient;
      long first = observer.put("start", "").modIndex();
      Set<Thread> threads = clientThreads();
      try (Registrant opened = new Registrant(cluster, Duration.ofSeconds(10))) {
        registrant = opened;
        runAllFaults();
        assertThatIdlingWritesNothing();
        assertThatNoSuccessorWasOverwritten(first);
        assertThat(registrant.count("LeaseRevoke")).isZero();
        assertThat(registrant.count("Delete")).isZero();

        registrations.forEach(Registration::close);

        assertThat(observer.leases().list().join()).isEmpty();
        assertThat(observer.count(PREFIX, ReadMode.LINEARIZABLE).count())
            .isEqualTo(KEYS - owned.size());
      }
      eventually("the end of its threads").until(() -> threads.containsAll(clientThreads()));
    }
  }

  private void runAllFaults() throws IOException {
    for (int key = 0; key < KEYS; key++) {
      registrations.add(registrant.client.register(PREFIX + key, "mine", TTL));
      owned.add(key);
    }
    List<Fault> faults = new ArrayList<>(List.of(Fault.values()));
    Collections.shuffle(faults, random);
    for (Fault fault : faults) {
      inject(fault);
      long end = System.nanoTime();
      eventually("the keys after " + fault).until(() -> owned.stream().allMatch(this::isBack));
      Duration time = Duration.ofNanos(System.nanoTime() - end);
      System.out.println("back " + time.toMillis() + " ms after " + fault);
      assertThat(time).as("after %s", fault).isLessThan(TTL);
    }
  }

  private void inject(Fault fault) throws IOException {
    switch (fault) {
      case FREEZE -> {
        CompletableFuture<Void> thaw = new CompletableFuture<>();
        registrant.before("", thaw::join);
        try {
          awaitLoss();
          takeOneKey();
        } finally {
          thaw.complete(null);
        }
      }
      case CUT_OFF -> {
        registrant.link.loseResponses();
        if (random.nextBoolean()) {
          registrant.link.loseRequests();
        }
        awaitLoss();
        takeOneKey();
        registrant.link.reset();
      }
      case DELETE -> {
        owned.forEach(key -> observer.delete(PREFIX + key));
        takeOneKey();
      }
      case REVOKE -> {
        owned.forEach(key -> observer.leases().revoke(entry(key).leaseId()).join());
        takeOneKey();
      }
      case NO_QUORUM -> stopQuorum();
    }
  }

  /** The client gives up its leases first, and the cluster a moment later. */
  private void awaitLoss() {
    eventually("the loss")
        .until(() -> registrations.stream().noneMatch(Registration::isRegistered));
    if (random.nextBoolean()) {
      eventually("the expiry").until(() -> owned.stream().allMatch(key -> entry(key) == null));
    }
  }

  private void stopQuorum() {
    List<Integer> stopped = List.of(1 + random.nextInt(2), 3);
    stopped.forEach(cluster::kill);
    eventually("the loss")
        .until(() -> registrations.stream().noneMatch(Registration::isRegistered));
    stopped.forEach(cluster::startNode);
    cluster.awaitReady();
    takeOneKey();
  }

  private void takeOneKey() {
    Integer key = owned.get(random.nextInt(owned.size()));
    owned.removeIf(key::equals);
    observer.put(PREFIX + key, "successor");
  }

  private KvEntry entry(int key) {
    return observer.get(PREFIX + key).entry();
  }

  private boolean isBack(int key) {
    return registrations.get(key).isRegistered() && entry(key) != null;
  }

  /** Replaced leases expire first, which the leader logs. */
  private void assertThatIdlingWritesNothing() {
    long writes = registrant.count("Txn copy") + registrant.count("LeaseGrant copy");
    AtomicLong index = new AtomicLong();
    eventually("a TTL without a log entry")
        .during(TTL)
        .until(() -> {
          long now = observer.get("start").by().appliedIndex();
          return index.getAndSet(now) == now;
        });
    assertThat(registrant.count("Txn copy") + registrant.count("LeaseGrant copy"))
        .isEqualTo(writes);
  }

  private void assertThatNoSuccessorWasOverwritten(long first) throws InterruptedException {
    WatchOptions options = WatchOptions.from(first).withPrevious();
    long last = observer.get("start").by().appliedIndex();
    List<String> replaced = new ArrayList<>();
    try (History history = observer.history(KeyRange.prefix(PREFIX), options, last)) {
      for (WatchEvent event = history.next(); event != null; event = history.next()) {
        if (event.previous() != null) {
          replaced.add(event.previous().value().toText());
        }
      }
    }
    assertThat(replaced).containsOnly("mine");
  }

  private static Set<Thread> clientThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("kv-client"))
        .collect(Collectors.toSet());
  }
}
