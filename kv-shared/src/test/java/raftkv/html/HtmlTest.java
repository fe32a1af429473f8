package raftkv.html;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HtmlTest {
  @Test
  void textAndAttributesAreEscaped() {
    String page =
        new Html("<script>", 5)
            .add("td", "", "\"'&<img src=x>", "data-label", "\"><b>")
            .add("td", "", "a\u202eb\u0000c")
            .toString();

    assertThat(page)
        .contains("<title>&lt;script&gt;</title>")
        .contains("<td data-label=\"&quot;&gt;&lt;b&gt;\">&quot;&#39;&amp;&lt;img src=x&gt;</td>")
        .contains("<td>a\\u{202e}b\\u{0}c</td>");
  }

  @Test
  void onlyWebAddressesBecomeLinks() {
    String page =
        new Html("", 0)
            .link("https://kv2:9102", "a")
            .link("file:///x", "b")
            .link("", "c")
            .toString();

    assertThat(page)
        .contains("<a href=\"https://kv2:9102\"", "<span>b</span>", "<span>c</span>")
        .containsOnlyOnce("href");
  }

  @Test
  void aBarStaysWithinItsBounds() {
    Html page = new Html("", 0);
    for (double fraction : new double[] {Double.NaN, 0.000_1, 0.375, 7}) {
      page.bar(fraction, Tone.NEUTRAL);
    }

    assertThat(page.toString())
        .containsSubsequence("\"0.0%\"", "\"1.0%\"", "\"37.5%\"", "\"100.0%\"");
  }
}
