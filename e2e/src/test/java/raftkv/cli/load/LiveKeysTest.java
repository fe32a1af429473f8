package raftkv.cli.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.KeyRange;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.client.fake.BusyMachine;
import raftkv.testing.KvCluster;

/** Files that are stored over existing keys: the refusal, the dry run and the undo. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LiveKeysTest {
  private static final Map<String, String> BEFORE = Map.of("app/host", "db1", "app/port", "5432");

  private static final CallFixture CLI = new CallFixture();
  private static KvCluster cluster;

  @BeforeAll
  static void start() {
    cluster = KvCluster.start(1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
    CLI.close();
  }

  @BeforeEach
  void reset() {
    cluster.client().deleteRange(KeyRange.all());
    BEFORE.forEach(cluster.client()::put);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "load --format properties -|new=1\\napp/host=\"db2\" # why",
        "load --format properties -|new:\\n  app/host: db2",
        "load --format properties -|new=1\\napp/host=\u00a0db2",
        "load --format properties --add-prefix app/ -|export new=1\\nhost=db2",
        "load -|new 1\\napp/host = db2",
        "load --raw --client-id mine -|# a comment\\napp/host db2",
        "put --from -|new 1\\napp/host \"db2\"",
        "put --from-file -|new 1\\napp/host \"db2\""
      })
  void doubtfulFileIsStoredOnlyIfForced(String command, String lines) {
    String file = lines.replace("\\n", "\n");

    Call refused = call(command, file);

    assertThat(refused.code()).isEqualTo(ExitCode.USAGE);
    assertThat(refused.err()).contains(" of stdin: it ", "--force");
    assertThat(stored()).isEqualTo(BEFORE);

    Call forced = call(command + " --force", file);

    assertThat(forced.code()).isZero();
    assertThat(stored().get("app/host")).contains("db2");
    undo(forced);
    assertThat(stored()).isEqualTo(BEFORE);
  }

  @Test
  void doubtInTheLastLineIsFoundBeforeAnyWrite() {
    Call call = call("load -", "app/port 1\n" + lines("k", 200) + "# a comment\n");

    assertThat(call.err()).contains("line 202 of stdin");
    assertThat(stored()).isEqualTo(BEFORE);
  }

  @Test
  void forcedFileIsResumedWithThePrintedOptions() {
    String file = "name \"x\"\n";
    String resume = after("resume with ", call("load --force --add-prefix new/ -", file));
    cluster.client().put("new/name", "changed since");

    assertThat(call("load - " + resume, file).code()).isZero();
    assertThat(stored()).containsEntry("new/name", "changed since");
    assertThat(call("load - " + resume.replace("new/", "app/"), file).err()).contains("differ");
  }

  /** The session has forgotten the first entries, and with them their indexes. */
  @Test
  void undoOfAResumedLoadCoversTheEarlierRun() {
    String file = "app/host db2\n" + lines("k/", 300);
    String resume = after("resume with ", call("load -", file));

    undo(call("load - " + resume, file));

    assertThat(stored()).isEqualTo(BEFORE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"load -", "put --from -"})
  void undoLeavesOtherFoldersAlone(String command) {
    Call load = call(command, "app/host db2\napp/hosts 2\ndb/user ann\n");
    cluster.client().put("app/port", "1");
    cluster.client().put("other", "2");

    undo(load);

    assertThat(load.err()).doesNotContain("warning");
    assertThat(stored()).isEqualTo(Map.of("app/host", "db1", "app/port", "1", "other", "2"));
  }

  @Test
  void undoTakesBackATtl() {
    undo(call("put --from - --ttl 1h", "app/host db2\n"));

    assertThat(stored()).isEqualTo(BEFORE);
  }

  @ParameterizedTest
  @ValueSource(
      ints = {LoadUndo.MAX_COMMANDS, LoadUndo.MAX_COMMANDS + 1, 10 * LoadUndo.MAX_COMMANDS})
  void manyFoldersAreUndoneByOneCommand(int folders) {
    Call load = call("load -", lines("k", folders));

    boolean isOne = folders > LoadUndo.MAX_COMMANDS;
    assertThat(after("to undo: ", load).split(" && ")).hasSize(isOne ? 1 : folders);
    assertThat(load.err().contains("others' writes")).isEqualTo(isOne);
    undo(load);
    assertThat(stored()).isEqualTo(BEFORE);
  }

  @ParameterizedTest
  @CsvSource({"load -, ''", "put --from -, ''", "load --add-prefix / -, /"})
  void undoOfTheWholeStoreOnlyShowsItsPlan(String command, String root) {
    Call change = call(command, lines("", LoadUndo.MAX_COMMANDS + 1));
    cluster.client().put(root + "theirs", "new");
    Map<String, String> changed = stored();

    undo(change);

    assertThat(stored()).isEqualTo(changed);
    assertThat(change.err()).contains("omit --dry-run");
    call("shell", after("to undo: kv-cli ", change).replace(" --dry-run", ""));
    assertThat(stored()).isEqualTo(BEFORE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"A=1", "{\n  \"a\": 1\n}", "db:\n  host: x"})
  void configurationPointsToSync(String file) {
    assertThat(call("load - --dry-run", file).err()).contains("with 'kv-cli sync'");
  }

  @Test
  void undoOfADeleteOfEverythingIsNoDryRun() {
    undo(call("del --yes --prefix=", ""));

    assertThat(stored()).isEqualTo(BEFORE);
  }

  @Test
  void undoOfAPrefixWarnsOfOtherKeys() {
    assertThat(call("load -", "warned/a 1\nwarned/b 2\n").err())
        .contains("revert --prefix warned/ ", "others' writes");
    assertThat(call("load - -o json", "warned/a 3\nwarned/b 4\n").err()).contains("others' writes");
    assertThat(call("load - -o json", "warned/a 5\n").err()).doesNotContain("others' writes");
  }

  @Test
  void undoIsInTheJsonAndSplitsNoCharacter() {
    Call load = call("load - -o json", "a/$(x)\ud83d\ude00 1\na/$(x)\ud83d\ude01 2\n");

    assertThat(load.out())
        .contains("\"undo\":\"kv-cli --endpoints ", " revert --prefix 'a/$(x)' --to ");
  }

  @Test
  void dryRunListsTheChangesAndExitsAsTheLoadWould() {
    String file = "host db2\nport 5432\nuser ann\n";
    String command = "load - --dry-run --add-prefix app/";

    Call plain = call(command, file);
    Call doubtful = call(command, file + "# a comment\n");

    assertThat(plain.code()).isZero();
    assertThat(plain.out())
        .isEqualTo(
            "update\tapp/host\ncreate\tapp/user\ndry run: 1 to create, 1 to update, 1 unchanged\n");
    assertThat(doubtful.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call(command + " --force", file + "# a comment\n").code()).isZero();
    assertThat(call(command + " -o json", "host db2\n").out().replace('"', '\''))
        .isEqualTo(
            """
            {'operation':'update','key':'app/host'}
            {'create':0,'update':1,'unchanged':0,'dry_run':true}
            """);
    assertThat(stored()).isEqualTo(BEFORE);
  }

  @Test
  void prefixCountsTowardsTheLimitOfAKey() {
    int limit =
        cluster
            .client()
            .cluster()
            .status(0, BusyMachine.TIMEOUT)
            .join()
            .getLimits()
            .getMaxKeyBytes();
    String prefix = "p".repeat(limit - 1);
    String command = "load - --add-prefix " + prefix;

    assertThat(call(command, "a 1\nbb 2\n").err()).contains("line 2", "limit is " + limit);
    assertThat(stored()).isEqualTo(BEFORE);
    assertThat(after("resume with ", call(command, "a 1\n"))).contains(prefix);
    assertThat(stored()).containsEntry(prefix + "a", "1");
  }

  @ParameterizedTest
  @CsvSource({
    "'\033[32mapp/host\tdb1\033[0m', color code",
    "'app/host\u200b\tdb1', U+200B ZERO WIDTH SPACE",
    "'\\{leased}app/host\u00a0', U+00A0 NO-BREAK SPACE",
    "'App/host\tdb1', outside its own prefix"
  })
  void revertDeletesNoKeyThatItHasMisread(String line, String cause) {
    String file = "\\{export}\n\\{prefix}app/\n" + line + "\napp/port\t5432\n\\{end}\n";

    Call refused = call("revert --prefix app/ --from -", file);

    assertThat(refused.code()).isEqualTo(ExitCode.USAGE);
    assertThat(refused.err()).contains(cause, "--force");
    assertThat(stored()).isEqualTo(BEFORE);
    assertThat(call("revert --prefix app/ --from - --force", file).code()).isZero();
    assertThat(stored()).doesNotContainKey("app/host");
  }

  /** {@code kv-server extract} writes such lines, and they are needed in an emergency. */
  @Test
  void exportedValuesThatResembleAnotherFormatNeedNoForce() {
    String file = "\\{export}\n\\{prefix}app/\napp/a,b=c\t1 2\napp/host\t\"db2\"\n\\{end}\n";

    Call revert = call("revert --prefix app/ --from -", file);

    assertThat(revert.err()).doesNotContain("warning");
    assertThat(stored()).isEqualTo(Map.of("app/a,b=c", "1 2", "app/host", "\"db2\""));
  }

  private static String lines(String keyPrefix, int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> keyPrefix + i + " v\n")
        .collect(Collectors.joining());
  }

  /** Runs the commands that a call has printed. */
  private static void undo(Call load) {
    String script = after("to undo: ", load).replace(" && ", "\n").replace("kv-cli ", "");
    Call undo = call("shell", script);
    assertThat(undo.code()).as(undo.err()).isZero();
  }

  /** Returns the rest of the line on stderr that has the text. */
  private static String after(String text, Call call) {
    assertThat(call.err()).contains(text);
    return call.err().split(text, 2)[1].lines().findFirst().orElseThrow();
  }

  private static Call call(String command, String stdin) {
    CLI.stdin(stdin.getBytes(UTF_8));
    return CLI.call(Map.of("KV_ENDPOINTS", cluster.endpoint(1)), command.split(" "));
  }

  private static Map<String, String> stored() {
    Map<String, String> stored = new TreeMap<>();
    cluster
        .client()
        .list(PageRequest.of("").withSize(1_000), ReadMode.LINEARIZABLE)
        .entries()
        .forEach(entry -> stored.put(entry.key(), entry.value().toText()));
    return stored;
  }
}
