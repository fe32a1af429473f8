package raftkv.cli.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.load.LoadEntry.Style;

@Timeout(60)
class OtherFormatTest {
  private static final List<String> PLAIN = List.of("a", "k1", "/", "_", ".", "-", ":", "C");
  private static final List<String> ODD =
      List.of(
          "export", "set", " ", "\t", "\r", "\\", "\\t", "\\\\", "=", ",", ";", "#", "//", "\"",
          "'", "{", "[", "]", "{\"", "@", "---", "é", "\u00a0", "\u200b", "\033[0m", "\001",
          "\177");

  @Test
  void quickTestPassesOnlyLinesThatEveryRuleAccepts() {
    long seed = Long.getLong("random.seed", 1);
    Random random = new Random(seed);
    int passed = 0;
    for (int i = 0; i < 200_000; i++) {
      String line = word(random) + (random.nextBoolean() ? " " : "\t") + word(random);
      if (OtherFormat.isPlain(line)) {
        passed++;
        for (Style style : List.of(Style.ESCAPED, Style.RAW)) {
          assertThat(OtherFormat.examine(line, style, false))
              .as("seed %d: %s", seed, line)
              .isNull();
        }
      }
    }
    assertThat(passed).isGreaterThan(10_000);
  }

  @Test
  void usualLinesTakeTheQuickTest() {
    assertThat(List.of("key1 value 1", "/app/user:7\t{\"name\": \"Zoë\"}", "a.b-c /usr/bin"))
        .allMatch(OtherFormat::isPlain);
    assertThat(OtherFormat.isPlain("k\ttwo\\nlines")).isTrue();
    assertThat(OtherFormat.isPlain("k\tC:\\new")).isFalse();
  }

  @Test
  void longLineIsCheckedToItsEnd() {
    String text = "x \"y\" \\\\".repeat(100_000);

    assertThat(OtherFormat.doubtAbout("k " + text, Style.ESCAPED, false)).isNull();
    assertThat(OtherFormat.doubtAbout("k=" + text, Style.PROPERTIES, false)).isNull();
    assertThat(OtherFormat.doubtAbout("k " + text + " ", Style.RAW, false)).contains("trailing");
    assertThat(OtherFormat.doubtAbout("k " + text + "\\t" + text, Style.ESCAPED, false))
        .contains("literal backslash");
  }

  @Test
  void escapesOfAJsonStringAreNotTakenForThoseOfAnExport() {
    String listed = "k\t{\"a\": \"x\", \"b\": \"two\\nlines\"}";
    String exported = "k\t{\\n\\t\"a\": \"two\\\\nlines\"\\n}";

    assertThat(OtherFormat.doubtAbout(listed, Style.ESCAPED, false)).contains("use --raw");
    assertThat(OtherFormat.doubtAbout(listed, Style.RAW, false)).isNull();
    assertThat(OtherFormat.doubtAbout(listed, Style.ESCAPED, true)).isNull();
    assertThat(OtherFormat.doubtAbout(exported, Style.ESCAPED, false)).isNull();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"a\\t"}         | true
          ["a\\r"]         | true
          {"a\\"\\n"}      | true
          {"a\\\\\\n"}     | true
          {\\"\\n"}        | true
          {"a\\            | true
          {"a\\\\n"}       | false
          {"a\\\\"\\n}     | false
          {"a\\x0a"}       | false
          {"a"\\           | false
          a{"\\n"}         | false
          """)
  void escapeCountsOnlyInsideAJsonString(String value, boolean isRefused) {
    assertThat(OtherFormat.doubtAbout("k\"\t" + value, Style.ESCAPED, false))
        .isEqualTo(isRefused ? "it looks like JSON with escapes of its own: use --raw" : null);
  }

  @Test
  void tabOrCarriageReturnIsFoundAnywhereInAValue() {
    String text = "é".repeat(3_000);

    assertThat(doubtInExport("k\t" + text)).isNull();
    assertThat(doubtInExport("k\t")).isNull();
    assertThat(doubtInExport("k\t\t")).contains("more than two columns");
    assertThat(doubtInExport("k " + text + "\t" + text)).contains("more than two columns");
    assertThat(doubtInExport("\rk\tv")).contains("bare CR");
    assertThat(doubtInExport("k\t" + text + "\r" + text)).contains("bare CR");
  }

  @Test
  void trailingWhitespaceIsFoundBeforeACarriageReturnToo() {
    assertThat(List.of("k\té ", "k\té\t", "k\té \r"))
        .allSatisfy(line -> assertThat(doubtInExport(line)).contains("trailing whitespace"));
    assertThat(doubtInExport("k\té !")).isNull();
  }

  @Test
  void adviceToEscapeSaysThatRawLinesHaveNoEscapes() {
    assertThat(OtherFormat.doubtAbout("k v ", Style.RAW, false)).contains("\\s", "without --raw");
    assertThat(OtherFormat.doubtAbout("k v ", Style.ESCAPED, false)).doesNotContain("--raw");
  }

  private static @Nullable String doubtInExport(String line) {
    return OtherFormat.doubtAbout(line, Style.ESCAPED, true);
  }

  private static String word(Random random) {
    StringBuilder word = new StringBuilder();
    for (int parts = 1 + random.nextInt(4); parts > 0; parts--) {
      List<String> from = random.nextInt(3) == 0 ? ODD : PLAIN;
      word.append(from.get(random.nextInt(from.size())));
    }
    return word.toString();
  }
}
