package raftkv.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.KeyRange;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.testing.KvCluster;

/**
 * One table of odd inputs, against every command that reads that kind of text. A command that reads
 * text gets a line in {@link Reader}. Each case starts with the keys of {@link #BEFORE}.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OddInputTest {
  private static final Map<String, String> BEFORE = Map.of("orders", "7");

  private static final CallFixture CLI = new CallFixture();
  private static KvCluster cluster;

  /** The commands that read text, each with a valid input that has %s in place of its lines. */
  enum Reader {
    SHELL("shell", "%s"),
    TXN("txn", "%s"),
    TXN_IN_SHELL("shell", "txn\n%s"),
    LOAD("load -", "%s"),
    LOAD_RAW("load --raw -", "%s"),
    LOAD_IN_SHELL("shell", "load -\n%s"),
    PUT_FROM("put --from -", "%s"),
    PUT_FROM_FILE("put --from-file -", "%s"),
    REVERT("revert --prefix k --from -", "\\{export}\n\\{prefix}\n%s\\{end}\n"),
    PROPERTIES("load --format properties -", "%s");

    final String command;
    final String frame;

    Reader(String command, String frame) {
      this.command = command;
      this.frame = frame;
    }

    boolean readsCommands() {
      return this == SHELL || this == TXN || this == TXN_IN_SHELL;
    }

    boolean readsColumns() {
      return !readsCommands() && this != PROPERTIES;
    }

    /** Inside an export, as revert needs one, every escape is meant. */
    boolean doubtsEscapes() {
      return this == LOAD || this == LOAD_IN_SHELL || this == PUT_FROM_FILE;
    }

    /** Returns the input for entries that are written as key, space and value. */
    String entries(String lines) {
      String own = this == PROPERTIES ? lines.replaceAll("(?m)^(\\S+) ", "$1=") : lines;
      return frame.formatted(readsCommands() ? own.replaceAll("(?m)^(?=\\S)", "put ") : own);
    }
  }

  /**
   * A row of the table.
   *
   * @param message a part of stderr; empty if there must be none
   * @param stored the keys that it adds, which a file with a message does only with --force; null
   *     if it is refused, and changes nothing
   */
  record Row(
      String name,
      Predicate<Reader> concerns,
      Function<Reader, byte[]> input,
      String message,
      @Nullable Map<String, String> stored) {
    Row only(Reader reader) {
      return new Row(name, reader::equals, input, message, stored);
    }

    @Override
    public String toString() {
      return name;
    }
  }

  private static final String NOT_TEXT = "not UTF-8 text: decompress or convert it";
  private static final String TWO = "k1 a\nk2 b\n";
  private static final Map<String, String> BOTH = Map.of("k1", "a", "k2", "b");

  private static List<Row> encodings() {
    return List.of(
        saved("CRLF", text -> text.replace("\n", "\r\n").getBytes(UTF_8), ""),
        saved("no last line end", text -> text.strip().getBytes(UTF_8), ""),
        saved(
            "byte-order marks",
            text -> text.replaceAll("(?m)^(?=.)", "\ufeff").getBytes(UTF_8),
            ""),
        saved("spaces after marks", text -> text.replace("}\n", "} \n").getBytes(UTF_8), ""),
        saved("UTF-16", text -> text.getBytes(UTF_16), NOT_TEXT),
        saved("gzip", OddInputTest::gzip, NOT_TEXT),
        saved("zip", text -> ("PK\3\4\24\0\0\0" + text).getBytes(UTF_8), NOT_TEXT),
        saved("a code page", text -> text.replace("k1", "k\u00e9").getBytes(ISO_8859_1), NOT_TEXT),
        saved("NUL", text -> text.replace("k1", "k\0").getBytes(UTF_8), NOT_TEXT));
  }

  private static List<Row> commands() {
    return List.of(
        typed("del tmp; get orders", "one per line", null),
        typed("del tmp && get orders", "one per line", null),
        typed("del tmp | list orders", "one per line", null),
        typed("del tmp;get orders", "quote it", null),
        typed("del tmp;GET orders", "quote it", null),
        typed("del tmp&&echo orders", "quote it", null),
        typed("del tmp;echo orders", "quote it", null),
        typed("del tmp>log orders", "quote it", null),
        typed("del 'a;b' 'a&b' a|b", "", Map.of()).only(Reader.SHELL),
        typed("del tmp > orders", "quote it", null),
        typed("del tmp // orders", "quote it", null),
        typed("del my\\ orders", "quote it", null),
        typed("put orders \\\nput k1 a", "does not continue a line", null),
        typed("put k1 a;", "quote it", null),
        typed("put k1 $HOME", "quote it", null),
        typed("del orders\u200e", "U+200E LEFT-TO-RIGHT MARK", null),
        typed("put\u00a0k1 a", "U+00A0 NO-BREAK SPACE", null),
        typed("put k1 'a\u00a0'", "", Map.of("k1", "a\u00a0")),
        typed("put k1\u00a0x a", "U+00A0 NO-BREAK SPACE", null),
        typed("put k1 a;b", "", Map.of("k1", "a;b")),
        typed("put k1 '\\'\ndel 'orders;'\nput k2 \"&&\"", "", Map.of("k1", "\\", "k2", "&&")));
  }

  private static List<Row> entries() {
    String json = "{\"a\":\"x\\ny\"}";
    return List.of(
        listed(Reader::readsColumns, "k/New York\t212", "with a space", "k/New", "York\t212"),
        listed(Reader::readsColumns, "k\t212\tNY", "more than two columns", "k", "212\tNY"),
        listed(Reader::doubtsEscapes, "k a\nk b", "an earlier line has the key", "k", "b"),
        listed(Reader::doubtsEscapes, "k CORP\\tom", "literal backslash", "k", "CORP\tom"),
        listed(Reader::doubtsEscapes, "k " + json, "literal backslash", "k", "{\"a\":\"x\ny\"}"),
        listed(Reader.LOAD::equals, "k CORP\\svc", "literal backslash", "k", "CORP vc"),
        listed(Reader.LOAD::equals, "k\\s1 \\sa\\\\b\\s", "", "k 1", " a\\b "),
        listed(Reader.LOAD::equals, "k C:\\x64", "Windows path", "k", "C:d"),
        listed(Reader::doubtsEscapes, "k\tC:\\temp", "Windows path", "k", "C:\temp"),
        listed(Reader::doubtsEscapes, "k\ta\\nb", "", "k", "a\nb"),
        listed(Reader.PROPERTIES::equals, "k a\\nb\nk c\\td", "", "k", "c\td"),
        listed(Reader.LOAD::equals, "k \\\\srv\\x64", "Windows path", "k", "\\srvd"),
        listed(Reader.PROPERTIES::equals, "k C:\\$Bin", "Windows path", "k", "C:$Bin"),
        listed(Reader.PROPERTIES::equals, "k CORP\\_svc", "literal backslash", "k", "CORP_svc"),
        listed(Reader.REVERT::equals, "k\ta\\nb", "", "k", "a\nb"),
        new Row(
            "nested YAML",
            Reader.PROPERTIES::equals,
            reader -> "k1:\n  host: a\nk2:\n  host: b\n".getBytes(UTF_8),
            "nested YAML",
            Map.of("k1", "", "k2", "", "host", "b")));
  }

  private static List<Row> invisibleCharacters() {
    Predicate<Reader> all = reader -> true;
    String scotland =
        "\ud83c\udff4\udb40\udc67\udb40\udc62\udb40\udc73\udb40\udc63\udb40\udc74\udb40\udc7f";
    return List.of(
        listed(all, "k\u00a0 a", "U+00A0 NO-BREAK SPACE", "k\u00a0", "a"),
        listed(all, "k \u00a0a", "U+00A0 NO-BREAK SPACE", "k", "\u00a0a"),
        listed(all, "k a\u200b", "U+200B ZERO WIDTH SPACE", "k", "a\u200b"),
        listed(all, "k\u2060 a", "U+2060 WORD JOINER", "k\u2060", "a"),
        listed(all, "k \ufeffa", "U+FEFF", "k", "\ufeffa"),
        listed(all, "k a\033[0m", "color code", "k", "a\033[0m"),
        listed(all, "k\033[1mx a", "color code", "k\033[1mx", "a"),
        listed(reader -> !reader.readsCommands(), "k 1\u00a0000", "", "k", "1\u00a0000"),
        listed(all, "k \u2764\ufe0f", "", "k", "\u2764\ufe0f"),
        listed(all, "k " + scotland, "", "k", scotland),
        listed(Reader.LOAD::equals, "k a\\xc2\\xa0", "", "k", "a\u00a0"),
        listed(Reader.PROPERTIES::equals, "k a\\u00a0", "", "k", "a\u00a0"));
  }

  private static Row saved(String name, Function<String, byte[]> save, String refusal) {
    return new Row(
        name,
        reader -> true,
        reader -> save.apply(reader.entries(TWO)),
        refusal,
        refusal.isEmpty() ? BOTH : null);
  }

  private static Row typed(String lines, String message, @Nullable Map<String, String> stored) {
    return new Row(
        lines,
        Reader::readsCommands,
        reader -> reader.frame.formatted(lines + "\n").getBytes(UTF_8),
        message,
        stored);
  }

  private static Row listed(
      Predicate<Reader> concerns, String lines, String warning, String key, String value) {
    return new Row(
        lines,
        concerns,
        reader -> reader.entries(lines + "\n").getBytes(UTF_8),
        warning,
        Map.of(key, value));
  }

  static Stream<Arguments> cases() {
    return Stream.of(encodings(), commands(), entries(), invisibleCharacters())
        .flatMap(List::stream)
        .flatMap(row ->
            Arrays.stream(Reader.values())
                .filter(row.concerns)
                .map(reader -> Arguments.of(reader, row)));
  }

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
    cluster.client().deleteRange(KeyRange.prefix(""));
    BEFORE.forEach(cluster.client()::put);
  }

  @ParameterizedTest(name = "{0}: {1}")
  @MethodSource("cases")
  void isReadAsMeantOrReported(Reader reader, Row row) {
    Call call = call(reader.command, row.input.apply(reader));

    if (!row.message.isEmpty()) {
      assertThat(call.err()).contains(row.message);
    }
    if (row.stored != null && !row.message.isEmpty() && !reader.readsCommands()) {
      assertThat(call.code()).as(call.err()).isEqualTo(ExitCode.USAGE);
      assertThat(call.err()).contains("--force");
      assertThat(stored()).isEqualTo(BEFORE);
      call = forced(reader, row.input.apply(reader));
    }

    Map<String, String> expected = new TreeMap<>(BEFORE);
    if (row.stored == null || (reader.readsCommands() && !row.message.isEmpty())) {
      assertThat(call.code()).as(call.err()).isEqualTo(ExitCode.USAGE);
    } else {
      assertThat(call.code()).as(call.err()).isLessThan(ExitCode.USAGE);
      expected.putAll(row.stored);
    }
    if (row.message.isEmpty()) {
      assertThat(call.err()).doesNotContain("warning", "like");
    }
    assertThat(stored()).isEqualTo(expected);
  }

  private static Call forced(Reader reader, byte[] input) {
    return reader == Reader.LOAD_IN_SHELL
        ? call(
            "shell", new String(input, UTF_8).replace("load -", "load --force -").getBytes(UTF_8))
        : call(reader.command + " --force", input);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "put k -",
        "cas k - --if-absent",
        "txn",
        "load -",
        "load /dev/stdin",
        "put --from -"
      })
  void inputThatEndsInALineOfSpacesDoesNotSwallowTheScript(String command) {
    Call call = call("shell", ("  " + command + "\na 1\n  \n  del orders\n").getBytes(UTF_8));

    assertThat(call.err()).contains("line 3 of the script: it has only spaces");
    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(stored()).isEqualTo(BEFORE);
  }

  @Test
  void aCommandInsideAValueIsRefused() {
    Call call = call("shell", "put k -\ntext\ndel orders\n".getBytes(UTF_8));

    assertThat(call.err()).contains("line 3 of the script: it is read as input");
    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(stored()).isEqualTo(BEFORE);
  }

  /** This JVM's own stdin never ends, so a program that shared it would not exit. */
  @ParameterizedTest
  @ValueSource(strings = {"lock", "elect"})
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "there is no cat")
  void aProgramCannotReadTheScript(String command) {
    Call call = call("shell", (command + " job -- cat\nput k 1\n").getBytes(UTF_8));

    assertThat(call.code()).as(call.err()).isZero();
    assertThat(stored()).containsEntry("k", "1");
  }

  @ParameterizedTest
  @CsvSource({"ann, -", "bob, /dev/stdin"})
  void aNewPasswordFromStdinIsTheNextLineOfTheScript(String user, String file) {
    assumeFalse(OS.WINDOWS.isCurrentOs() && file.startsWith("/dev/"), "Windows has no /dev");
    String script =
        "user add " + user + " --new-password-file " + file + "\nsecret123\n\nput k 1\n";

    Call call = call("shell", script.getBytes(UTF_8));

    assertThat(call.code()).as(call.err()).isZero();
    assertThat(call.out()).contains("added user " + user);
    assertThat(stored()).containsEntry("k", "1");
  }

  @Test
  void aPasswordThatWasNotReadDoesNotRunAsACommand() {
    String script = "user add --new-password-file /dev/stdin\nsecret123\n";

    Call call = call("shell", script.getBytes(UTF_8));

    assertThat(call.err()).contains("stopped after line 1").doesNotContain("secret123");
  }

  private static Call call(String command, byte[] stdin) {
    CLI.stdin(stdin);
    return CLI.call(Map.of("KV_ENDPOINTS", cluster.endpoint(1)), command.split(" "));
  }

  private static Map<String, String> stored() {
    Map<String, String> stored = new TreeMap<>();
    cluster
        .client()
        .list(PageRequest.of(""), ReadMode.LINEARIZABLE)
        .entries()
        .forEach(entry -> stored.put(entry.key(), entry.value().toText()));
    return stored;
  }

  private static byte[] gzip(String text) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(bytes)) {
      out.write(text.getBytes(UTF_8));
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    }
    return bytes.toByteArray();
  }
}
