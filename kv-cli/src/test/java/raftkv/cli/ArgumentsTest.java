package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.options.DurationText;

/** Arguments: data is taken unchanged, and misspelled names get suggestions. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ArgumentsTest {
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  /** By default picocli replaces such an argument by the contents of the file. */
  @Test
  void argumentWithAnAtSignIsNotExpanded(@TempDir Path directory) throws IOException {
    String word = "@" + Files.writeString(directory.resolve("home"), "secret");

    assertThat(fixture.call("put", "user", word).code()).isZero();
    assertThat(fixture.call("get", "user").out()).isEqualTo(word + "\n");
    assertThat(fixture.call("put", "--", word, "@" + word).code()).isZero();
    assertThat(fixture.call("get", word).out()).isEqualTo("@" + word + "\n");
    assertThat(fixture.call("cas", "user", "x", "--if-value", word).code()).isZero();
    assertThat(fixture.call("del", word).code()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        " ",
        " a b ",
        "'a'",
        "\"a\"",
        "\"",
        "${user.home}",
        "${env:HOME}",
        "$$",
        "a=b",
        "=",
        "a,b",
        "-",
        "%s%n",
        "-5",
        "-0x1f",
        "put",
        "help",
        "@",
        "\\t"
      })
  void valueIsStoredAsItIsTyped(String value) {
    if (value.equals("-")) {
      fixture.stdin("-".getBytes(StandardCharsets.UTF_8));
    }

    assertThat(fixture.call("put", "k", value).code()).isZero();
    assertThat(fixture.call("get", "k", "-o", "raw").out()).isEqualTo(value);
    assertThat(fixture.call("cas", "k", "x", "--if-value=" + value).code()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"-v", "-h", "-hello", "--help", "--", "--port", "-ojson", "--x=1"})
  void valueThatLooksLikeAnOptionGoesBehindTwoDashes(String value) {
    assertThat(fixture.call("put", "--", "k", value).code()).isZero();
    assertThat(fixture.call("get", "k", "-o", "raw").out()).isEqualTo(value);
    assertThat(fixture.call("cas", "k", "x", "--if-value=" + value).code()).isZero();
    assertThat(fixture.call("cas", "k", "y", "--if-value", "x").code()).isZero();
  }

  /** picocli finds -h in the first value and -v in the second. */
  @ParameterizedTest
  @ValueSource(strings = {"-hello", "-verbatim", "-x", "--dashes"})
  void valueThatIsTakenForAnOptionIsRefused(String value) {
    Call put = fixture.call("put", "k", value);

    assertThat(put.code()).isEqualTo(ExitCode.USAGE);
    assertThat(put.out()).isEmpty();
    assertThat(put.err())
        .startsWith("kv-cli: unknown option '" + value + "'")
        .contains("Put '--' before");
  }

  @ParameterizedTest
  @CsvSource({
    "lst,          list",
    "lsit,         list",
    "statsu,       status",
    "delete,       del",
    "ls,           list",
    "set,          put",
    "-v delete,    del",
    "-vo json lst, list",
    "--port 1 lst, list",
    "help lst,     list",
  })
  void commandThatIsNearlyOneIsSuggested(String typed, String meant) {
    String[] words = (typed + " list").split(" ");
    Call call = fixture.call(typed.startsWith("help") ? typed.split(" ") : words);

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err())
        .matches("kv-cli: unknown command '[a-z]+', did you mean '" + meant + "'\\?\n  Try .*\n");
  }

  @ParameterizedTest
  @CsvSource({
    "restore x.snap,          kv-server restore",
    "extract x.snap,          kv-server extract",
    "cert,                    kv-server cert",
    "snapshot save x.snap,    kv-cli backup",
    "snapshot restore x.snap, kv-server restore",
    "snapshot status x.snap,  kv-server verify",
    "backup restore x.snap,   kv-server restore",
    "backup verify x.snap,    kv-server verify",
    "lease timetolive 5,      kv-cli lease info",
    "compaction 5,            compact",
    "version,                 kv-cli --version",
  })
  void taskOfAnotherCommandNamesThatCommand(String typed, String meant) {
    Call call = fixture.call(typed.split(" "));

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).contains(", did you mean '" + meant + "'?\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          member ls             | invalid ACTION 'ls': use list, add, replace, remove or promote
          lease end 5           | invalid ACTION 'end': use grant, keep-alive, info, revoke or list
          upgrade now           | invalid argument 'now': use finish
          get k -o yaml         | invalid --output 'yaml': use text, json or raw
          list --limit x        | invalid --limit 'x': expected a whole number
          transfer 99999999999  | invalid NODE '99999999999': the number is out of range
          list --reverse=x      | invalid --reverse 'x': use true or false
          get                   | missing KEY
          cas k                 | missing VALUE
          user                  | missing ACTION: use add, passwd, grant-role, revoke-role, get, delete or list
          lease grant           | missing TIME
          lease info            | missing ID
          lease list 5          | unexpected argument '5'
          outcome               | missing --client-id and --seq
          list --limit          | --limit requires a value
          list --limit --reverse | --limit requires a value
          list --limit 1 --limit 2 | --limit is given more than once
          """)
  void mistakeIsNamedAsTheUserTypedIt(String typed, String sentence) {
    Call call = fixture.call(typed.split(" "));

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).startsWith("kv-cli: " + sentence + "\n");
  }

  @Test
  void mistakeInADurationNamesItsOption() {
    assertThat(fixture.call("put", "k", "v", "--ttl", "soon").err())
        .startsWith("kv-cli: --ttl: invalid duration 'soon'");
  }

  @Test
  void commandLikeNoneIsOnlyUnknown() {
    assertThat(fixture.call("frobnicate", "x").err())
        .startsWith("kv-cli: unknown command 'frobnicate'\n");
  }

  @Test
  void optionThatIsNearlyOneIsSuggested() {
    assertThat(fixture.call("--endpoint", "a:1", "get", "k").err())
        .startsWith("kv-cli: unknown option '--endpoint', did you mean '--endpoints'?\n");
    assertThat(fixture.call("list", "--limt", "3").err())
        .startsWith("kv-cli: unknown option '--limt', did you mean '--limit'?\n");
  }

  @ParameterizedTest
  @CsvSource({
    "get --prefix app/,            kv-cli list PREFIX",
    "get app/ --prefix,            kv-cli list PREFIX",
    "get a --from-key,             kv-cli list --from KEY",
    "get --keys-only app/,         kv-cli list --keys PREFIX",
    "get --count-only app/,        kv-cli count PREFIX",
    "get k --rev=5,                --at",
    "watch k --rev 5,              --from",
    "list --keys-only,             --keys",
    "status --write-out=json,      --output",
    "get k -w json,                --output",
    "--cacert ca.crt get k,        --tls-ca",
    "get k --command-timeout=1s,   --timeout",
    "list --limt=3,                --limit",
  })
  void optionOfEtcdctlOrWithATypoIsAnsweredWithOurs(String typed, String meant) {
    Call call = fixture.call(typed.split(" "));

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).contains(", did you mean '" + meant + "'?\n").doesNotContain("Put '--'");
  }

  @Test
  void helpIsThereInBothOrders() {
    assertThat(fixture.call("help", "put").out())
        .isEqualTo(fixture.call("put", "--help").out())
        .contains("kv-cli put [options] KEY VALUE");
    assertThat(fixture.call("help").out()).isEqualTo(fixture.call("--help").out());
  }

  @ParameterizedTest
  @ValueSource(strings = {"20", "20s", "20000ms", "20.5", "1m", "1h"})
  void commonFormsOfDurationsAreAccepted(String time) {
    assertThat(fixture.call("put", "k", "v", "--timeout", time).code()).isZero();
  }

  @Test
  void numberAloneIsSeconds() {
    assertThat(new DurationText().convert("5")).hasSeconds(5);
    assertThat(new DurationText().convert("0.25s")).hasMillis(250);
  }

  @Test
  void environmentSetsMissingOptions() {
    String blanks = " http://" + String.join("/ , http://", fixture.cluster().endpoints()) + " , ";
    Map<String, String> environment =
        Map.of("KV_ENDPOINTS", blanks, "KV_OUTPUT", "json", "KV_TIMEOUT", "20");

    assertThat(fixture.call(environment, "put", "k", "v").out()).startsWith("{\"key\":\"k\"");
    assertThat(fixture.call(environment, "get", "k", "-o", "raw").out()).isEqualTo("v");
  }

  @ParameterizedTest
  @CsvSource({"KV_OUTPUT, xml", "KV_TIMEOUT, soon", "KV_TIMEOUT, 0", "KV_ENDPOINTS, https://a:1"})
  void invalidVariableIsAUsageError(String name, String value) {
    Call put = fixture.call(Map.of(name, value), "put", "k", "v");

    assertThat(put.code()).isEqualTo(ExitCode.USAGE);
    assertThat(put.err()).startsWith("kv-cli: " + name + ": ").contains("'" + value + "'");
    assertThat(fixture.call(Map.of(name, value), "put", "--help").code()).isZero();
  }

  @Test
  void emptyEndpointsAreRefusedUnlessAFlagOverridesThem() {
    Map<String, String> empty = Map.of("KV_ENDPOINTS", " ", "KV_OUTPUT", "");
    String endpoints = String.join(",", fixture.cluster().endpoints());

    Call refused = fixture.callWithDefaults(empty, "put", "k", "v");

    assertThat(refused.code()).isEqualTo(ExitCode.USAGE);
    assertThat(refused.err()).contains("KV_ENDPOINTS is empty", "unset it");
    assertThat(fixture.call(empty, "put", "k", "v", "--endpoints", endpoints).code()).isZero();
    assertThat(fixture.call(empty, "help", "put").code()).isZero();
    assertThat(fixture.call(empty, "completion", "bash").code()).isZero();
  }

  @Test
  void longArgumentsAreShortenedInMessages() {
    String word = "x".repeat(100_000);
    String[][] calls = {
      {"get", word},
      {word},
      {"get", "--" + word},
      {"get", "k", "--timeout", word},
      {"get", "k", "--endpoints", word},
      {"cas", "k", "v", "--if-value", "w"},
      {"load", word},
      {"put", "a", "b", word},
    };
    fixture.call("put", "k", word);
    for (String[] call : calls) {
      Call failed = fixture.call(call);

      assertThat(failed.code()).isNotZero();
      assertThat(failed.err()).hasSizeBetween(20, 900);
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "Windows has no bash")
  void shellCompletesCommandsAndOptions(@TempDir Path directory) throws Exception {
    Path script = directory.resolve("completion");
    Files.writeString(script, fixture.call("completion", "bash").out());

    assertThat(completed(script, "kv-cli sta")).isEqualTo("status");
    assertThat(completed(script, "kv-cli list --li")).isEqualTo("--limit");
    assertThat(completed(script, "kv-cli user grant")).isEqualTo("grant-role");
    assertThat(completed(script, "kv-cli lease k")).isEqualTo("keep-alive");
    assertThat(completed(script, "kv-cli member re")).isEqualTo("replace remove");
    assertThat(completed(script, "kv-cli auth st")).isEqualTo("status");
    assertThat(fixture.call("completion", "fish").code()).isEqualTo(ExitCode.USAGE);
  }

  /** Returns the completion of the last word by bash. */
  private static String completed(Path script, String words) throws Exception {
    String commands =
        """
        source "$1"
        COMP_WORDS=($2); COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); COMP_LINE=$2; COMP_POINT=${#2}
        function=$(complete -p kv-cli | sed 's/.*-F \\([^ ]*\\) .*/\\1/')
        $function kv-cli "${COMP_WORDS[COMP_CWORD]}" "${COMP_WORDS[COMP_CWORD - 1]}"
        echo "${COMPREPLY[*]}"
        """;
    Process bash =
        new ProcessBuilder("bash", "-c", commands, "bash", script.toString(), words)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    String output = new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    bash.waitFor();
    return output.strip();
  }
}
