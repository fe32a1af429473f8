package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.AuthCalls;
import raftkv.client.CacheView;
import raftkv.client.ClientConfig;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvCache;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Permission;
import raftkv.client.ReadMode;
import raftkv.client.Registration;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.WatchEvent;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.KVGrpc;

/** The client's cache against real processes. */
@Tag("long")
@Timeout(300)
class CacheIT {
  private static final String PREFIX = Keys.of(new byte[] {'c', (byte) 0xfe, '/'});
  private static final String BULK = PREFIX + "bulk/" + "x".repeat(1_000);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void everyViewEqualsTheStoreUnderLeaderKillsAndCompactions() throws Exception {
    try (Cluster cluster = Cluster.started(directory, Cluster.PATIENT_ELECTIONS);
        KvClient client = cluster.connect(PATIENCE)) {
      Writer writer = new Writer(client);
      writer.putBulk();
      NodeProcess home = cluster.node(1);
      try (Observer roaming = new Observer(cluster.endpoints());
          Observer pinned = new Observer(List.of(home.endpoint()))) {
        killLeadersUnderLoad(cluster, home, writer, pinned);
        // More than fits in one watch response.
        writer.deleteBulk();
        long last = client.put("outside", "the prefix").modIndex();

        roaming.verify(writer, last);
        pinned.verify(writer, last);
        assertStaleWithoutQuorum(cluster.without(home), pinned.cache);
      }
    }
  }

  private static void killLeadersUnderLoad(
      Cluster cluster, NodeProcess home, Writer writer, Observer pinned) {
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture<Void> load = CompletableFuture.runAsync(() -> writer.writeUntil(done));
    try {
      for (int round = 1; round <= 2; round++) {
        writer.awaitMoreWrites();
        killAndCompact(cluster, home, writer, pinned);
        int relists = round;
        eventually("a relist").until(() -> pinned.relists.get() >= relists);
      }
      writer.awaitMoreWrites();
    } finally {
      done.set(true);
    }
    load.join();
  }

  /** Kills the leader, and compacts a deletion before the pinned cache can receive it. */
  private static void killAndCompact(
      Cluster cluster, NodeProcess home, Writer writer, Observer pinned) {
    String doomed = PREFIX + "doomed";
    writer.write(Map.of(doomed, KvValue.of("v")), List.of());
    eventually("the key is cached").until(() -> pinned.mirror.containsKey(doomed));
    cluster.makeLeader(home);
    CompletableFuture<Void> gate = new CompletableFuture<>();
    pinned.gate = gate;
    try {
      home.kill();
      long deleted = writer.write(Map.of(), List.of(doomed));
      writer.awaitMoreWrites();
      home.start();
      compactBeyond(deleted, writer.writes.lastKey(), home);
    } finally {
      gate.complete(null);
    }
    eventually("the deletion is reported").until(() -> !pinned.mirror.containsKey(doomed));
  }

  private static void compactBeyond(long lost, long index, NodeProcess node) {
    CompactionRequest request = CompactionRequest.newBuilder().setRevision(index).build();
    try (KvClient client = Cluster.connectTo(node)) {
      eventually(node + " has compacted " + lost)
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .until(() -> {
            if (isCompacted(client, lost)) {
              return true;
            }
            compact(node, request);
            return false;
          });
    }
  }

  private static void compact(NodeProcess node, CompactionRequest request) {
    ManagedChannel channel =
        Grpc.newChannelBuilder(node.endpoint(), InsecureChannelCredentials.create()).build();
    try {
      KVGrpc.newBlockingStub(channel).withDeadlineAfter(10, TimeUnit.SECONDS).compact(request);
    } finally {
      channel.shutdownNow();
    }
  }

  private static boolean isCompacted(KvClient client, long index) {
    try {
      client.get("any", ReadMode.STALE.at(index));
      return false;
    } catch (KvException e) {
      return e.reason().equals(KvException.COMPACTED);
    }
  }

  private static void assertStaleWithoutQuorum(List<NodeProcess> others, KvCache cache) {
    others.forEach(NodeProcess::pause);
    long cutOff = System.nanoTime();
    eventually("a missed check").until(() -> cache.staleness().toSeconds() >= 3);
    assertThat(isConfirmedAfter(cache, cutOff)).isFalse();

    others.forEach(NodeProcess::resume);
    eventually("a confirmation").until(() -> isConfirmedAfter(cache, cutOff));
  }

  private static boolean isConfirmedAfter(KvCache cache, long nanos) {
    long elapsed = System.nanoTime() - nanos;
    return cache.staleness().toNanos() < elapsed;
  }

  @Test
  void aRestoreAndARevokedPermissionStopTheCache() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.startAll();
      cluster.awaitHealthy();
      try (KvClient root = connectAs(cluster, "root");
          KvClient app = connectAs(cluster, "app")) {
        app.put("c/a", "1");
        KvCache beforeRestore = app.cache("c/");
        restore(cluster.node(1), app);
        assertStops(beforeRestore, KvException.CLUSTER_MISMATCH);

        Permission read = Permission.of(Permission.Access.READ, KeyRange.prefix("c/"));
        enableAuthentication(root.auth(), read);
        KvCache cache = app.cache("c/");
        assertThat(cache.awaitIndex(root.put("c/b", "1").modIndex(), PATIENCE)).hasSize(2);
        root.auth().revokePermission("app", read).join();
        assertStops(cache, KvException.PERMISSION_DENIED);
        assertThatThrownBy(() -> app.cache("c/"))
            .isInstanceOfSatisfying(
                KvException.class,
                e -> assertThat(e.reason()).isEqualTo(KvException.PERMISSION_DENIED));
      }
    }
  }

  /** The TTL is so long that only the watch can notice the restore. */
  @Test
  void aRegistrationReturnsAfterARestore() throws Exception {
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.startAll();
      cluster.awaitHealthy();
      try (KvClient app = connectAs(cluster, "app");
          Registration up = app.register("services/a", "up", Duration.ofMinutes(30))) {
        app.put("c/a", "1");
        long lease = app.get("services/a").entry().leaseId();

        restore(cluster.node(1), app);

        eventually("the key").until(() -> app.get("services/a").found() && up.isRegistered());
        assertThat(app.get("services/a").entry().leaseId()).isNotEqualTo(lease);
      }
    }
  }

  private void restore(NodeProcess node, KvClient client) {
    String backup = directory.resolve("backup").toString();
    run("kv-cli", "backup", backup, "--timeout=60s", "--endpoints=" + node.endpoint());
    node.kill();
    node.wipe();
    String target = "--data-dir=" + node.dataDirectory();
    run("kv-server", "restore", backup, "--id=1", "--members=1", "--cluster=new", target);
    node.start();
    assertThat(client.get("c/a").found()).isTrue();
  }

  private void run(String program, String... arguments) {
    List<String> command = new ArrayList<>(List.of(arguments));
    command.add(0, Installation.launcher(program).toString());
    Program result = Program.run(directory, Map.of(), PATIENCE, command);
    assertThat(result.exitCode()).as(result.err()).isZero();
  }

  private static KvClient connectAs(Cluster cluster, String user) {
    ClientConfig config = ClientConfig.of(cluster.endpoints()).withTimeout(PATIENCE);
    return KvClient.builder(config).credentials(user, "secret").connect();
  }

  private static void enableAuthentication(AuthCalls auth, Permission ofApp) {
    for (String name : List.of("root", "app")) {
      auth.addRole(name).join();
      auth.addUser(name, "secret").join();
      auth.grantRole(name, name).join();
    }
    auth.grantPermission("app", ofApp).join();
    auth.enable().join();
  }

  private static void assertStops(KvCache cache, String reason) {
    eventually("the cache stops").until(() -> cache.failure() != null);
    assertThat(Objects.requireNonNull(cache.failure()).reason()).isEqualTo(reason);
    assertThat(cache.view().get("c/a")).isNotNull();
  }

  private record Stored(KvValue value, long modIndex) {
    static Stored of(KvEntry entry) {
      return new Stored(entry.value(), entry.modIndex());
    }
  }

  private record Write(Map<String, KvValue> puts, List<String> deletes) {
    void applyTo(Map<String, Stored> model, long index) {
      puts.forEach((key, value) -> model.put(key, new Stored(value, index)));
      deletes.forEach(model::remove);
    }
  }

  /** Makes all writes to the prefix, and records them by index as the model of the store. */
  private static final class Writer {
    final NavigableMap<Long, Write> writes = new ConcurrentSkipListMap<>();
    private final KvClient client;
    private final List<String> bulk = new ArrayList<>();

    Writer(KvClient client) {
      this.client = client;
    }

    long write(Map<String, KvValue> puts, List<String> deletes) {
      List<TxnOperation> operations = new ArrayList<>();
      puts.forEach((key, value) -> operations.add(TxnOperation.put(key, value)));
      deletes.forEach(key -> operations.add(TxnOperation.delete(key)));
      long index = client.txn(Txn.of(operations.toArray(TxnOperation[]::new))).index();
      writes.put(index, new Write(puts, deletes));
      return index;
    }

    /** Enough keys for a list of several pages. */
    void putBulk() {
      while (bulk.size() < 1_500) {
        Map<String, KvValue> puts = new HashMap<>();
        for (int i = 0; i < 100; i++) {
          puts.put(BULK + (bulk.size() + i), KvValue.of("v"));
        }
        write(puts, List.of());
        bulk.addAll(puts.keySet());
      }
    }

    void deleteBulk() {
      writes.put(client.deleteRange(KeyRange.prefix(BULK)).index(), new Write(Map.of(), bulk));
    }

    /** Writes transactions with binary keys and values. */
    void writeUntil(AtomicBoolean done) {
      Random random = new Random(1);
      while (!done.get()) {
        int first = random.nextInt(256);
        byte[] value = new byte[8];
        random.nextBytes(value);
        write(
            Map.of(key(first), KvValue.of(value), key(first + 1), KvValue.of("text")),
            List.of(key(first + 2 + random.nextInt(250))));
        // Limits the number of views to compare, however fast the machine is.
        LockSupport.parkNanos(10_000_000);
      }
    }

    void awaitMoreWrites() {
      int count = writes.size() + 30;
      eventually("more writes").until(() -> writes.size() >= count);
    }

    private static String key(int number) {
      return PREFIX + Keys.of(new byte[] {(byte) number});
    }
  }

  /**
   * A cache with its own client. A listener may skip views, so this one collects them from the
   * trace, which has a line for each and runs on the client's thread.
   */
  private static final class Observer implements AutoCloseable {
    final AtomicInteger relists = new AtomicInteger(-1);
    final KvCache cache;

    /** The state according to the changes that a listener was given. */
    final Map<String, Stored> mirror = new ConcurrentHashMap<>();

    /** The client cannot open a watch until this has completed. */
    volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

    private final List<CacheView> views = Collections.synchronizedList(new ArrayList<>());
    private final KvClient client;
    private volatile @Nullable KvCache started;

    Observer(List<String> endpoints) {
      ClientConfig config = ClientConfig.of(endpoints).withTimeout(PATIENCE);
      client = KvClient.connect(config.withTrace(this::onTrace));
      cache = client.cache(PREFIX);
      views.add(cache.view());
      started = cache;
      cache.addListener((view, changes) -> changes.forEach(this::onChange));
    }

    private void onTrace(String line) {
      KvCache source = started;
      if (line.startsWith("Watch from")) {
        gate.join();
      } else if (line.startsWith("the cache of") && source != null) {
        views.add(source.view());
      }
      if (line.contains("\" listed ")) {
        relists.incrementAndGet();
      }
    }

    private void onChange(WatchEvent change) {
      KvEntry entry = change.entry();
      mirror.compute(change.key(), (key, old) -> entry == null ? null : Stored.of(entry));
    }

    void verify(Writer writer, long lastIndex) throws InterruptedException {
      cache.awaitIndex(lastIndex, PATIENCE);
      eventually("the last view").until(() -> views.getLast().index() >= lastIndex);
      Map<String, Stored> model = new HashMap<>();
      long modelIndex = 0;
      for (CacheView view : List.copyOf(views)) {
        assertThat(view.index()).isGreaterThanOrEqualTo(modelIndex);
        writer
            .writes
            .subMap(modelIndex, false, view.index(), true)
            .forEach((index, write) -> write.applyTo(model, index));
        modelIndex = view.index();
        assertThat(view.size()).as("%s", view).isEqualTo(model.size());
        assertThat(view.stream().filter(entry -> !Stored.of(entry).equals(model.get(entry.key()))))
            .as("wrong entries among %s", view)
            .isEmpty();
      }
      eventually("the listener has all changes").until(() -> mirror.equals(model));
      System.out.println("compared " + views.size() + " views, with " + relists + " relists");
    }

    @Override
    public void close() {
      client.close();
    }
  }
}
