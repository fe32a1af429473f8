package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.support.CloseableClient;
import io.etcd.jetcd.support.Observers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.e2e.clients.RunRecord.Fate;
import raftkv.e2e.clients.SeenChanges.Change;
import raftkv.e2e.cluster.Cluster;

/**
 * Clients of jetcd that write, count and compete for a lock, while another one watches them and a
 * last one holds a lock from start to end. Owned by the test's thread.
 */
public final class EtcdLoad implements AutoCloseable {
  private static final int WRITERS = 2;
  private static final long WRITER_TTL_SECONDS = 4;
  private static final int CHANGES_OF_PROGRESS = 10;
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String END = "end";

  private final Cluster cluster;
  private final RunRecord record = new RunRecord();
  private final List<FutureTask<?>> writers = new ArrayList<>();
  private final AtomicLong renewals = new AtomicLong();
  private final Client holder;
  private final CloseableClient keepAlive;
  private final String lockKey;
  private final long from;
  private final SeenChanges watch;
  private volatile boolean stopping;

  /**
   * Starts the clients.
   *
   * @param endpoints of all present and future members, because jetcd does not discover them
   * @param lockTtl of the lock that is held from start to end
   */
  public EtcdLoad(Cluster cluster, List<String> endpoints, Duration lockTtl) {
    this.cluster = cluster;
    Supplier<Client> connect = () -> JetcdClient.connect(endpoints, cluster.tls());
    holder = connect.get();
    long lease = holder.getLeaseClient().grant(lockTtl.toSeconds()).join().getID();
    keepAlive =
        holder
            .getLeaseClient()
            .keepAlive(lease, Observers.observer(renewed -> renewals.incrementAndGet()));
    var locked = holder.getLockClient().lock(JetcdClient.bytes("held-by-jetcd"), lease).join();
    lockKey = locked.getKey().toString(UTF_8);
    from = locked.getHeader().getRevision() + 1;
    watch = new SeenChanges.ByJetcd(connect.get(), from);
    for (int number = 1; number <= WRITERS; number++) {
      String name = "jetcd" + number;
      var client =
          new RunClient(
              name,
              () -> new JetcdClient(connect.get(), WRITER_TTL_SECONDS),
              record,
              () -> stopping);
      FutureTask<?> writer = new FutureTask<>(client, null);
      writers.add(writer);
      new Thread(writer, name).start();
    }
  }

  /** Waits until the watch has reported further writes. */
  public void awaitProgress() {
    int goal = watch.changes().size() + CHANGES_OF_PROGRESS;
    await("jetcd's watch reports more writes")
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> watch.changes().size() >= goal);
  }

  /** Stops the clients, checks all that they were told, and returns a line for the report. */
  public String stopAndCheck() throws InterruptedException, ExecutionException {
    long renewed = renewals.get();
    stopping = true;
    for (FutureTask<?> writer : writers) {
      writer.get();
    }
    await("a renewal of jetcd's lock").atMost(PATIENCE).until(() -> renewals.get() > renewed);
    try (KvClient own = cluster.connect(PATIENCE)) {
      KvEntry lock = own.get(lockKey).entry();
      assertThat(lock).as("the key of jetcd's lock").isNotNull();
      assertThat(lock.modIndex()).isLessThan(from);
      own.put(RunClient.PREFIX + END, END);
      record.wrote(END, Fate.APPLIED);
    }
    List<Change> history = history();
    RunAudit audit = new RunAudit(history, record);
    assertThat(audit.problems(Map.of("jetcd's watch", untilTheEnd(watch)))).isEmpty();
    assertThat(record.holds()).isNotEmpty();
    return String.format(
        Locale.ROOT,
        "%,d writes, each watched once; %d failed calls; of unknown fate: %s; lock kept",
        history.size(),
        record.failures().size(),
        audit.unknown());
  }

  private List<Change> history() {
    Client client = JetcdClient.connect(cluster.endpoints(), cluster.tls());
    try (SeenChanges again = new SeenChanges.ByJetcd(client, from)) {
      return untilTheEnd(again);
    }
  }

  private static List<Change> untilTheEnd(SeenChanges watch) {
    await("a watch reports the last write")
        .atMost(PATIENCE)
        .until(() -> watch.changes().stream().anyMatch(change -> change.tag().equals(END)));
    return watch.changes();
  }

  @Override
  public void close() {
    stopping = true;
    watch.close();
    keepAlive.close();
    holder.close();
  }
}
