package raftkv.cli.sync;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.input.Input;
import raftkv.client.KeyRange;
import raftkv.client.KvCache;
import raftkv.client.KvEntry;
import raftkv.client.Lock;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.testing.KvCluster;

/** The commands sync and export --format, on a real node. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SyncTest {
  private static final String UNCONFIRMED = "sync app/ --from - --format env";
  private static final String SYNC = UNCONFIRMED + " --yes";
  private static final Map<String, String> BEFORE = Map.of("a", "1", "b", "2");
  private static KvCluster cluster;

  @TempDir Path directory;

  @BeforeAll
  static void start() {
    cluster = KvCluster.start(1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void reset() {
    run("limits --txn-ops 128 --data-quota 0", "");
    cluster.client().deleteRange(KeyRange.all());
    BEFORE.forEach((name, value) -> cluster.client().put("app/" + name, value));
  }

  @Test
  void writesOnlyDifferencesAndCanBeUndone() {
    KvEntry unchanged = cluster.client().get("app/a").entry();
    assertThat(run(SYNC + " --dry-run --diff", "a=1\nc=3").out())
        .startsWith("delete\tapp/b\n  -2\ncreate\tapp/c\n  +3\n");
    assertThat(stored()).isEqualTo(BEFORE);

    Call sync = run(SYNC, "a=1\nc=3");

    assertThat(stored()).isEqualTo(Map.of("a", "1", "c", "3"));
    assertThat(cluster.client().get("app/a").entry()).isEqualTo(unchanged);
    assertThat(run(SYNC, "a=1\nc=3").out()).isEqualTo("nothing to sync\n");
    run(RacingCli.undoOf(sync), "");
    assertThat(stored()).isEqualTo(BEFORE);
  }

  @Test
  void aScriptMustConfirm() {
    Call refused = call(UNCONFIRMED, "c=3");

    assertThat(refused.code()).isEqualTo(ExitCode.USAGE);
    assertThat(refused.err()).contains("add --yes");
    assertThat(refused.out()).isEmpty();
    assertThat(stored()).isEqualTo(BEFORE);
    assertThat(run(UNCONFIRMED + " --dry-run", "c=3").out()).contains("create\tapp/c");
  }

  @Test
  void badInputWritesNothing() {
    assertThat(call(SYNC, "a=5\nb").code()).isEqualTo(ExitCode.USAGE);
    assertThat(call(SYNC, "").code()).isEqualTo(ExitCode.USAGE);
    assertThat(call(SYNC, "a=" + "x".repeat((3 << 19) + 1)).err()).contains("line 1 of stdin");
    assertThat(call(SYNC.replace("app/", "app"), "a=5").err()).contains("ends in /");
    assertThat(call("shell", SYNC + "\na=5\n\nb=2\n").err()).contains("name a file");
    assertThat(call(SYNC.replace("env", "consul"), "[]").err()).contains("add --strip-prefix");
    assertThat(stored()).isEqualTo(BEFORE);
  }

  @Test
  void leasedKeysAreNeitherChangedNorPromoted() {
    run("put app/held x --ttl 1h", "");

    run(SYNC, "a=1");
    run("sync copy/ --yes --from -", run("export app/", "").out());

    assertThat(stored()).containsOnlyKeys("a", "held");
    assertThat(stored(cluster, "copy/")).containsOnlyKeys("a");
  }

  @Test
  void aPermanentKeyThatIsLeasedInTheExportStopsTheWholeSync() {
    run("put stage/a new", "");
    run("put stage/b new --ttl 1h", "");

    Call sync = call("sync app/ --yes --from -", run("export stage/", "").out());

    assertThat(sync.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(sync.out()).contains("skip\tapp/b", "a lease on one side only");
    assertThat(stored()).isEqualTo(BEFORE);
  }

  @ParameterizedTest
  @CsvSource({"x", "y"})
  void aLeasedKeyOfTheSourceStopsTheWholeSync(String value) {
    run("put app/held x --ttl 1h", "");
    String source = "a=5\nheld=" + value;

    Call refused = call(SYNC, source);

    assertThat(refused.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(refused.err()).contains("'app/held' has a lease", "--replace-leased");
    assertThat(stored()).isEqualTo(Map.of("a", "1", "b", "2", "held", "x"));
    assertThat(run(SYNC + " --dry-run", source).err()).contains("--replace-leased");

    Call sync = run(SYNC + " --replace-leased", source);
    assertThat(stored()).isEqualTo(Map.of("a", "5", "held", value));
    assertThat(cluster.client().get("app/held").entry().leaseId()).isZero();

    Call undo = call(RacingCli.undoOf(sync), "");
    assertThat(stored()).isEqualTo(Map.of("a", "1", "b", "2", "held", value));
    assertThat(undo.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(undo.err()).contains("get KEY --at");
  }

  @Test
  void noOptionTakesALock() {
    try (Lock lock = cluster.client().lock("app/job")) {
      String source = lock.key().substring("app/".length()) + "=mine";

      Call sync = call(SYNC.replace("env", "properties") + " --replace-leased", source);

      assertThat(sync.code()).isEqualTo(ExitCode.NOT_MET);
      assertThat(cluster.client().get(lock.key()).entry().leaseId()).isNotZero();
      assertThat(stored()).containsAllEntriesOf(BEFORE);
    }
  }

  @Test
  void checkFindsAnyDriftAndWritesNothing() {
    String check = UNCONFIRMED + " --check";

    assertThat(run(check, variables(0)).out()).isEqualTo("the prefix equals the source\n");
    assertThat(call(check, "a=1").out()).startsWith("delete\tapp/b\n");
    for (String source : List.of("a=1", "a=1\nb=3", variables(300))) {
      assertThat(call(check + " --yes", source).code()).isEqualTo(ExitCode.NOT_MET);
    }
    assertThat(stored()).isEqualTo(BEFORE);

    run("put app/held x --ttl 1h", "");
    assertThat(call(check + " --keep", "held=x").code()).isEqualTo(ExitCode.NOT_MET);
    run(check + " --keep", "a=1");
  }

  @ParameterizedTest
  @CsvSource({
    "a\t1|app/b\t2, 0",
    "a\t1|app/b\t2|\\{leased}app/gone, 0",
    "a\t1|app/b\t2|\\{leased}app/held, 0",
    "a\t1|\\{leased}app/b, 1",
    "a\t1|app/b\t2|app/held\tx, 1",
    "a\t1, 1"
  })
  void checkPassesExactlyIfSyncSucceedsWithoutAWrite(String lines, int code) {
    run("put app/held x --ttl 1h", "");
    String export = "\\{export}\n\\{prefix}app/\napp/" + lines.replace('|', '\n') + "\n\\{end}\n";

    Call check = call("sync app/ --from - --check", export);
    Call sync = call("sync app/ --from - --yes", export);

    assertThat(check.code()).as(check.err()).isEqualTo(code);
    assertThat(sync.code() == 0 && sync.out().contains("nothing to sync")).isEqualTo(code == 0);
  }

  @Test
  void aConfirmedPlanIsWrittenOnlyIfItIsStillThePlan() throws IOException {
    Call stale = confirmed("a=1\nb=3", () -> cluster.client().delete("app/a"));

    assertThat(stale.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(stale.out()).contains("the prefix changed while you were asked");
    assertThat(stored()).isEqualTo(Map.of("b", "2"));

    Runnable heartbeat = () -> cluster.client().putWithTtl("app/up", "1", Duration.ofHours(1));
    assertThat(confirmed("a=1\nb=3", heartbeat).code()).isZero();
    assertThat(stored()).isEqualTo(Map.of("a", "1", "b", "3", "up", "1"));
  }

  @Test
  void aKeyThatIsDeletedAfterThePlanIsWrittenByAnother() {
    AtomicLong deleted = new AtomicLong();
    Runnable once =
        () -> deleted.updateAndGet(at -> at == 0 ? cluster.client().delete("app/a").index() : at);

    Call sync = RacingCli.inScript(cluster, SYNC + " -o json", "a=1\nb=3", once);

    assertThat(sync.code()).isZero();
    assertThat(stored()).isEqualTo(Map.of("a", "1", "b", "3"));
    assertThat(sync.out().lines().filter(line -> line.contains("synced")))
        .hasSize(2)
        .allMatch(line -> line.contains("--to " + deleted + '"'));
  }

  @Test
  void aSyncThatRunsOutOfPlansSaysThatItWrote() {
    AtomicInteger plans = new AtomicInteger();
    Runnable deleter =
        () -> cluster.client().delete(plans.incrementAndGet() % 2 == 1 ? "app/a" : "app/b");

    Call sync = RacingCli.inScript(cluster, SYNC, "a=1\nb=3", deleter);

    assertThat(sync.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(sync.err())
        .contains("keys were written, but the prefix changed")
        .doesNotContain("--keep");
    run(RacingCli.undoOf(sync), "");
    assertThat(stored()).isEqualTo(Map.of("b", "2"));
  }

  @Test
  void aConfirmedRevertListsOtherKeysThatChangedMeanwhile() {
    String undo = RacingCli.undoOf(run(SYNC, "a=5\nb=2"));
    Runnable others =
        () -> {
          cluster.client().put("app/b", "theirs");
          cluster.client().putWithTtl("app/up", "1", Duration.ofHours(1));
        };

    Call revert = RacingCli.atTerminal(cluster, undo, others);

    assertThat(revert.out()).startsWith("update\tapp/a\nconflict\tapp/b\n1 key reverted");
    assertThat(revert.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(stored()).isEqualTo(Map.of("a", "1", "b", "theirs", "up", "1"));
  }

  @Test
  void theUndoReachesItsClusterFromAnotherTerminal() {
    Call sync = run(SYNC, "c=3");
    assertThat(sync.err()).contains("2 to delete on " + cluster.endpoint(1) + ", in one");

    try (CallFixture elsewhere = new CallFixture()) {
      assertThat(elsewhere.call(RacingCli.undoOf(sync).split(" ")).code()).isZero();
    }

    assertThat(stored()).isEqualTo(BEFORE);
  }

  @Test
  void twoSyncsThatOnlyDeleteLeaveOneSource() {
    AtomicInteger plans = new AtomicInteger();
    Call late =
        RacingCli.inScript(
            cluster,
            SYNC,
            "a=1",
            () -> {
              if (plans.incrementAndGet() == 1) {
                run(SYNC, "b=2");
              }
            });

    assertThat(late.code()).isZero();
    assertThat(late.out()).contains("conflict\tapp/\n");
    assertThat(stored()).isEqualTo(Map.of("a", "1"));
  }

  @Test
  void busyPrefixDefeatsEveryPlanUnlessItsKeysAreKept() {
    AtomicInteger plans = new AtomicInteger();
    Runnable writer = () -> cluster.client().put("app/b", "v" + plans.incrementAndGet());

    Call defeated = RacingCli.inScript(cluster, SYNC, "a=5", writer);

    assertThat(defeated.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(defeated.err()).contains("add --keep").doesNotContain("would overwrite");
    assertThat(stored()).isEqualTo(Map.of("a", "1", "b", "v" + SyncCommand.MAX_PLANS));
    assertThat(RacingCli.inScript(cluster, SYNC + " --keep", "a=5", writer).code()).isZero();
    assertThat(stored()).containsEntry("a", "5").containsKey("b");
  }

  @Test
  void oneTransactionHoldsWhatTheClusterAllows() {
    run(SYNC, variables(128));
    // With the rewritten key, 128 deletes are one write too many.
    Call refused = call(SYNC, variables(0));
    assertThat(refused.code()).isEqualTo(ExitCode.USAGE);
    assertThat(refused.err()).contains("'kv-cli limits --txn-ops 129'", "--non-atomic");
    assertThat(stored()).hasSize(130);
    assertThat(run(SYNC + " --non-atomic", variables(300)).err()).contains("not atomically");
    assertThat(stored()).hasSize(302);

    run("limits --txn-ops 600", "");
    Call sync = run(SYNC, variables(900));
    Call undo = run(RacingCli.undoOf(sync), "");

    assertThat(sync.out()).contains("600 keys synced at index");
    assertThat(undo.out()).contains("600 keys reverted at index");
  }

  @Test
  void fullStoreLosesNoKey() {
    String large = "x".repeat(1 << 20);
    cluster.client().put("other", large);
    run("limits --data-quota 1MiB", "");

    assertThat(call(SYNC, "c=" + large).err()).contains("STORE_FULL");
    assertThat(stored()).isEqualTo(BEFORE);
  }

  @ParameterizedTest
  @CsvSource({"env,1", "json,2", "properties,3", "export,4"})
  void syncReadsWhatExportWrites(String format, long seed) {
    Random random = new Random(seed);
    String alphabet = "an0u \t\r\n\f\\\\\"$(){}[;#!=:/*~é😀\u00a0\u0085\u2028\ufeff\001";
    boolean isEnv = format.equals("env");
    for (int round = 0; round < 8; round++) {
      String characters = alphabet + (!isEnv ? "'`\0" : round % 2 == 0 ? "'" : "`");
      List<TxnOperation> puts = new ArrayList<>();
      for (int i = 0; i < 60; i++) {
        String name = text(random, isEnv ? "aZ_" : characters) + "k" + i;
        String value = text(random, characters) + (i % 3 == 0 ? "$${a}" : "");
        value = i % 10 == 1 ? '"' + value + '"' : value;
        boolean isUnquotable = isEnv && value.contains("`") && value.endsWith("\\");
        puts.add(TxnOperation.put("from/" + name, isUnquotable ? value + "." : value));
      }
      cluster.client().deleteRange(KeyRange.prefix("from/"));
      cluster.client().txn(new Txn(List.of(), puts, List.of()));
      String option = format.equals("export") ? "" : " --format " + format;

      run("sync app/ --yes --from -" + option, run("export from/" + option, "").out());

      assertThat(stored()).hasSize(60).isEqualTo(stored(cluster, "from/"));
    }
  }

  @Test
  void exportWritesNoLineThatSyncWouldRefuse() {
    cluster.client().put("app/z", "\001".repeat(Input.MAX_BYTES / 6 + 1));

    assertThat(call("export app/ --format json", "").err()).contains("'app/z' is too long");
  }

  @Test
  void exportReadsAnEarlierState() {
    long index = cluster.client().put("app/db/max-size.x", "it's").modIndex();
    run(SYNC, "z=1");

    assertThat(run("export app/ --format env --at " + index, "").out())
        .isEqualTo("a=1\nb=2\ndb_max_size_x=\"it's\"\n");
    assertThat(call("export none/ --format json", "").code()).isEqualTo(ExitCode.NOT_MET);
  }

  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '"',
      value = {
        "env,x/y 1,both be x_y",
        "env,OPTIND a[$(id)],evaluate",
        "env,z;z 1,valid name",
        "env,z '`,quoting",
        "env,z \\x00,NUL",
        "json,z \\xff,UTF-8",
        "properties,\\xff 1,UTF-8"
      })
  void exportPrintsNothingIfTheFormatCannotHoldIt(String format, String line, String cause) {
    run("load - --force --add-prefix app/", "x.y 1\n" + line);

    Call export = call("export app/ --format " + format, "");

    assertThat(export.code()).isEqualTo(ExitCode.USAGE);
    assertThat(export.err()).contains(cause);
    assertThat(export.out()).isEmpty();
  }

  @Test
  @Tag("long")
  @SuppressWarnings("DistinctVarargsChecker") // each call starts a writer
  void readersSeeOnlyWholeSourcesBesideTwoWritersAndAFailover() {
    List<Map<String, String>> sources =
        List.of(BEFORE, Map.of("a", "1"), Map.of("b", "2"), Map.of("a", "3", "b", "4", "c", "5"));
    Set<Map<String, String>> cached = ConcurrentHashMap.newKeySet();
    AtomicInteger deploys = new AtomicInteger();
    try (KvCluster three = KvCluster.start(3)) {
      RacingCli.inScript(three, SYNC, variables(0), () -> {});
      try (KvCache cache = three.client().cache("app/")) {
        cache.addListener((view, changes) -> cached.add(byName(view, "app/")));
        Runnable writer =
            () -> {
              for (int n = deploys.incrementAndGet(); n <= 100; n = deploys.incrementAndGet()) {
                if (n == 50) {
                  three.kill(three.leader());
                }
                String file =
                    sources.get(n % sources.size()).entrySet().stream()
                        .map(Object::toString)
                        .collect(Collectors.joining("\n"));
                Call sync = RacingCli.inScript(three, SYNC, file, () -> {});
                assertThat(sync.code()).as(sync.err()).isIn(ExitCode.DONE, ExitCode.NOT_MET);
              }
            };
        CompletableFuture<Void> both =
            CompletableFuture.allOf(
                CompletableFuture.runAsync(writer), CompletableFuture.runAsync(writer));
        while (!both.isDone()) {
          assertThat(stored(three, "app/")).isIn(sources);
        }
        both.join();
      }
    }
    assertThat(cached).hasSameElementsAs(sources);
  }

  private static String text(Random random, String alphabet) {
    int[] all = alphabet.codePoints().toArray();
    return random
        .ints(random.nextInt(9), 0, all.length)
        .mapToObj(i -> Character.toString(all[i]))
        .collect(Collectors.joining());
  }

  /** The keys that the prefix starts with, and more. */
  private static String variables(int more) {
    return IntStream.range(0, more)
        .mapToObj(i -> "k" + i + "=v\n")
        .collect(Collectors.joining("", "a=1\nb=2\n", ""));
  }

  private static Call run(String command, String stdin) {
    Call call = call(command, stdin);
    assertThat(call.code()).as(call.err()).isZero();
    return call;
  }

  private static Call call(String command, String stdin) {
    return RacingCli.inScript(cluster, command, stdin, () -> {});
  }

  private Call confirmed(String source, Runnable atPrompt) throws IOException {
    Path file = Files.writeString(directory.resolve("app.env"), source);
    return RacingCli.atTerminal(cluster, "sync app/ --from " + file, atPrompt);
  }

  private static Map<String, String> stored() {
    return stored(cluster, "app/");
  }

  private static Map<String, String> stored(KvCluster at, String prefix) {
    return byName(
        at.client().list(PageRequest.of(prefix).withSize(1_000), ReadMode.LINEARIZABLE).entries(),
        prefix);
  }

  private static Map<String, String> byName(Iterable<KvEntry> entries, String prefix) {
    Map<String, String> values = new TreeMap<>();
    entries.forEach(
        entry -> values.put(entry.key().substring(prefix.length()), entry.value().toText()));
    return values;
  }
}
