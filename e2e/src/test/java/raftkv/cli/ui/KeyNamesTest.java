package raftkv.cli.ui;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import raftkv.cli.ui.Visitor.Shown;
import raftkv.client.Keys;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;

/** How the names of keys are typed, shown and searched. Each test has its own prefix. */
class KeyNamesTest extends SharedBrowser {
  private static Shown preview(String typedKey) {
    return visitor.get("edit").press("Preview", "key", typedKey, "value", "v");
  }

  @Test
  void thePreviewShowsWhatTheEscapesOfANewKeyBecome() {
    assertThat(preview("C:\\temp\\new ").text())
        .contains("control characters", "C:tabempline feedewspace");
    assertThat(preview("C:\\data").text()).contains("Invalid escape in the key");

    Shown escaped = preview("C:\\\\temp\\\\new");
    assertThat(escaped.text()).contains("Key C:\\temp\\new").doesNotContain("control characters");
    escaped.press("Save");
    assertThat(client.get("C:\\temp\\new").found()).isTrue();
  }

  @Test
  void aKeyWithInvisibleCharactersCanBeTypedAndSaved() {
    for (String key : List.of("typed/می\u200cخواهم", "typed/👩\u200d💻", "typed/a\tb\u2028 ")) {
      assertThat(preview(key).press("Save").text()).contains("Saved");
      assertThat(client.get(key).found()).isTrue();
    }
  }

  @Test
  void namesThatDifferInBlanksLookDifferent() {
    List.of(" sp", "s  p", "s p", "sp", "sp ", "sp /a", "sp/a", "sp\u00a0", "sp\u3164")
        .forEach(name -> client.put("blank/" + name, "v"));

    assertThat(visitor.get("?prefix=blank/").pages("Next").stream().flatMap(p -> p.rows().stream()))
        .containsExactly(
            "\\ssp",
            "s\\s\\sp",
            "s p",
            "sp",
            "sp\\s",
            "sp\\s/",
            "sp/",
            "sp\\xc2\\xa0",
            "sp\\xe3\\x85\\xa4");
    assertThat(visitor.get("history?key=blank/sp+/a").text()).contains("blank/sp\\s/a");
  }

  @Test
  void namesThatDifferInCompositionLookDifferent() {
    List<String> names = List.of("cafe\u0301", "caf\u00e9", "\u1112\u1161", "\ud558", "हिंदी");
    for (String name : names) {
      assertThat(preview("accent/" + name).press("Save").text()).contains("Saved");
      assertThat(value("accent/" + name)).isEqualTo("v");
    }

    assertThat(visitor.get("?prefix=accent/").rows())
        .containsExactly("cafe\\xcc\\x81", "café", "हिंदी", "\\xe1\\x84\\x92\\xe1\\x85\\xa1", "하");
  }

  @Test
  void longNamesThatDifferInTheMiddleLookDifferent() {
    String half = "😀".repeat(100);
    for (String middle : List.of("1", "2")) {
      String key = "long/" + half + middle + half;
      Shown preview = preview(key);
      assertThat(preview.text()).contains(key);
      assertThat(preview.press("Save").text()).contains("Saved", key);
    }
    client.put("long/" + half + half, "v");

    assertThat(visitor.get("?prefix=long/").rows())
        .hasSize(3)
        .doesNotHaveDuplicates()
        .contains(half + half)
        .allMatch(name -> name.startsWith(half) && name.endsWith(half));
    assertThat(preview("\\xff".repeat(64 << 10)).status).isEqualTo(200);
  }

  @Test
  void aDownloadKeepsItsName() {
    String key = "download/挨拶 \"1\"\n.txt";
    client.put(key, "v");

    assertThat(visitor.get(Place.key(key).link("download")).head)
        .contains("filename*=UTF-8''%E6%8C%A8%E6%8B%B6%20%221%22_.txt\r\n");
    assertThat(Place.key("a".repeat(9_000) + ".txt").fileName()).hasSize(240).endsWith("a.txt");
  }

  private static List<String> found(Shown first) {
    return first.pages("Continue").stream().flatMap(page -> page.rows().stream()).toList();
  }

  @Test
  void theSearchListsEachMatchOnceInPagesAndIgnoresCase() {
    List<String> keys =
        IntStream.range(100, 220).mapToObj(i -> "find/" + i + "/Needle+" + i).toList();
    client.txn(
        Txn.of(keys.stream().map(key -> TxnOperation.put(key, "v")).toArray(TxnOperation[]::new)));
    client.put("find/150/other", "needle+");

    Shown first = visitor.get(SearchPage.link("nEEDLE+"));

    assertThat(found(first)).isEqualTo(keys);
    assertThat(first.pages("Continue"))
        .allMatch(page -> page.rows().size() <= FolderPage.ROWS)
        .last()
        .matches(page -> page.text().contains("Found 120 in "));
    assertThat(visitor.get(SearchPage.link("n".repeat(200))).text()).contains("Found 0 in ");
    assertThat(visitor.get(SearchPage.link("n".repeat(201))).status).isEqualTo(400);
  }

  @Test
  void theSearchFindsALetterWhoseCaseDependsOnItsPosition() {
    client.put("sigma/ΟΔΟΣΑ", "v");

    assertThat(found(visitor.get(SearchPage.link("ΟΔΟΣ")))).containsExactly("sigma/ΟΔΟΣΑ");
  }

  @Test
  void textThatStartsNoKeyIsSearchedFor() {
    String key = "go/a" + Keys.of(new byte[] {-1}) + "\\b";
    client.put(key, "v");

    assertThat(found(visitor.get(Form.link("go", "to", "\\xff\\\\b"))))
        .containsExactly("go/a\\xff\\\\b");
  }
}
