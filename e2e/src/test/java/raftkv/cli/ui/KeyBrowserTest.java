package raftkv.cli.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.ui.Visitor.Shown;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.client.Lifetime;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.TxnResult;
import raftkv.client.WriteOptions;

/** Browsing and writing. The tests share a node, and each has its own prefix. */
class KeyBrowserTest extends SharedBrowser {
  private KvEntry entry(String key) {
    return client.get(key).entry();
  }

  private Shown open(String page, String key) {
    return visitor.get(Place.key(key).link(page));
  }

  /** Returns the indexes of the transactions. */
  private List<Long> putAll(int count, IntFunction<String> key) {
    List<Long> indexes = new ArrayList<>();
    for (int first = 0; first < count; first += 128) {
      TxnResult result =
          client.txn(
              Txn.of(
                  IntStream.range(first, Math.min(count, first + 128))
                      .mapToObj(i -> TxnOperation.put(key.apply(i), "v"))
                      .toArray(TxnOperation[]::new)));
      indexes.add(result.index());
    }
    return indexes;
  }

  private static List<String> rows(List<Shown> pages) {
    return pages.stream().flatMap(page -> page.rows().stream()).toList();
  }

  @Tag("long")
  @Test
  void anUnchangedSaveKeepsEveryByteTheTypeAndTheLease() {
    Lifetime lease =
        new Lifetime.OfLease(Futures.on(client.leases().grant(Duration.ofHours(1))).leaseId());
    for (String sample : Samples.STRINGS) {
      KvValue bytes = KvValue.of(Keys.toBytes(sample));
      for (KvValue value :
          List.of(bytes, Keys.isBinary(sample) ? KvValue.of("") : KvValue.of(sample))) {
        String key = "same/" + sample;
        long written = client.put(key, value, lease, WriteOptions.DEFAULT).modIndex();

        Shown preview = open("edit", key).press("Preview");
        assertThat(preview.text()).contains("The value is unchanged", "keeps its lease");
        assertThat(preview.press("Save").text()).contains("Saved", "TTL");

        assertThat(entry(key).value()).isEqualTo(value);
        assertThat(new Lifetime.OfLease(entry(key).leaseId())).isEqualTo(lease);
        assertThat(entry(key).modIndex()).isGreaterThan(written);
        assertThat(open("download", key).body).isEqualTo(value.toBytes());
      }
    }
  }

  @Test
  void markupAndControlCharactersAreShownAsText() {
    String key = "shown/" + Samples.MARKUP.replace("/", "") + "\0\n" + Keys.of(new byte[] {-1});
    client.put(key, Samples.MARKUP + "\0");
    for (String link :
        List.of(
            "?prefix=shown/",
            "history?prefix=shown/",
            Place.key(key).link(),
            Place.key(key).link("delete"))) {
      Shown page = visitor.get(link);
      assertThat(page.html).doesNotContain("<img", "\0");
      assertThat(page.text()).contains("&amp;\\x00\\n\\xff", Samples.MARKUP + "\\x00");
    }
  }

  @Test
  @Tag("long")
  void theLargestKeyAndValueCanBeUsed() {
    String key = "large/" + Keys.of(new byte[] {-2}).repeat((64 << 10) - 6);
    String value = "\n".repeat(3 << 19);
    long created = client.put(key, value).modIndex();

    assertThat(open("edit", key).press("Preview").press("Save").text())
        .contains("Saved", "the first 256");
    assertThat(value(key).equals(value)).isTrue();
    assertThat(visitor.get("?prefix=large/").text()).contains("1.5 MiB");
    assertThat(open("history", key).text()).contains("updated");
    assertThat(open("delete", key).press("Delete").text()).contains("Deleted");
    open("revert", key)
        .press("Preview", "to", "" + created)
        .finished()
        .press("Revert 1 key")
        .finished();
    assertThat(value(key).equals(value)).isTrue();
    assertThat(visitor.get("locks").status).isEqualTo(200);

    Shown tooLarge =
        open("edit", key).press("Preview", "value", "x".repeat((3 << 19) + 1)).press("Save");
    assertThat(tooLarge.text()).contains("rejected");
    assertThat(tooLarge.textArea().length()).isEqualTo((3 << 19) + 1);
    client.delete(key);
  }

  @Test
  void aConflictKeepsTheEditAndShowsTheOtherChange() {
    client.put("conflict/a", "one");
    Shown preview = open("edit", "conflict/a").press("Preview", "value", "\nmine");
    client.put("conflict/a", "theirs");

    Shown conflict = preview.press("Save");

    assertThat(conflict.status).isEqualTo(409);
    assertThat(conflict.text()).contains("Their change one theirs");
    assertThat(conflict.textArea()).isEqualTo("\nmine");
    assertThat(value("conflict/a")).isEqualTo("theirs");

    client.delete("conflict/a");
    Shown deleted = conflict.press("Overwrite");
    assertThat(deleted.text()).contains("was deleted while", "without a lease");
    deleted.press("Overwrite");
    assertThat(value("conflict/a")).isEqualTo("\nmine");
  }

  @Test
  void anEditorThatIsFetchedAgainKeepsItsBase() {
    client.put("again/a", "one");
    String existing = open("edit", "again/a").address.toString();
    String missing = open("edit", "again/b").address.toString();
    client.put("again/a", "theirs");
    client.put("again/b", "theirs");

    assertThat(visitor.get(existing).textArea()).isEqualTo("one");
    for (String address : List.of(existing, missing)) {
      Shown again = visitor.get(address);
      assertThat(again.press("Preview", "value", "mine").status).isEqualTo(409);
      Shown current = again.follow("Edit the current value");
      assertThat(current.textArea()).isEqualTo("theirs");
      assertThat(current.press("Preview", "value", "mine").status).isEqualTo(200);
    }
  }

  @Test
  void onlyWhatWasPreviewedIsSavedAndOnlyOnce() {
    Shown form = visitor.get("edit?prefix=new/");
    Shown again = form.press("Preview", "key", "new/a", "value", "1").press("Save", "value", "2");
    assertThat(entry("new/a")).isNull();

    again.press("Save");
    assertThat(again.press("Save").text()).contains("Saved");

    assertThat(value("new/a")).isEqualTo("2");
    assertThat(entry("new/a").version()).isEqualTo(1);
    assertThat(form.press("Preview", "key", "new/a", "value", "3").text())
        .contains("already exists")
        .doesNotContain("Save");
  }

  @Test
  void theEditorConvertsBetweenFormatsAndKeepsInvalidInput() {
    Shown hex = visitor.get("edit?key=formats/a").press("Hex", "value", "a\n");
    assertThat(hex.textArea()).isEqualTo("610a\n");
    Shown invalid = hex.press("Preview", "value", "6g");
    assertThat(invalid.text()).contains("Invalid hex");
    assertThat(invalid.textArea()).isEqualTo("6g");
    assertThat(hex.press("Text", "value", "00").text()).contains("plain text would lose");
    assertThat(hex.press("Escaped", "value", "00 5c").textArea()).isEqualTo("\\x00\\\\");
  }

  @Test
  void aDeletionChecksForChangesAndCanBeRepeated() {
    client.put("delete/a", "one");
    Shown preview = open("delete", "delete/a");
    client.put("delete/a", "two");

    Shown conflict = preview.press("Delete");
    assertThat(conflict.text()).contains("The key has changed", "two");
    assertThat(value("delete/a")).isEqualTo("two");

    conflict.press("Delete");
    assertThat(conflict.press("Delete").text()).contains("Deleted");
    assertThat(entry("delete/a")).isNull();
  }

  @Test
  void aFolderIsRevertedUnlessItChangesAfterThePreview() {
    client.put("revert/kept", "old");
    long good = client.put("revert/deleted", "old").modIndex();
    client.delete("revert/deleted");
    client.put("revert/kept", "new");
    client.put("revert/created", "new");
    client.putWithTtl("revert/leased", "new", Duration.ofHours(1));
    Shown form = visitor.get("revert?prefix=revert/");
    assertThat(form.press("Preview", "to", "yesterday").text()).contains("is not an index");
    assertThat(form.press("Preview", "to", "9999999").text()).contains("is not an index from 1");
    assertThat(form.press("Preview", "to", "300d").text()).contains("do not know the index");
    Shown preview = form.press("Preview", "to", "" + good).finished();
    assertThat(preview.text()).contains("1 to create, 1 to update, 1 to delete", "Skipping 1 key");
    client.put("revert/kept", "newer");

    Shown conflict = preview.press("Revert 3 keys").finished();
    assertThat(conflict.text()).contains("not overwritten: revert/kept", "Nothing was changed");
    assertThat(entry("revert/deleted")).isNull();

    Shown second = conflict.press("Preview again").finished();
    second.press("Revert 3 keys");
    Shown done = second.press("Revert 3 keys").finished();
    assertThat(done.text()).contains("Reverted 3 keys").doesNotContain("overwritten");
    assertThat(visitor.get("?prefix=revert/").rows()).containsExactly("deleted", "kept", "leased");
    assertThat(value("revert/kept")).isEqualTo("old");

    done.press("Undo…").finished().press("Revert 3 keys").finished();
    assertThat(value("revert/kept")).isEqualTo("newer");
  }

  @Tag("long")
  @Test
  void aLargeFolderIsDeletedInStepsAndOldOrCancelledPreviewsWriteNothing() {
    putAll(300, i -> "steps/" + i);
    Shown folder = visitor.get("?prefix=steps/");
    Shown cancelled = folder.press("Delete…").finished();
    cancelled.press("Cancel");
    assertThat(cancelled.press("Delete 300 keys").text()).contains("Nothing was changed");
    Shown preview = cancelled;
    for (int i = 0; i < Plans.MAX_PLANS; i++) {
      preview = folder.press("Delete…").finished();
    }
    assertThat(cancelled.press("Delete 300 keys").text()).contains("replaced by newer ones");
    assertThat(preview.text()).contains("not atomic", "and 250 more keys");
    client.put("steps/7", "changed");

    assertThat(preview.press("Delete 300 keys").finished().text()).contains("Deleted 299 keys");
    assertThat(visitor.get("?prefix=steps/").rows()).containsExactly("7");
  }

  @Test
  void everyShapeOfKeyIsReachable() {
    List.of("shape", "shape/", "shape//", "shape//a", "shape/b", "shape/b/c", "/shape/d", "/")
        .forEach(key -> client.put(key, "v"));

    assertThat(rows(visitor.get("").pages("Next"))).contains("/", "/shape/", "shape", "shape/");
    assertThat(visitor.get("?prefix=shape/").rows())
        .containsExactly("(empty name)", "/", "b", "b/");
    assertThat(visitor.get("?prefix=shape//").rows()).containsExactly("(empty name)", "a");
    assertThat(visitor.get("go?to=shap").rows()).containsExactly("shape", "shape/");
    assertThat(visitor.get("go?to=shape/b/c").address).hasQuery("key=shape/b/c");
  }

  @Test
  void goingToANamePrefersWhatIsLiveAndLinksToWhatIsDeleted() {
    List.of("go/db/a", "go/db2/a", "go/web", "go/web/a").forEach(key -> client.put(key, "v"));
    List.of("go/db/a", "go/web").forEach(client::delete);

    assertThat(visitor.get("go?to=go/db").address).hasQuery("prefix=go/db/");
    assertThat(visitor.get("go?to=go/db").text()).contains("deleted");
    Shown live = visitor.get("go?to=go/web");
    assertThat(live.rows()).containsExactly("web/");
    assertThat(live.text()).contains("History of the deleted key go/web");
  }

  @Test
  void pagesCoverAFolderInBothDirections() {
    putAll(120, i -> "paging/%03d%s".formatted(i, i % 2 == 0 ? "" : "/x"));
    putAll(300, i -> "paging/049/" + i);
    List<String> names =
        IntStream.range(0, 120)
            .mapToObj(i -> "%03d%s".formatted(i, i % 2 == 0 ? "" : "/"))
            .toList();

    List<Shown> forward = visitor.get("?prefix=paging/").pages("Next");
    List<Shown> backward = new ArrayList<>(forward.getLast().pages("Previous"));
    Collections.reverse(backward);

    assertThat(rows(forward)).isEqualTo(names);
    assertThat(rows(backward)).isEqualTo(names);
    assertThat(forward).allMatch(page -> page.rows().size() <= FolderPage.ROWS);
    // The node adds up a large folder in the background.
    await()
        .pollDelay(Duration.ZERO)
        .atMost(Visitor.PATIENCE)
        .until(() ->
            visitor
                .get("?prefix=paging/&from=049")
                .text()
                .contains("049/ 301 keys 4.3 KiB 050 v 1 B"));
  }

  @Test
  @Tag("long")
  void theHistoryListsEveryWriteNewestFirstAcrossCrowdedAndQuietParts() {
    List<String> indexes = new ArrayList<>();
    indexes.add("" + client.put("past/k", "{\"a\":0,\"b\":1}").modIndex());
    putAll(24 * 128, i -> "past/bulk/" + i).forEach(index -> indexes.add(0, "" + index));
    indexes.add(0, "" + client.deleteRange(KeyRange.prefix("past/bulk/")).index());
    IntStream.range(0, 300)
        .mapToObj(i -> client.async().put("other", KvValue.of("v")))
        .toList()
        .forEach(Futures::on);
    indexes.add(0, "" + client.put("past/k", "{\"a\":2,\"b\":1}").modIndex());

    List<Shown> pages = visitor.get("history?prefix=past/").pages("Older");

    assertThat(pages.stream().flatMap(page -> page.all(">Index (\\d+)").stream()))
        .isEqualTo(indexes);
    assertThat(pages.get(0).all("<del[^>]*>(.*)</del>").get(0))
        .isEqualTo("  \"a\": <mark>0</mark>,");
    assertThat(pages).anyMatch(page -> page.text().contains("and at least 1,998 more keys"));
  }

  @Test
  void aLivePageLearnsOfItsOwnChangesOnly() {
    String poll = visitor.get("?prefix=live/").all("data-poll=\"([^\"]*)").get(0);
    long elsewhere = client.put("elsewhere", "v").modIndex();
    String next = visitor.get(poll).html;
    assertThat(Long.parseLong(next.replace("poll?prefix=live/&since=", "")))
        .isGreaterThanOrEqualTo(elsewhere);

    client.put("live/a", "v");
    assertThat(visitor.get(next).html).isEqualTo("changed");
  }

  @Tag("long")
  @Test
  void locksAreFoundAmongManyKeysWithTheirQueuesInOrderOfArrival() {
    putAll(3 * LocksPage.LISTED_KEYS, i -> "zoo/" + i);
    List<String> arrivals = new ArrayList<>();
    for (int i = 0; i < 4 + LocksPage.LOCKS; i++) {
      long lease = Futures.on(client.leases().grant(Duration.ofHours(1))).leaseId();
      arrivals.add(Long.toHexString(lease));
      String key = (i < 4 ? "zoo/2000/lock/" : "zoo/29" + (10 + i) + "/") + arrivals.get(i);
      client.put(key, KvValue.of("worker-" + i), new Lifetime.OfLease(lease), WriteOptions.DEFAULT);
    }
    client.putWithTtl("zoo/1000/no-lock", "v", Duration.ofHours(1));

    List<Shown> pages = visitor.get("locks").pages("Continue");

    assertThat(pages.stream().flatMap(page -> page.all("<td><a [^>]*>(\\w+)").stream()))
        .isEqualTo(arrivals);
    assertThat(pages)
        .anyMatch(page -> page.text().contains("zoo/2000/lock/ held by worker-0, 3 waiting"));
    client.deleteRange(KeyRange.prefix("zoo/"));
  }

  @Test
  void theBusiestClientsAreListed() {
    await()
        .pollDelay(Duration.ZERO)
        .atMost(Visitor.PATIENCE)
        .untilAsserted(() -> {
          client.put("busy/key", "v");
          assertThat(visitor.get("clients").text()).contains("on 1 node", "127.0.0.1");
        });
  }
}
