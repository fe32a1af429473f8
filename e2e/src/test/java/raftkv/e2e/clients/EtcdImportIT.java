package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.lease.LeaseTimeToLiveResponse;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;
import raftkv.server.OptionParser;

/** A cluster that is restored from the snapshot of a real etcd has the data of that etcd. */
@Tag("long")
class EtcdImportIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final ByteSequence PREFIX = bytes("/");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final Random random = new Random(1);
  private final List<Long> leases = new ArrayList<>();

  @Test
  void keysRevisionsAndLeasesMatch() throws Exception {
    try (RealEtcd etcd = RealEtcd.start(directory);
        Client old = client(etcd.endpoints());
        Cluster cluster = Cluster.of(1, directory, Cluster.PATIENT_ELECTIONS)) {
      Etcdctl etcdctl = new Etcdctl(etcd.endpoints().subList(0, 1), directory);
      etcdctl.awaitKeys("/", 0);
      long revision = fill(old);
      Path file = saveWithShortLease(etcdctl);

      restore(file, cluster.node(1));
      cluster.startAll();
      cluster.awaitHealthy();

      try (Client imported = client(cluster.endpoints())) {
        assertSameKeys(imported, old);
        assertSameLeases(imported, old);
        assertContinuesAfter(revision, imported);
      }
    }
  }

  /** LuaJIT and lua-cjson print 14 digits of a number, so they would round a longer revision. */
  @Test
  void luaWatchesFromTheNextRevisionOfAnImportedAndOfARestoredCluster() throws Exception {
    assumeTrue(Files.exists(Path.of("/usr/share/lua/5.1/cjson")), "install luajit and lua-cjson");
    Path file = directory.resolve("snapshot.db");
    try (RealEtcd etcd = RealEtcd.start(directory)) {
      Etcdctl etcdctl = new Etcdctl(etcd.endpoints().subList(0, 1), directory);
      etcdctl.awaitKeys("/", 0);
      assertThat(etcdctl.call("", "snapshot", "save", file.toString()).exitCode()).isZero();
    }
    for (String name : List.of("imported", "restored")) {
      try (Cluster cluster = Cluster.of(1, Files.createDirectory(directory.resolve(name)))) {
        restore(file, cluster.node(1));
        cluster.startAll();
        cluster.awaitHealthy();
        Etcdctl etcdctl = new Etcdctl(cluster.endpoints(), directory);
        assertLuaSendsNextRevision(etcdctl.run("get", "route", "--write-out=json"));
        assertThat(etcdctl.call("", "snapshot", "save", file.toString()).exitCode()).isZero();
      }
    }
  }

  private void assertLuaSendsNextRevision(String response) {
    String script =
        """
        local cjson = require "cjson"
        local next = cjson.decode(os.getenv("RESPONSE")).header.revision + 1
        io.write(cjson.encode({start_revision = next}), " ", tostring(next))
        """;
    List<String> command = List.of("luajit", "-e", script);
    Program lua = Program.run(directory, Map.of("RESPONSE", response), PATIENCE, command);

    long next = Long.parseLong(response.replaceAll("(?s).*\"revision\":(\\d+).*", "$1")) + 1;
    assertThat(lua.out()).as(lua.err()).isEqualTo("{\"start_revision\":" + next + "} " + next);
  }

  @Test
  void everyFlagOfEtcdIsOursOrAnswered() {
    Program help =
        Program.run(
            directory, Map.of(), PATIENCE, List.of(EtcdPrograms.etcd().toString(), "--help"));
    List<String> flags =
        Pattern.compile("(?m)^  (--[a-z0-9-]+)")
            .matcher(help.out() + help.err())
            .results()
            .map(match -> match.group(1))
            .filter(flag -> !List.of("--data-dir", "--log-level").contains(flag))
            .toList();

    assertThat(flags).hasSizeGreaterThan(80);
    for (String flag : flags) {
      assertThatThrownBy(() -> OptionParser.parse(new String[] {flag + "=1"}, Map.of(), "test"))
          .hasMessageStartingWith(flag + " is a flag of etcd: ");
    }
  }

  /** Writes about 25 MB, with a compaction halfway. Returns the last revision. */
  private long fill(Client etcd) throws Exception {
    for (int i = 0; i < 20; i++) {
      leases.add(get(etcd.getLeaseClient().grant(3_600 + i)).getID());
    }
    long revision = 0;
    for (int round = 0; round < 200; round++) {
      Op[] changes = new Op[50];
      Arrays.setAll(changes, i -> change(bytes("/" + i + "/" + random.nextInt(100))));
      revision = get(etcd.getKVClient().txn().Then(changes).commit()).getHeader().getRevision();
      if (round == 100) {
        get(etcd.getKVClient().compact(revision));
      }
    }
    return revision;
  }

  private Op change(ByteSequence key) {
    if (random.nextInt(5) == 0) {
      return Op.delete(key, DeleteOption.DEFAULT);
    }
    byte[] value = new byte[random.nextInt(random.nextInt(10) == 0 ? 50_000 : 1_000)];
    random.nextBytes(value);
    long lease = random.nextInt(4) == 0 ? leases.get(random.nextInt(leases.size())) : 0;
    return Op.put(key, ByteSequence.from(value), PutOption.builder().withLeaseId(lease).build());
  }

  /** Saves a snapshot in which the key {@code expires} has a lease of a few seconds. */
  private Path saveWithShortLease(Etcdctl etcdctl) {
    Path file = directory.resolve("snapshot.db");
    String lease = etcdctl.lease("8");
    Etcdctl.Running keepAlive = etcdctl.start("lease", "keep-alive", lease);
    try {
      etcdctl.run("put", "expires", "soon", "--lease=" + lease);
      assertThat(etcdctl.call("", "snapshot", "save", file.toString()).exitCode()).isZero();
      assertThat(etcdctl.run("get", "expires")).contains("soon");
    } finally {
      keepAlive.interrupt();
    }
    return file;
  }

  private void restore(Path file, NodeProcess node) {
    List<String> command =
        List.of(
            Installation.launcher("kv-server").toString(),
            "restore",
            file.toString(),
            "--id=" + node.id(),
            "--members=1",
            "--cluster=imported",
            "--data-dir=" + node.dataDirectory());
    Map<String, String> heap = Map.of("KV_HEAP", "32m");
    Program restore = Program.run(directory, heap, PATIENCE, command);
    assertThat(restore.exitCode()).as(restore.err()).isZero();
  }

  private static void assertSameKeys(Client imported, Client old) throws Exception {
    List<List<Object>> expected = keys(old);
    assertThat(expected).hasSizeGreaterThan(3_000);
    assertThat(keys(imported)).isEqualTo(expected);
  }

  private static List<List<Object>> keys(Client client) throws Exception {
    GetResponse all =
        get(client.getKVClient().get(PREFIX, GetOption.builder().isPrefix(true).build()));
    return all.getKvs().stream()
        .map(entry ->
            List.<Object>of(
                entry.getKey(),
                entry.getValue(),
                entry.getCreateRevision(),
                entry.getModRevision(),
                entry.getVersion(),
                entry.getLease()))
        .toList();
  }

  private void assertSameLeases(Client imported, Client old) throws Exception {
    LeaseOption withKeys = LeaseOption.builder().withAttachedKeys().build();
    for (long id : leases) {
      LeaseTimeToLiveResponse expected = get(old.getLeaseClient().timeToLive(id, withKeys));
      LeaseTimeToLiveResponse actual = get(imported.getLeaseClient().timeToLive(id, withKeys));
      assertThat(actual.getGrantedTTL()).isEqualTo(expected.getGrantedTTL());
      assertThat(actual.getKeys()).isNotEmpty().hasSameElementsAs(expected.getKeys());
    }
  }

  private void assertContinuesAfter(long revision, Client imported) throws Exception {
    GetOption past = GetOption.builder().withRevision(revision).build();
    assertThatThrownBy(() -> get(imported.getKVClient().get(PREFIX, past)))
        .hasMessageContaining("compacted");
    await("the imported lease expires")
        .atMost(PATIENCE)
        .until(() -> get(imported.getKVClient().get(bytes("expires"))).getCount() == 0);
    long next = get(imported.getLeaseClient().revoke(leases.get(0))).getHeader().getRevision();
    assertThat(next).isGreaterThan(revision + 1_000_000_000);
    assertThat(keys(imported)).noneMatch(entry -> entry.contains(leases.get(0)));
  }

  private static Client client(List<String> endpoints) {
    return Client.builder()
        .endpoints("http://" + endpoints.get(0))
        .maxInboundMessageSize(64 << 20)
        .build();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static <T> T get(CompletableFuture<T> response) throws Exception {
    return response.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
  }
}
