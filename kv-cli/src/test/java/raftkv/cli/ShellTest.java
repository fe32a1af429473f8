package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.options.CommandText;

/** The command shell with lines from a pipe. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ShellTest {
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  private Call shell(String lines, String... options) {
    fixture.stdin(lines.getBytes(StandardCharsets.UTF_8));
    String[] words = new String[options.length + 1];
    words[0] = "shell";
    System.arraycopy(options, 0, words, 1, options.length);
    return fixture.call(words);
  }

  @Test
  void linesAreCommandsAndTheWorstCodeIsReturned() {
    Call call =
        shell(
            """
            put "a b" "1 2"   # words in quotes

            get "a b"
            get none
            exit
            put c never
            """);

    assertThat(call.out()).isEqualTo("a b stored at index 1, version 1\n1 2\n");
    assertThat(call.err()).contains("key 'none' not found");
    assertThat(call.code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(fixture.cluster().store().applied()).hasSize(1);
  }

  @Test
  void linesUpToAnEmptyOneAreTheStdinOfACommand() {
    Call call = shell("txn\nput a 1\nput b 2\n\ncount\n");

    assertThat(call.out())
        .isEqualTo("a stored at index 1, version 1\nb stored at index 1, version 1\n2\n");
  }

  @Test
  void optionsOfTheShellHoldForAllCommands() {
    assertThat(shell("put a 1\nget a -o raw\n", "-o", "json").out())
        .startsWith("{\"key\":\"a\"")
        .endsWith("}\n1");
  }

  @Test
  void mistakeInALineDoesNotEndTheShell() {
    Call call = shell("put a\nfrobnicate\nput a 1\n");

    assertThat(call.err()).contains("requires a key and a value", "unknown command 'frobnicate'");
    assertThat(call.out()).contains("stored");
    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "txn\nif owner absent\n\nput owner alice\n",
        "txn\n\nput owner alice\n",
        "txn\r\nif owner absent\r\n# then\r\n\r\nput owner alice\r\n",
        "txn --tiemout 5\nif owner absent\nput owner alice\n",
        "--tiemout 5 txn\nput a 1\n\nput b 2\n",
        "txn --client-id \"x\nput a 1\n",
        "txn json\nput a 1\n",
        "bin/kv-cli tnx\nput a 1\n",
        "put a 1; kv-cli get a\n",
        "tnx\nput a 1\n",
        "TXN\nput a 1\n",
        "atomically\nif owner absent\nput owner alice\n",
        "txn\nif owner absent\nput a 1\n\nelse\nput b 2\n",
        "txn\nif owner absent\nput a 1\n\nput b 2\n\nelse\nput c 3\n",
        "txn\nif owner absent\nput a 1\nelse\n\nput b 2\n",
        "txn\nif owner absent\nput a 1\n \nput b 2\n",
        "put script - --tll 5\nput a 1\n",
        "load --rwa -\nput a 1\n",
        "sync app --from -\nput a 1\n",
        "revert --prefx a --from -\nput a 1\n",
        "put script \"first\nput a 1\nlast\"\n",
        "put script 'first\nput a 1\nlast'\n",
        "put script \"c:\\dir\nput a 1\nlast\"\n",
        "put script \"say \"hello\nput a 1\nlast\"\n",
        "put script “first\nput a 1\nlast”\n",
      })
  void inputOfAMalformedCommandNeverRunsAsCommands(String script) {
    Call call = shell(script);

    assertThat(fixture.cluster().store().entries("")).isEmpty();
    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).contains("stopped after line");
  }

  @Test
  void transactionsFollowEachOtherEvenAfterAByteOrderMark() {
    String claim = "\ufefftxn\nif owner absent\nput owner NAME\nelse\nput loser NAME\n\n";

    Call call = shell(claim.replace("NAME", "bob") + claim.replace("NAME", "alice") + "list\n");

    assertThat(call.out()).endsWith("loser\talice\nowner\tbob\n");
    assertThat(call.code()).isEqualTo(ExitCode.NOT_MET);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a/", "a b", "it's", "''", "'\\''", "$a;#\"\\", "kv-cli", ""})
  void printedCommandIsReadAsASystemShellReadsIt(String argument) {
    ShellLine line = new ShellLine(Word.all("kv-cli list " + CommandText.word(argument)));

    assertThat(line.arguments()).containsExactly("list", argument);
  }

  @Test
  void hintKeepsTheOptionThatItsPrefixNeeds() {
    assertThat(shell("get a\\sb/\n", "--escape-keys").err())
        .contains(fixture.kvCli() + " --escape-keys list 'a\\sb/'");
  }

  @Test
  void quotedDashIsAValue() {
    shell("put a \"-\"\ncas b '-' --if-absent\nput c '-'\ncas c - --if-value \"-\"\nnew\n\n");

    assertThat(shell("get a\nget b\nget c\n", "-o", "raw").out()).isEqualTo("--new\n");
  }

  @Test
  void valueOfAnOptionMayBeQuoted() {
    assertThat(shell("put a 'x y'\ncas a {\"n\":1} --if-value=\"x y\"\nget a\n").out())
        .endsWith("\n{\"n\":1}\n");
  }

  @Test
  void lineThatIsNotUtf8StopsTheScript() {
    fixture.stdin("txn\nput a café\nput b 2\n".getBytes(StandardCharsets.ISO_8859_1));

    assertThat(fixture.call("shell").err()).contains("line 2 of the script: it is not UTF-8");
    assertThat(fixture.cluster().store().entries("")).isEmpty();
  }
}
