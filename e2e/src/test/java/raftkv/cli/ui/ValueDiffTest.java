package raftkv.cli.ui;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.text.Normalizer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.cli.undo.Diff;
import raftkv.client.Keys;
import raftkv.client.KvValue;
import raftkv.html.Html;

/** What the previews show of a change. */
class ValueDiffTest {
  /** Many of them look like another one, or like nothing. */
  private static final List<String> PIECES =
      List.of(
          "a",
          "b",
          "word",
          ",",
          " ",
          "    ",
          "\t",
          "\\t",
          "\n",
          "\r\n",
          "\r",
          "\\r",
          "\\",
          "\0",
          "\\x00",
          "\u00a0",
          "\u200b",
          "\u200c",
          "\\u{200c}",
          "\u3164",
          "\ufe0f",
          "\u00e9",
          "e\u0301",
          "😀",
          "<",
          "&lt;",
          Keys.of(new byte[] {-1}),
          "\\xff",
          "");

  private static String html(KvValue before, KvValue after, int maxLines) {
    Html html = new Html("", 0);
    ValueDiff.of(before, after, maxLines).addTo(html);
    String page = html.toString();
    return page.substring(page.indexOf("<body>"));
  }

  private static String html(String before, String after, int maxLines) {
    return html(KvValue.of(Keys.toBytes(before)), KvValue.of(Keys.toBytes(after)), maxLines);
  }

  private static List<String> lines(String element, String html) {
    return Visitor.matches("<" + element + " [^>]*>(.*)</" + element + ">", html);
  }

  /** What a reader can tell apart. */
  private static String ink(List<String> lines) {
    String text = String.join("", lines).replaceAll("<small>.*?</small>|<[^>]*>", "");
    return Normalizer.normalize(text, Normalizer.Form.NFC)
        .replaceAll("[\\s\\p{Z}\\p{C}\u3164\ufe0f]", "");
  }

  @Test
  void anAdditionToALongLineIsShownAndMarked() {
    String line = "10.0.0.0/8,".repeat(500) + "::1";
    for (int maxLines : List.of(16, 40, 400)) {
      assertThat(lines("ins", html(line, line + ",0.0.0.0/0", maxLines)))
          .singleElement()
          .asString()
          .endsWith("::1<mark>,0.0.0.0/0</mark>")
          .hasSizeLessThan(300);
    }
  }

  @Test
  void aChangeInALongLineIsFoundBelowANewLine() {
    String half = "x".repeat(5_000);

    assertThat(html(half + "1" + half, "new\n" + half + ",2" + half, 40)).contains(",2</mark>");
  }

  @Test
  void whiteSpaceThatChangesIsSpelledOut() {
    assertThat(html("    a", "\ta", 40))
        .contains("<mark>\\s\\s\\s\\s</mark>a</del>", "<mark>\\t</mark>a</ins>");
    assertThat(html("a", "a\n", 40)).contains("<mark>\\n</mark></ins>");
    assertThat(html("{\"a\": 1,\"b\":2}", "{\"a\":1,\"b\":3}", 40))
        .contains("<mark>\\s</mark>", "<mark>3</mark>");
  }

  @Test
  void distantChangesAreBothShown() {
    String between = IntStream.range(0, 1_084).mapToObj(i -> i + "\n").collect(joining());

    String html = html("a\n" + between + "b", "A\n" + between + "B", 400);

    assertThat(lines("del", html)).containsExactly("<mark>a</mark>", "<mark>b</mark>");
    assertThat(lines("ins", html)).containsExactly("<mark>A</mark>", "<mark>B</mark>");
  }

  @Test
  void whatDoesNotFitIsCountedAndBothSidesAreShown() {
    String html = html("a\n".repeat(500), "b\n".repeat(600), 400);
    assertThat(lines("ins", html)).hasSameSizeAs(lines("del", html)).hasSize(200);
    assertThat(html).contains("300 more removed lines", "400 more added lines");

    String same = "1\n2\n3\n4\n5\n6\n7\n";
    assertThat(html(("a\n" + same).repeat(5), ("b\n" + same).repeat(5), 16))
        .contains("4 more changed lines");
  }

  @Test
  void aChangeOfTheTypeAloneIsNamed() {
    assertThat(html(KvValue.of("a"), KvValue.of(new byte[] {'a'}), 40))
        .contains("only the type changes, to bytes");
  }

  @Test
  @Tag("long")
  void theLargestValuesGiveASmallPreviewWithTheirChange() {
    for (int bytes : List.of(Diff.MAX_BYTES - 4, Diff.MAX_BYTES, 3 << 19)) {
      for (String unit : List.of("a\n", "a,", "aa", "\0\1")) {
        String half = unit.repeat(bytes / 4);
        String html = html(half + "1" + half, half + "2" + half, 400);
        assertThat(ink(lines("ins", html))).isNotEqualTo(ink(lines("del", html)));
        assertThat(html).contains("<mark>").hasSizeLessThan(20_000);
        assertThat(html("x" + half + half, "b\n".repeat(bytes / 2), 400)).hasSizeLessThan(100_000);
      }
    }
  }

  @Tag("long")
  @Test
  void thePreviewOfDifferentValuesAlwaysShowsADifference() {
    int seeds = Boolean.getBoolean("exhaustive") ? 50_000 : 500;
    for (int seed = 0; seed < seeds; seed++) {
      Random random = new Random(seed);
      List<String> pieces = value(random);
      String before = String.join("", pieces);
      for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
        pieces.set(random.nextInt(pieces.size()), piece(random));
      }
      String after = String.join("", pieces);
      if (before.equals(after)) {
        continue;
      }

      String html = html(before, after, List.of(16, 40, 100, 400).get(random.nextInt(4)));

      // A line that has only moved reads the same on both sides, but is not in the same place.
      List<String> old = Visitor.matches("<(?:del [^>]*|div)>(.*)</", html);
      List<String> now = Visitor.matches("<(?:ins [^>]*|div)>(.*)</", html);
      assertThat(old.stream().map(line -> ink(List.of(line))).toList())
          .as("seed %d: %s", seed, html)
          .isNotEqualTo(now.stream().map(line -> ink(List.of(line))).toList());
      assertThat(ink(Visitor.matches("<mark>(.*?)</mark>", html)))
          .as("the marks of seed %d: %s", seed, html)
          .isNotEmpty();
    }
  }

  private static String piece(Random random) {
    return PIECES.get(random.nextInt(PIECES.size()));
  }

  /** Short text, long lines, many lines, or JSON. */
  private static List<String> value(Random random) {
    int shape = random.nextInt(4);
    List<String> pieces = new ArrayList<>(List.of(shape == 3 ? "[0" : ""));
    for (int i = random.nextInt(8); i >= 0; i--) {
      pieces.add(
          switch (shape) {
            case 0 -> piece(random);
            case 1 -> "0123456789 ".repeat(random.nextInt(100));
            case 2 -> (i + "\n").repeat(random.nextInt(150));
            default -> ",\"" + i + "\"";
          });
      pieces.add(shape == 3 ? "" : piece(random));
    }
    pieces.add(shape == 3 ? "]" : "");
    return pieces;
  }
}
