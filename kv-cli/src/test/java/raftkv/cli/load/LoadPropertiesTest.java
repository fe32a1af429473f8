package raftkv.cli.load;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.load.LoadEntry.Style;

/** {@code load --format properties}. */
class LoadPropertiesTest {
  private static final String FILE =
      """
      # a comment does not continue \\
      app/db/host = db1
        ! another comment
      app/motd=hello world

      app/list: a, \\
          # b, \\
          c
      größe\\ x\\=1=\\u00e9\\t\\\\
      empty=
      """;

  private static LoadFile.Lines lines(byte[] file) throws IOException {
    return new LoadFile.Lines(
        new ByteArrayInputStream(file), "f", Style.PROPERTIES, new LoadEntry.Limits(20, 40));
  }

  private static Map<String, String> read(byte[] file) throws IOException {
    Map<String, String> entries = new HashMap<>();
    try (LoadFile.Lines lines = lines(file)) {
      for (LoadEntry entry = lines.next(); entry != null; entry = lines.next()) {
        entries.put(entry.key(), entry.value().toText());
      }
    }
    return entries;
  }

  @ParameterizedTest
  @ValueSource(strings = {"\n", "\r\n", "\r"})
  void readsWhatJavaReads(String lineEnd) throws IOException {
    String text = FILE.replace("\n", lineEnd);
    Properties expected = new Properties();
    expected.load(new StringReader(text));

    assertThat(read(("\ufeff" + text).getBytes(UTF_8)))
        .isEqualTo(expected)
        .hasSize(5)
        .containsEntry("app/list", "a, # b, c");
  }

  @Test
  void readsWhatJavaWrites() throws IOException {
    Random random = new Random(1);
    String alphabet = "a=: \t\r\n\f\\#!ué";
    Properties written = new Properties();
    for (int i = 0; i < 1_000; i++) {
      StringBuilder word = new StringBuilder();
      random.ints(6, 0, alphabet.length()).forEach(at -> word.append(alphabet.charAt(at)));
      written.setProperty(word.substring(0, 3), word.substring(3));
    }
    StringWriter file = new StringWriter();
    written.store(file, "comment");

    assertThat(read(file.toString().getBytes(UTF_8))).isEqualTo(written);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "=value|the key is empty",
        "path=C:\\users|four hex digits",
        "k\\udc80=v|surrogate",
        "name=José|not UTF-8",
        "\\{export}|without --format properties",
        "k23456789012345678901=v|the limit is 20"
      })
  void invalidLineIsNamed(String line, String cause) {
    assertThatThrownBy(() -> read(("a=1\\\r\n2\r\n" + line).getBytes(ISO_8859_1)))
        .hasMessageContainingAll("line 3 of f", cause);
  }

  @Test
  void continuedLinesCountTowardsOneLimit() {
    assertThatThrownBy(() -> read(("k=" + "v\\\n".repeat(1_000)).getBytes(UTF_8)))
        .hasMessageContaining("line 1 of f: the line exceeds");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "[section]|other than properties|true",
        "export A=b|other than properties|true",
        ";a=b|other than properties|true",
        "- a=b|other than properties|true",
        "db:|nested YAML|true",
        "a=C:\\temp|Windows path|true",
        "a=\\\\nas\\reports|Windows path|true",
        "a=^\\d+|literal backslash|true",
        "name,John|other than properties|false",
        "name John|other than properties|false",
        "a=\"b c\"|quoted value|false",
        "a=b # why|trailing comment|false",
        "'a=b '|trailing whitespace|true"
      })
  void doubtfulLineIsRefusedUnlessTheFileIsNamedAndTheLineValid(
      String line, String cause, boolean isAlways) {
    assertThat(OtherFormat.doubtAbout(line, Style.PROPERTIES, false)).contains(cause);
    assertThat(OtherFormat.doubtAbout(line, Style.PROPERTIES, true) != null).isEqualTo(isAlways);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a = ",
        "a\\ b\\:c = #fff\\u00e9\\\\d",
        "url=http\\://host/#top",
        "text=one\\ntwo\\tthree",
        "path=C\\:\\\\temp",
        "a=\\\"b\"",
        "a=b \\# c\\ ",
        "export = true"
      })
  void validLineIsAccepted(String line) {
    assertThat(OtherFormat.doubtAbout(line, Style.PROPERTIES, false)).isNull();
  }

  @Test
  void fileWithoutAnyAssignmentIsLoadedOnlyIfForced(@TempDir Path directory) throws IOException {
    String file = Files.writeString(directory.resolve("a.properties"), "a 1\nb 2\n").toString();
    try (CallFixture fixture = new CallFixture()) {
      Call refused = fixture.call("load", "--format", "properties", file);

      assertThat(refused.code()).isEqualTo(2);
      assertThat(refused.err()).contains("no line has the form KEY=VALUE", "--force");
      assertThat(fixture.call("list").out()).isEmpty();
      assertThat(fixture.call("load", "--force", "--format", "properties", file).code()).isZero();
    }
  }

  @Test
  void loadStoresTheEntriesAndResumesOnlyWithTheSameFormat() {
    try (CallFixture fixture = new CallFixture()) {
      fixture.stdin("app/db/host = db1\napp/motd=hello world\n".getBytes(UTF_8));

      Call call = fixture.call("load", "--format", "properties", "-");

      assertThat(call.err())
          .doesNotContain("warning")
          .contains("with --format properties --client-id");
      assertThat(fixture.call("list").out()).isEqualTo("app/db/host\tdb1\napp/motd\thello world\n");
      String id = call.err().replaceAll("(?s).*--client-id (\\S+).*", "$1");
      assertThat(fixture.call("load", "--force", "--client-id", id, "-").err())
          .contains("--format differ");
      assertThat(fixture.call("load", "--format", "properties", "--raw", "-").code()).isEqualTo(2);
    }
  }
}
