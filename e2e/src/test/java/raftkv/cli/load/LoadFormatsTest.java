package raftkv.cli.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.proto.kv.v1.Entry;

/**
 * Files in the formats of editors, spreadsheets and other programs. They are read correctly or
 * refused.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LoadFormatsTest {
  private static final String TEXT = "key1 value 1\nkey2 value 2\n";

  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private Call load(String text, Charset charset, String... options) {
    return load(text.getBytes(charset), "load", options);
  }

  private Call load(byte[] bytes, String command, String... options) {
    String[] args = (command + " - " + String.join(" ", options)).trim().split(" ");
    fixture.stdin(bytes);
    return fixture.call(args);
  }

  private String stored(String key) {
    Entry entry = Objects.requireNonNull(fixture.cluster().store().entry(key), key);
    assertThat(entry.hasValue()).isTrue();
    return entry.getValue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"load", "put --from", "load --raw"})
  void byteOrderMarkIsSkipped(String command) {
    Call call = load(("\ufeff" + TEXT).getBytes(StandardCharsets.UTF_8), command);

    assertThat(call.code()).isZero();
    assertThat(stored("key1")).isEqualTo("value 1");
    assertThat(fixture.cluster().store().entries("")).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({"UTF-16LE, '\ufeff'", "UTF-16BE, '\ufeff'", "UTF-16LE, ''", "UTF-32BE, '\ufeff'"})
  void otherUnicodeIsRefusedEvenWithForce(String charset, String mark) {
    for (String text :
        new String[] {TEXT, "k v", "\u0420\u0443\u0441 \u0420\u0435\u043a\u0430\n"}) {
      for (String command : new String[] {"load", "put --from"}) {
        Call call = load((mark + text).getBytes(Charset.forName(charset)), command, "--force");

        assertThat(call.code()).isEqualTo(ExitCode.USAGE);
        assertThat(call.err()).contains("line 1 of stdin: it is not UTF-8 text");
      }
    }
    assertThat(fixture.cluster().store().applied()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--raw"})
  void oldCodePageIsStoredAsBytesOnlyWithForce(String option) {
    String text = "a 1\nname Jos\u00e9\n";

    assertThat(load(text, StandardCharsets.ISO_8859_1, option).err())
        .contains("line 2 of stdin: it is not UTF-8 text");
    assertThat(fixture.cluster().store().applied()).isEmpty();
    assertThat(load(text, StandardCharsets.ISO_8859_1, "--force", option).code()).isZero();
    assertThat(fixture.cluster().store().applied()).hasSize(2);
  }

  @Test
  void keyInAnOldCodePageIsRefusedByItsLine() {
    Call call = load("a 1\nJos\u00e9 x\n", StandardCharsets.ISO_8859_1, "");

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).contains("line 2 of stdin: it is not UTF-8", "nothing was");
    assertThat(fixture.cluster().store().applied()).isEmpty();
  }

  @Test
  void rawLinesAreTakenAsTheyAre() {
    Call call =
        load("path C:\\temp\\new\r\nre ^\\s*\\\\$\n\nk\\t v\n", StandardCharsets.UTF_8, "--raw");

    assertThat(call.code()).isZero();
    assertThat(stored("path")).isEqualTo("C:\\temp\\new");
    assertThat(stored("re")).isEqualTo("^\\s*\\\\$");
    assertThat(stored("k\\t")).isEqualTo("v");
  }

  /** Without --raw the same lines are different entries, so the load must not continue. */
  @Test
  void rawLoadContinuesOnlyWithRaw() {
    Call first = load("k a\\tb\n", StandardCharsets.UTF_8, "--raw");
    Matcher id = Pattern.compile("with (--raw --client-id \\S+)").matcher(first.err());
    assertThat(id.find()).as(first.err()).isTrue();
    String again = id.group(1);

    Call same = load("k a\\tb\n", StandardCharsets.UTF_8, again);
    Call escaped = load("k a\\tb\n", StandardCharsets.UTF_8, again.replace("--raw ", ""));

    assertThat(same.out()).isEqualTo("1 of 1 entries stored, 1 of them before\n");
    assertThat(escaped.code()).isEqualTo(ExitCode.USAGE);
    assertThat(escaped.err()).contains("--raw");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "# a comment|a comment",
        "// a comment|a comment",
        "NAME=John Smith|KEY=VALUE",
        "export NAME=John|KEY=VALUE",
        "name = John|KEY=VALUE",
        "app/db/host = db1|KEY=VALUE",
        "app/motd=hello world|KEY=VALUE",
        "app:größe[0] =5|KEY=VALUE",
        "app/db/host\t= db1|KEY=VALUE",
        "größe: 5|YAML",
        "app/db/host : db1|YAML",
        "name: John|YAML",
        "- John Smith|YAML",
        "name,John Smith|CSV",
        "name;John Smith|CSV",
        "{\"name\": \"John\"}|JSON",
        "name \"John Smith\"|quoted text",
        "\"full name\" John|quoted text",
        "name    John|columns",
        "'name John '|text with trailing whitespace",
        "name \"John|quoted text",
        "a 1<CR>b 2|lines that end in a bare CR",
        "path C:\\temp\\new|a Windows path",
        "path \\\\server\\share|a Windows path",
        "user CORP\\tom|text with a literal backslash",
      })
  void lineInAnotherFormatIsLoadedOnlyWithForce(String line, String format) {
    String text = "k v\n" + line.replace("<CR>", "\r") + "\nl w\n";

    Call call = load(text, StandardCharsets.UTF_8);

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err())
        .startsWith("kv-cli: line 2 of stdin: it looks like " + format)
        .contains("--force", "nothing was stored");
    assertThat(fixture.cluster().store().applied()).isEmpty();
    assertThat(load(text, StandardCharsets.UTF_8, "--force").out()).startsWith("3 of 3 entries");
  }

  @Test
  void onlySoManyKeysAreRememberedToFindRepetitions() throws IOException {
    int max = LoadFile.MAX_REMEMBERED_KEYS;
    String keys =
        IntStream.rangeClosed(1, max + 1).mapToObj(i -> i + " v\n").collect(Collectors.joining());
    byte[] bytes = (keys + (max + 1) + " w\n" + max + " w\n").getBytes(StandardCharsets.UTF_8);

    try (LoadFile file =
        LoadFile.open(
            "-", new ByteArrayInputStream(bytes), LoadEntry.Style.RAW, LoadEntry.Limits.NONE)) {
      assertThatThrownBy(() -> file.check(false, true))
          .hasMessageStartingWith("line " + (max + 3) + " of stdin: an earlier line has the key");
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "#comment|a comment",
        "NAME=John|KEY=VALUE",
        "name,John|CSV",
        "{|JSON",
        "{\"name\":\"John\"}|JSON",
        "name:|YAML",
        "' indented text'|indented text",
        "name\u00a0John|U+00A0 NO-BREAK SPACE",
        "path C:\\dir|use --raw",
        "path \\x|write a backslash as",
      })
  void malformedLineIsRefusedWithAdvice(String line, String help) {
    Call call = load("k v\n" + line + "\n", StandardCharsets.UTF_8);

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).startsWith("kv-cli: line 2 of stdin: ").contains(help);
    assertThat(fixture.cluster().store().applied()).isEmpty();
  }

  @Test
  void endlessLineIsRefusedBeforeItFillsTheMemory() {
    byte[] endless = new byte[6 << 20];
    Arrays.fill(endless, (byte) 'x');

    Call call = load(endless, "load");

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).contains("exceeds the maximum key and value size");
  }

  @Test
  void plainLinesAreAccepted() {
    String lines =
        "a v\nuser/1 {\"json\": [1, 2]}\nhost:port 10.0.0.1:80\nurl http://a/b?c=d\ntime 12:30\n"
            + "tab\tkey = value\nnothing \nlong "
            + "x ".repeat(800)
            + "\\s\nlist a, b, c\npath C:\\\\temp\nnote it's \"so\" and so\n";

    Call call = load(lines, StandardCharsets.UTF_8);

    assertThat(call.code()).isZero();
    assertThat(call.err()).startsWith("kv-cli: loading 11 entries of stdin");
  }

  @ParameterizedTest
  @ValueSource(strings = {"load", "put --from"})
  void blankLinesAreSkipped(String command) {
    Call call = load("a 1\n \t\n\ufeffc 3\n".getBytes(StandardCharsets.UTF_8), command);

    assertThat(call.code()).isZero();
    assertThat(stored("c")).isEqualTo("3");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"load -", "load --format properties -", "put --from -", "put --from-file -"})
  void inputWithoutEntriesIsRefused(String command) {
    fixture.stdin("\n".getBytes(StandardCharsets.UTF_8));

    Call call = fixture.call(command.split(" "));

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).startsWith("kv-cli: stdin has no entries");
    assertThat(fixture.call((command + " --force").split(" ")).code()).isZero();
  }
}
