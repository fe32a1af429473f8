package raftkv.cli.undo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.KvClient;
import raftkv.client.fake.Treatment;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.TimeMarksResponse;

/** The commands history and revert, with a working cluster. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class UndoCommandsTest {
  private final CallFixture fixture = new CallFixture();
  private final KvClient client = KvClient.connect(fixture.cluster().config());

  @TempDir Path directory;

  @AfterEach
  void stop() {
    client.close();
    fixture.close();
  }

  private Call call(String command) {
    return fixture.call(command.split(" "));
  }

  private Map<String, String> state() {
    return fixture.cluster().store().entries("").stream()
        .collect(Collectors.toMap(Entry::getKey, Entry::getValue));
  }

  /** Index 3 is the good state. */
  private void makeMistakes() {
    client.put("app/a", "1");
    client.put("app/b", "2");
    client.put("app/same", "3");
    client.delete("app/a");
    client.put("app/b", "bad");
    client.put("app/new", "4");
    client.put("other", "5");
  }

  /** Gives the nodes marks, as pairs of index and second. Their clocks show second 1,000. */
  private void mark(long... pairs) {
    TimeMarksResponse.Builder marks = TimeMarksResponse.newBuilder().setNowMs(1_000_000);
    for (int i = 0; i < pairs.length; i += 2) {
      marks.addMarksBuilder().setIndex(pairs[i]).setTimeMs(pairs[i + 1] * 1_000);
    }
    // The other nodes send none.
    fixture.cluster().node(2).report(marks.build());
  }

  @Test
  void historyListsChangesWithTheirTimes() {
    makeMistakes();
    mark(3, 60, 3, 600, 4, 601, 5, 900);

    assertThat(call("history --prefix app/ --since 500s").out())
        .isEqualTo(
            """
            4\t1970-01-01T00:10:00Z\tdelete\tapp/a
            5\t<1970-01-01T00:15:00Z\tupdate\tapp/b
            6\t-\tcreate\tapp/new
            """);
    assertThat(call("history app/b --since 5 --diff").out()).endsWith("app/b\n  -2\n  +bad\n");
    assertThat(call("history app/a --since 4 --diff -o json").out())
        .isEqualTo(
            "{'index':4,'time':'1970-01-01T00:10:00Z','operation':'delete','key':'app/a','diff':['-1']}\n"
                .replace('\'', '"'));
  }

  @Test
  void beyondTheHistoryBothCommandsPointToTheArchive() {
    makeMistakes();
    fixture.cluster().store().compact(5);

    Call history = call("history --prefix app/ --since 2");
    Call revert = call("revert --prefix app/ --to 3");

    assertThat(history.out()).startsWith("5\t").hasLineCount(2);
    assertThat(history.code()).isEqualTo(ExitCode.REFUSED);
    assertThat(history.err()).contains("starts at index 5", "kv-server extract");
    assertThat(revert.code()).isEqualTo(ExitCode.REFUSED);
    assertThat(revert.err())
        .contains("COMPACTED", "kv-server extract ARCHIVE --prefix app/ --until 3 > FILE")
        .contains(fixture.kvCli() + " revert --prefix app/ --from FILE");
  }

  @Test
  void revertShowsTheChangesAsksAndCanBeUndone() {
    makeMistakes();
    Map<String, String> broken = state();
    String plan = "create\tapp/a\nupdate\tapp/b\ndelete\tapp/new\n";

    assertThat(call("revert --prefix app/ --to 3 --dry-run").out())
        .isEqualTo(plan + "dry run: nothing was changed\n");
    fixture.stdin("n\n".getBytes(UTF_8));
    Call declined = fixture.interactive("revert", "--prefix", "app/", "--to", "3", "--diff");
    assertThat(declined.out()).contains("update\tapp/b\n  -bad\n  +2\n");
    assertThat(declined.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(state()).isEqualTo(broken);

    Call done = fixture.interactive("revert", "--prefix", "app/", "--to", "3", "--yes");
    assertThat(done.out()).isEqualTo(plan + "3 keys reverted at index 8\n");
    assertThat(done.err())
        .contains("in one transaction", fixture.kvCli() + " revert --prefix app/ --to 7");
    assertThat(state())
        .isEqualTo(Map.of("app/a", "1", "app/b", "2", "app/same", "3", "other", "5"));
    assertThat(call("revert --prefix app/ --to 3").out()).isEqualTo("nothing to revert\n");

    assertThat(call("revert --prefix app/ --to 7 -o json").out())
        .hasLineCount(4)
        .contains("\"atomic\":true,\"dry_run\":false,\"reverted\":3,\"conflicts\":0,\"index\":9");
    assertThat(state()).isEqualTo(broken);
  }

  @Test
  void aTimeInAGapIsRefusedUnlessTheKeysDidNotChangeThere() {
    makeMistakes();
    assertThat(call("revert app/a --to 5m").err()).contains("sent no time marks: NOT_READY");
    mark(3, 60, 3, 600, 4, 900, 7, 901);

    Call gap = call("revert app/a --to 5m");
    assertThat(gap.code()).isEqualTo(ExitCode.REFUSED);
    assertThat(gap.err())
        .contains("TIME_UNKNOWN", "3 at 1970-01-01T00:10:00Z", "4 at 1970-01-01T00:15:00Z");
    assertThat(call("revert app/b --to 5m").err()).contains("5m selects index 3");
    assertThat(call("revert app/a --to 1970-01-01T00:05:00Z").code()).isZero();
    assertThat(state()).containsEntry("app/a", "1").containsEntry("app/b", "2");
  }

  @Test
  void aDryRunMayBePipedIntoHead() {
    makeMistakes();
    PrintStream closed = new PrintStream(OutputStream.nullOutputStream());
    closed.close();

    Call call = fixture.callIntoPipe(closed, "revert", "app/a", "--to", "3", "--dry-run");

    assertThat(call.code()).isZero();
  }

  @Test
  void leasedKeysAreSkippedAndListed() {
    call("put dead v --ttl 1m");
    call("put taken v");
    call("del dead");
    call("put taken holder --ttl 1m");
    call("put live holder --ttl 1m");

    Call revert = fixture.call("revert", "--prefix", "", "--to", "2");

    assertThat(revert.out())
        .isEqualTo("skip\tdead\nskip\tlive\nskip\ttaken\nnothing was reverted\n");
    assertThat(revert.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(revert.err()).contains("'taken' has a lease");
  }

  @Test
  void aRevertThatOnlySkipsSaysHowToGetAValueBack() {
    call("put app/session v --ttl 1m");
    call("del --prefix app/");

    Call revert = call("revert --prefix app/ --to 1");

    assertThat(revert.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(revert.err()).contains(" get KEY --at 1'");
    assertThat(call("get app/session --at 1").out()).isEqualTo("v\n");
    assertThat(call("revert --prefix app/ --to 1 --dry-run").code()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"revert --prefix app/ --to 3", "sync app/ --yes --keep --format env --from -"})
  void anUnknownOutcomeHasAnUndoAndNoCount(String command) {
    makeMistakes();
    Map<String, String> before = state();
    fixture.stdin("b=new".getBytes(UTF_8));

    Call call =
        revertRacing(command, () -> fixture.cluster().node(1).next(Treatment.applyAndForget()));

    assertThat(call.code()).isEqualTo(ExitCode.UNKNOWN);
    assertThat(call.err()).doesNotContain("0 keys");
    assertThat(state()).isNotEqualTo(before);
    call(call.err().replaceAll("(?s).*to undo: kv-cli ([^\n]*).*", "$1"));
    assertThat(state()).isEqualTo(before);
  }

  @Test
  void aTtlThatWasPutOnAPermanentKeyIsRevertedOnRequest() {
    call("put k/permanent v");
    call("put k/permanent v --ttl 1m");
    call("put k/lock holder --ttl 1m");

    assertThat(call("revert --prefix k/ --to 1 --replace-leased").out())
        .startsWith("skip\tk/lock\nupdate\tk/permanent\n1 key reverted");
    assertThat(client.get("k/permanent").entry().leaseId()).isZero();
  }

  @Test
  void anExportMarksLeasedKeysSoThatNoReleasedLockReturns() throws IOException {
    call("put k/lock holder --ttl 1m");
    call("put k/value v");
    String export = call("export --prefix k/").out();
    call("del --prefix k/");

    assertThat(revertFrom(export, "--prefix k/").out()).startsWith("skip\tk/lock\ncreate");
    assertThat(state()).containsOnlyKeys("k/value");
    call("load --force " + directory.resolve("export"));
    assertThat(state()).containsOnlyKeys("k/lock", "k/value");
  }

  @ParameterizedTest
  @CsvSource({"app/", "app"})
  void aForgottenPrefixOptionIsAnError(String key) throws IOException {
    client.put("app/a", "1");
    String export = call("export").out();
    assertThat(call("revert " + key + " --to 1").code()).isZero();
    call("del --prefix app/");

    for (Call call : List.of(call("revert " + key + " --to 1"), revertFrom(export, key))) {
      assertThat(call.code()).isEqualTo(ExitCode.USAGE);
      assertThat(call.err()).contains("1 key below it did: use --prefix app/");
    }
  }

  @ParameterizedTest
  @CsvSource({"list --prefix app/", "list app/ --prefix", "export --prefix=app/"})
  void commandsThatTakeAPrefixAcceptTheOption(String command) {
    makeMistakes();

    assertThat(call(command).out()).contains("app/same").doesNotContain("other");
  }

  @ParameterizedTest
  @CsvSource({"revert --prefix app/ --to 3", "del --prefix app/"})
  void aPersonWhoCannotSeeTheQuestionIsNotSkipped(String command) {
    makeMistakes();
    Map<String, String> before = state();
    String endpoints = String.join(",", fixture.cluster().endpoints());

    Call call =
        fixture.call(Map.of("KV_ENDPOINTS", endpoints, "KV_STDIN_TTY", "1"), command.split(" "));

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).contains("add --yes");
    assertThat(state()).isEqualTo(before);
  }

  /** Reverts, and lets others write between the plan and its execution. */
  private Call revertRacing(String command, Runnable writers) {
    OutputStream firstLine =
        new OutputStream() {
          private boolean hasRun;

          @Override
          public void write(int one) {
            if (!hasRun) {
              hasRun = true;
              writers.run();
            }
          }
        };
    return fixture.callInto(new PrintStream(firstLine), command.split(" "));
  }

  @ParameterizedTest
  @CsvSource({"put app/a mine", "put app/b mine", "del app/b", "put app/new mine"})
  void aConflictStopsAnAtomicRevertAsAWhole(String race) {
    makeMistakes();

    Call call = revertRacing("revert --prefix app/ --to 3", () -> call(race));

    assertThat(call.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(call.err()).contains("1 key changed during the revert");
    assertThat(fixture.cluster().store().entries("")).allMatch(entry -> entry.getModIndex() <= 8);
  }

  @ParameterizedTest
  @CsvSource({"128, in one transaction", "129, not atomically"})
  void oneTransactionHolds128Keys(int keys, String sentence) throws IOException {
    call("load " + CallFixture.entries(directory, keys));
    Map<String, String> good = state();
    String hint = call("del --prefix key").err();

    Call call = call(hint.strip().replace("kv-cli: to undo: kv-cli ", ""));

    assertThat(call.err()).contains(sentence, "and " + (keys - 100) + " more");
    assertThat(state()).isEqualTo(good);
  }

  @Test
  void aLargeRevertKeepsConcurrentChangesAndSurvivesCompaction() throws IOException {
    call("load " + CallFixture.entries(directory, 200));
    Map<String, String> expected = state();
    call("del --prefix key1");
    List.of("key2", "key3", "key4", "key/a", "key/b").forEach(key -> client.put(key, "bad"));
    for (int i = 20; i < 50; i++) {
      client.put("key" + i, "bad");
    }
    List<String> raced = List.of("key1", "key199", "key2", "key/a", "key/meanwhile");

    Call call =
        revertRacing(
            "revert --prefix key --to 200",
            () -> {
              raced.forEach(key -> client.put(key, "mine"));
              fixture.cluster().store().compact(client.delete("key3").index());
            });

    raced.forEach(key -> expected.put(key, "mine"));
    expected.remove("key3");
    assertThat(state()).isEqualTo(expected);
    assertThat(call.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(call.err()).contains("not atomically", "5 keys changed during the revert");
  }

  private Call revertFrom(String content, String options) throws IOException {
    Path file = Files.writeString(directory.resolve("export"), content);
    return call("revert --from " + file + " " + options);
  }

  @Test
  void anExportCanBeTheTarget() throws IOException {
    List.of("app/k1", "app/k2", "other").forEach(key -> client.put(key, "good"));
    String export = call("export").out();
    List.of("app/k1", "app/new", "other").forEach(key -> client.put(key, "bad"));

    assertThat(revertFrom(export, "--prefix app/").code()).isZero();

    assertThat(state()).isEqualTo(Map.of("app/k1", "good", "app/k2", "good", "other", "bad"));
  }

  @ParameterizedTest
  @CsvSource({
    "'', --force, is not the output of",
    "app/a 1, --force, is not the output of",
    "\\{export}|app/a 1, --force, truncated",
    "\\{export}|\\{end}|app/a 1, --force, is not the output of",
    "\\{export}|app/b 1|app/a 1|\\{end}, --force, sorted",
    "\\{export}|\\{end}, --yes, does not record its prefix",
    "\\{export}|app/a 1|app/z 1|\\{end}, --yes, does not record its prefix",
    "\\{export}|\\{prefix}web/|web/a 1|\\{end}, --yes, only keys with prefix 'web/'",
    "\\{export}|\\{prefix}app/x|app/x1 1|app/x/b 1|\\{end}, --yes, sorted",
    "\\{export}|\\{prefix}app/x|app/x/a 1|app/x1 1|\\{end}, --yes, only keys with prefix 'app/x'"
  })
  void aDoubtfulFileDeletesNothing(String lines, String option, String message) throws IOException {
    client.put("app/keep", "v");

    Call call = revertFrom(lines.replace('|', '\n'), "--prefix app/ " + option);

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).contains(message);
    assertThat(state()).containsOnlyKeys("app/keep");
  }

  @Test
  void forceAcceptsAnEmptyExport() throws IOException {
    client.put("app/new", "v");

    assertThat(revertFrom("\\{export}\n\\{end}\n", "--prefix app/ --force").code()).isZero();
    assertThat(state()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "revert --to 1, either a key or --prefix",
    "history k --prefix k, either a key or --prefix",
    "revert k, either --to WHEN or --from FILE",
    "revert k --to 0, not an index from 1 to 1",
    "revert k --to 2, not an index from 1 to 1",
    "revert k --to 2999-01-01T00:00:00Z, in the future",
    "history k --since noon, is not an index"
  })
  void badArgumentsAreUsageErrors(String command, String message) {
    client.put("k", "v");
    mark(1, 1);

    Call call = call(command);

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).contains(message);
  }

  @Test
  void theUndoCommandOfDelCanBePasted() {
    List.of("it's a", "tab\t", "-x").forEach(key -> client.put(key, "v"));

    assertThat(fixture.callAt(1, "del", "--prefix", "it's ").err())
        .endsWith(
            " --port "
                + fixture.cluster().node(1).port()
                + " revert --prefix 'it'\\''s ' --to 3\n");
    assertThat(fixture.call("del", "--prefix", "tab\t").err())
        .endsWith(fixture.kvCli() + " --escape-keys revert --prefix 'tab\\t' --to 4\n");
    Call json = call("del --prefix=-x -o json");
    assertThat(json.out())
        .contains("\"undo\":\"" + fixture.kvCli() + " revert --prefix=-x --to 5\"");
    assertThat(json.err()).isEmpty();
  }
}
