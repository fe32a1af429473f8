package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;

/** The command txn and the text that it reads. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class TxnCommandTest {
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  private Call txn(String text, String... options) {
    fixture.stdin(text.getBytes(StandardCharsets.UTF_8));
    String[] words = new String[options.length + 1];
    words[0] = "txn";
    System.arraycopy(options, 0, words, 1, options.length);
    return fixture.call(words);
  }

  @Test
  void conditionsChooseWhatIsDone() {
    fixture.call("put", "a", "1");
    String text =
        """
        # swap the value
        if a = "1"
        if "b c" absent

        put a "2 \\"x\\" # no comment"   # a comment
        count ""
        else
        get a
        get none
        """;

    Call first = txn(text);
    Call second = txn(text);

    assertThat(first.out()).isEqualTo("a stored at index 2, version 2\n1\n");
    assertThat(first.code()).isZero();
    assertThat(second.out()).isEqualTo("a\t2 \"x\" # no comment\n");
    assertThat(second.err()).contains("key 'none' not found", "condition not met");
    assertThat(second.code()).isEqualTo(ExitCode.NOT_MET);
  }

  @Test
  void jsonIsOneObject(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("txn");
    Files.writeString(file, "put a 1 --ttl 30s\nget a\ndel --prefix a\n");

    Call call = fixture.call("txn", file.toString(), "-o", "json");

    assertThat(call.err()).isEmpty();
    assertThat(call.out())
        .startsWith(
            "{\"succeeded\":true,\"index\":1,\"results\":[{\"create_index\":1,\"version\":1,")
        .contains("\"lease_id\":\"257\"", "\"value\":\"1\"", "{\"deleted\":1}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"put a 1 --ttl=30s", "put --ttl 30s a 1", "put a --ttl='30s' 1"})
  void optionsAreWrittenAsOnTheCommandLine(String put) {
    Call call = txn(put + "\nget a\ndel --prefix=a\n", "-o", "json");

    assertThat(call.out()).contains("\"lease_id\"", "\"value\":\"1\"", "{\"deleted\":1}");
  }

  @Test
  void numbersOfAnEntryAreConditionsToo() {
    fixture.call("put", "a", "1");

    assertThat(txn("if a index = 1\nif a version < 2\nif a lease = 0\ndel a").out())
        .isEqualTo("1 keys deleted at index 2\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "if a                  | expected 'if KEY",
        "if a ~ 1              | expected 'if KEY",
        "if a size = 1         | unknown property 'size'",
        "if a index = x        | invalid number 'x'",
        "put a                 | put requires a key and a value",
        "put a 1 --ttl soon    | invalid duration 'soon'",
        "put a \"1             | unterminated quote",
        "put a \"1\"2          | a space must follow the closing quote",
        "if “a” absent         | “a” has a typographic quote",
        "del --prefix=         | unexpected option '--prefix='",
        "put a --ttl=5s        | put requires a key and a value",
        "put a \"\\x\"         | invalid escape in quotes",
        "del a b               | del requires a key",
        "frob a                | unknown keyword 'frob'",
        "else                  | '''else'' must be on its own line'",
      })
  void mistakeIsNamedWithItsLineAndNothingIsSent(String line, String message) {
    Call call = txn("# a comment\n" + line + "\n");

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).startsWith("kv-cli: ").contains("line 2 of the transaction: " + message);
    assertThat(fixture.cluster().node(1).received()).isEmpty();
  }

  @Test
  void textWithoutAnOperationIsRefused() {
    assertThat(txn("if a = 1\n").err()).contains("no operation");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "if 'owner' absent\nput owner alice",
        "\ufeffif owner absent\r\nput owner alice\r\n",
        "# claim\rif owner absent\rput owner alice\r"
      })
  void conditionIsHonoredHoweverItIsWritten(String text) {
    fixture.call("put", "owner", "bob");

    assertThat(txn(text).code()).isEqualTo(ExitCode.NOT_MET);
    assertThat(fixture.call("get", "owner").out()).isEqualTo("bob\n");
  }

  @Test
  void missingFileIsNamedWithTheReason() {
    assertThat(fixture.call("txn", "missing").err()).contains("missing: no such file or directory");
  }
}
