package raftkv.cli.ui;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.cli.CallFixture;
import raftkv.cli.common.cluster.Futures;
import raftkv.client.ClientConfig;
import raftkv.client.FateResult.Fate;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.client.Lifetime;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.WriteOptions;
import raftkv.e2e.cluster.Link;
import raftkv.e2e.cluster.Waiting;
import raftkv.testing.KvCluster;

/** The key browser in a real browser, which applies its own rules to forms, markup and scripts. */
@Tag("long")
class ChromiumTest extends SharedBrowser {
  private static Chromium tab;

  @BeforeAll
  static void start() throws IOException {
    Assumptions.assumeTrue(Chromium.isInstalled(), "there is no chromium on the PATH");
    // Not a @TempDir: Chromium's last processes may still write while it is deleted.
    Path profile = Files.createTempDirectory(Path.of("target"), "chromium").toAbsolutePath();
    tab = new Chromium(profile);
    tab.connect(profile);
    tab.open(visitor.links.get(1));
    tab.awaitText("There are no keys here");
  }

  @AfterEach
  void theScriptAndStyleWorked() {
    assertThat(tab.errors).isEmpty();
  }

  @AfterAll
  static void stop() {
    if (tab != null) {
      tab.close();
    }
  }

  private static void open(String link) {
    tab.open(visitor.root + link);
  }

  @Test
  void browsesByKeyboardAndFollowsChanges() {
    client.put("browse/db/settings", "{\"pool\":8}");
    open("");
    tab.press("/");
    tab.awaitValue("document.activeElement.name", "to");
    tab.type("[name=to]", "browse/");
    tab.pressToLeave("Enter");
    tab.awaitText("db/", "1 key");
    tab.press("j");

    client.put("browse/later", "arrived");
    tab.awaitText("arrived");

    tab.pressToLeave("Enter");
    tab.click("settings");
    tab.awaitText("\"pool\": 8");
    tab.click("Hex");
    tab.awaitText("7b 22 70 6f");
    tab.pressToLeave("u");
    tab.awaitValue("location.search", "?prefix=browse/db/");
  }

  @Test
  void anUnchangedSaveKeepsEveryByteAndTheLease() {
    long lease = Futures.on(client.leases().grant(Duration.ofHours(1))).leaseId();
    for (String sample : Samples.STRINGS) {
      String key = "same/" + sample;
      KvValue value = KvValue.of(Keys.toBytes(sample));
      client.put(key, value, new Lifetime.OfLease(lease), WriteOptions.DEFAULT);

      open(Place.key(key).link("edit"));
      tab.click("Preview");
      tab.click("Save");

      assertThat(tab.evaluate("document.images.length")).isEqualTo("0");
      assertThat(client.get(key).entry())
          .extracting(KvEntry::value, KvEntry::leaseId, KvEntry::version)
          .containsExactly(value, lease, 2L);
    }
  }

  @Test
  void createsAndEditsThroughAConflict() {
    open("edit?prefix=edit/");
    tab.type("#key", "edit/motd");
    tab.type("#value", "first\nline");
    tab.click("Preview");
    tab.click("Save");
    assertThat(value("edit/motd")).isEqualTo("first\nline");

    tab.click("Edit");
    assertThat(asksBeforeLeaving()).isFalse();
    tab.type("#value", "\nmine");
    assertThat(asksBeforeLeaving()).isTrue();
    tab.click("Preview");
    assertThat(asksBeforeLeaving()).isTrue();
    client.put("edit/motd", "theirs");
    tab.click("Save");
    tab.awaitText("changed while you were editing", "theirs");
    assertThat(value("edit/motd")).isEqualTo("theirs");

    tab.click("Overwrite");
    assertThat(value("edit/motd")).isEqualTo("\nmine");
  }

  @Test
  void anEditThatTheBrowserRestoresStillConflicts() {
    client.put("back", "old");
    open("edit?key=back");
    tab.type("#value", "mine");
    tab.click("Preview");
    client.put("back", "theirs");

    tab.goBack();
    tab.awaitValue("document.querySelector('#value').value", "mine");
    assertThat(asksBeforeLeaving()).isTrue();
    tab.click("Preview");

    tab.awaitText("changed while you were editing", "theirs");
    assertThat(tab.evaluate("!!document.querySelector('#save')")).isEqualTo("false");
    assertThat(value("back")).isEqualTo("theirs");
  }

  @Test
  void aReloadedEditorOrPreviewStillConflicts() {
    client.put("reload", "old");
    open("edit?key=reload");
    client.put("reload", "theirs");
    tab.reload();
    tab.type("#value", "mine");
    tab.click("Preview");
    tab.awaitText("changed while you were editing", "theirs");

    open("edit?key=reload");
    tab.type("#value", "mine");
    tab.click("Preview");
    client.put("reload", "theirs again");
    tab.reload();

    tab.awaitText("changed while you were editing", "theirs again");
    assertThat(tab.evaluate("!!document.querySelector('#save')")).isEqualTo("false");
    assertThat(tab.evaluate("document.querySelector('#value').value")).isEqualTo("mine");
  }

  @Test
  void ofTwoTabsThatEditOneKeyTheSecondToSaveHasAConflict() {
    client.put("tabs", "old");
    String first = tab.currentTab();
    open("edit?key=tabs");
    tab.type("#value", "first");
    tab.click("Preview");
    tab.openTab();
    open("edit?key=tabs");
    tab.type("#value", "second");
    tab.click("Preview");
    tab.click("Save");
    tab.closeTabAndSwitchTo(first);

    tab.click("Save");

    tab.awaitText("changed while you were editing", "second");
    assertThat(value("tabs")).isEqualTo("second");
  }

  @Test
  void theLabelSaysThatASelectionPausesUpdates() {
    String label = "document.querySelector('#live').textContent";
    client.put("select", "before");
    open("key?key=select");
    tab.evaluate("getSelection().selectAllChildren(document.querySelector('pre'))");
    tab.awaitValue(label, "Paused");
    client.put("select", "after");

    tab.evaluate("document.querySelector('#live').click()");

    tab.awaitText("after");
    tab.awaitValue(label, "Live");
  }

  @Test
  void aPageThatGetsNoResponseIsNotLive() {
    open("key?key=silent");

    tab.evaluate("window.fetch = () => new Promise(() => {})");

    tab.awaitValue("document.querySelector('#live').textContent", "Disconnected");
  }

  @Test
  void aPageThatIsNotLiveStillFollowsTheHealth() throws IOException {
    String health = "document.querySelector('#cluster').innerText";
    try (Visitor stopping = new Visitor(client)) {
      tab.open(stopping.root + "edit");
      tab.awaitValue(health, "Healthy");
    }
    tab.awaitValue(health, "Health unknown");
  }

  @Test
  void aSearchTakesItsStepsByItself() {
    for (int i = 0; i <= SearchPage.MAX_STEP_KEYS; i += 100) {
      putAll("hay/", i, i + 100, "");
    }
    client.put("hay/!needle", "");
    client.put("hay/~needle", "");
    assertThat(visitor.get(SearchPage.link("needle")).rows()).doesNotContain("hay/~needle");
    open("locks");
    tab.type("[name=to]", "needle");

    tab.pressToLeave("Enter");

    tab.awaitText("hay/!needle", "hay/~needle", "Found 2 in ");
    client.deleteRange(KeyRange.prefix("hay/"));
  }

  @Test
  void everyPageMasksASecretUntilItIsClicked() {
    long lease = Futures.on(client.leases().grant(Duration.ofHours(1))).leaseId();
    String lock = "token-refresh/" + Long.toHexString(lease);
    client.put(lock, KvValue.of("hunter2"), new Lifetime.OfLease(lease), WriteOptions.DEFAULT);
    client.put("db/password", "hunter2");
    for (String page : List.of("./?prefix=db/", "history?prefix=db/", "locks")) {
      open(page);
      reveal("hunter2");
    }
    open("?prefix=db/");
    tab.click("Delete…");
    reveal("hunter2");
    open("delete?key=db/password");
    reveal("hunter2");
    open("edit?key=db/password");
    tab.awaitText("Show");
    assertThat(tab.evaluate("document.querySelector('#value').checkVisibility()"))
        .isEqualTo("false");
    tab.evaluate("document.querySelector('summary').click()");
    tab.awaitValue("document.querySelector('[name=revealed]').value", "1");
    tab.type("#value", "hunter3");
    tab.click("Preview");
    tab.awaitText("hunter2", "hunter3");
    tab.click("Save");
    reveal("hunter3");

    client.put("db/password", "hunter4");
    tab.awaitText("hunter4");
    Futures.on(client.leases().revoke(lease));
  }

  private static void reveal(String secret) {
    tab.awaitText("Show");
    assertThat(tab.evaluate("document.body.innerText")).doesNotContain(secret);
    tab.evaluate("document.querySelector('summary').click()");
    tab.awaitText(secret);
  }

  private static boolean asksBeforeLeaving() {
    return tab.evaluate("dispatchEvent(new Event('beforeunload', {cancelable: true}))")
        .equals("false");
  }

  @Test
  void theShortcutForSavingDoesNotOverwriteAConflictingChange() {
    client.put("shortcut", "old");
    open("edit?key=shortcut");
    client.put("shortcut", "theirs");
    tab.pressControlEnterToLeave();
    tab.awaitText("changed while you were editing");

    tab.pressControlEnterToLeave();
    assertThat(value("shortcut")).isEqualTo("theirs");

    tab.pressControlEnterToLeave();
    assertThat(value("shortcut")).isEqualTo("old");
  }

  @Test
  void aLiveUpdateNeverShowsAValueAsMarkup() {
    client.put("markup", "<main><h1>injected</h1></main>");
    open("locks");

    tab.evaluate("history.replaceState(null, '', 'download?key=markup')");

    tab.awaitValue("document.querySelector('#live').textContent", "Disconnected");
    tab.awaitText("Locks and elections");
  }

  @Test
  void deletesAndReverts() {
    client.put("undo/a", "precious");
    client.put("undo/b", "too");
    open("key?key=undo/a");
    tab.click("Delete…");
    tab.awaitText("precious");
    tab.click("Delete");
    assertThat(client.get("undo/a").found()).isFalse();
    tab.click("History");
    tab.click("Revert to before this…");
    tab.click("Revert 1 key");
    tab.awaitText("Reverted 1 key");
    assertThat(value("undo/a")).isEqualTo("precious");

    open("?prefix=undo/");
    tab.click("Delete…");
    tab.click("Delete 2 keys");
    tab.awaitText("Deleted 2 keys");
    tab.click("Undo…");
    tab.click("Revert 2 keys");
    tab.awaitText("Reverted 2 keys");
    assertThat(value("undo/b")).isEqualTo("too");
  }

  private static long putAll(String prefix, int from, int to, String value) {
    Stream<TxnOperation> puts =
        IntStream.range(from, to).mapToObj(k -> TxnOperation.put(prefix + k, value));
    return client.txn(Txn.of(puts.toArray(TxnOperation[]::new))).index();
  }

  @Test
  void aFoldersRevertListsWhatChangedAfterItsPreview() {
    putAll("mix/", 0, 12, "good");
    putAll("mix/", 0, 12, "bad");
    open("history?prefix=mix/");
    tab.click("Revert to before this…");
    tab.awaitText("12 to update");
    client.put("mix/theirs", "deployed");
    client.putWithTtl("mix/heartbeat", "up", Duration.ofHours(1));

    tab.click("Revert 12 keys");

    tab.awaitText("1 key changed after the preview", "mix/theirs", "Reverted 12 keys");
    assertThat(tab.evaluate("!!document.querySelector('main .notice.good')")).isEqualTo("false");
    assertThat(value("mix/11")).isEqualTo("good");
    tab.click("Preview again");
    tab.click("Revert 1 key");
    tab.awaitValue("document.querySelector('main .notice.good')?.innerText", "Reverted 1 key");
  }

  @Test
  void theHistoryShowsAHugeWriteAtOnceAndLinksToAllItsKeys() {
    for (int i = 1_000; i < 8_680; i += 128) {
      putAll("huge/", i, i + 128, "v");
    }
    long index = client.deleteRange(KeyRange.prefix("huge/")).index();
    IntStream.range(0, 200)
        .mapToObj(i -> client.async().put("quiet", KvValue.of("v")))
        .toList()
        .forEach(Futures::on);

    open("history?prefix=huge/");

    assertThat(tab.evaluate("document.querySelector('main').innerText")).contains("Index " + index);
    tab.click("and at least 1,998 more keys");
    tab.awaitText("huge/1000", "huge/1049");
    tab.click("and at least 1,951 more keys");
    tab.awaitText("huge/1050", "huge/1099");
    open("history?prefix=huge/&skip=7650&index=" + index);
    tab.awaitText("huge/8650", "huge/8679");
    assertThat(tab.evaluate("document.querySelector('main').innerText")).doesNotContain("more key");
  }

  @Test
  void goOpensTheHistoryOfADeletedKeyOrFolder() {
    client.put("gone/db", "precious");
    client.delete("gone/db");
    client.put("g/db2", "similar");
    client.put("g/db", "precious");
    client.delete("g/db");
    for (String name : List.of("gone/db", "gone/", "g/db")) {
      open("locks");
      tab.type("[name=to]", name);

      tab.pressToLeave("Enter");

      tab.awaitText("deleted", "precious", "Revert to before this…");
    }
  }

  @Test
  void onAFullStoreAPreviewKeepsItsPromise() throws IOException {
    try (KvCluster full = Visitor.patientCluster().nodes(1).start();
        Visitor other = new Visitor(full.client());
        CallFixture cli = new CallFixture()) {
      full.client().put("app/config", "good");
      full.client()
          .txn(
              Txn.of(
                  TxnOperation.put("app/config", "bad"),
                  TxnOperation.put("app/junk", "x".repeat(1 << 20))));
      cli.call(Map.of("KV_ENDPOINTS", full.endpoint(1)), "limits", "--data-quota", "1MiB");
      tab.open(other.root + "history?prefix=app/");
      tab.click("Revert to before this…");
      tab.awaitText("in one transaction");

      tab.click("Revert 2 keys");

      tab.awaitText("STORE_FULL", "Nothing was changed");
      assertThat(full.client().get("app/junk").found()).isTrue();
      tab.click("Delete first, to make room…");
      tab.awaitText("not atomic");
      tab.click("Revert 2 keys");
      tab.awaitText("Reverted 2 keys");
      assertThat(full.client().get("app/config").entry().value().toText()).isEqualTo("good");
      open("locks");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"APPLIED", "NOT_APPLIED", "EXPIRED"})
  void afterAnUnknownOutcomeUndoTakesBackOnlyWhatWasWritten(Fate fate) throws IOException {
    boolean isApplied = fate != Fate.NOT_APPLIED;
    String folder = "unknown-" + fate + "/";
    putAll(folder, 0, 2, "precious");
    AtomicBoolean isArmed = new AtomicBoolean();
    try (Link link = new Link(CLUSTER.cluster().port(1))) {
      Runnable fault = isApplied ? link::loseResponses : link::loseRequests;
      ClientConfig config =
          ClientConfig.of(List.of("127.0.0.1:" + link.port()))
              .withTimeout(Duration.ofSeconds(5))
              .withTrace(line -> {
                if (line.startsWith("Txn copy") && isArmed.getAndSet(false)) {
                  fault.run();
                }
              });
      try (KvClient remote = KvClient.connect(config);
          Visitor other = new Visitor(remote)) {
        tab.open(other.root + "?prefix=" + folder);
        tab.click("Delete…");
        tab.awaitText("2 to delete");
        isArmed.set(true);
        tab.click("Delete 2 keys");
        tab.awaitText("The write may have been applied");
        assertThat(mainText()).doesNotContain("Deleted", "Nothing");
        assertThat(client.get(folder + 0).found()).isNotEqualTo(isApplied);
        link.reset();
        client.put(folder + "theirs", "later");
        client.put(folder + 1, "later");
        Waiting.eventually("a connection").ignoreExceptions().until(() -> remote.get("a") != null);

        undo(fate, remote);
      }
    }
    assertThat(client.get(folder + 0).found()).isEqualTo(fate != Fate.EXPIRED);
    assertThat(value(folder + 1)).isEqualTo(value(folder + "theirs")).isEqualTo("later");
  }

  private static void undo(Fate fate, KvClient remote) {
    if (fate == Fate.EXPIRED) {
      // These push the transaction out of its session's window.
      IntStream.range(0, 130).forEach(i -> remote.put("unknown-filler", "v"));
    }
    tab.click("Undo…");
    switch (fate) {
      case APPLIED -> {
        tab.awaitText("1 to create, in one", "Skipping 1 key that changed again later");
        tab.click("Revert 1 key");
        tab.awaitText("Reverted 1 key");
      }
      case EXPIRED -> tab.awaitText("Nothing to revert", "no longer knows its outcome");
      default -> tab.awaitText("Nothing to revert", "It was not applied, and never will be");
    }
    if (fate != Fate.APPLIED) {
      String plan = tab.evaluate("location.href");
      tab.click("Cancel");
      tab.open(plan);
      assertThat(mainText()).doesNotContain("Preview again");
    }
    open("locks");
  }

  private static String mainText() {
    return tab.evaluate("document.querySelector('main').innerText");
  }

  @Test
  void anUndoNamesOtherKeysThatChangedAfterItsPreview() {
    putAll("deploy/", 0, 2, "good");
    putAll("deploy/", 0, 2, "bad");
    open("history?prefix=deploy/");
    tab.click("Undo this write…");
    tab.awaitText("2 to update");
    client.put("deploy/0", "bad");
    client.put("deploy/theirs", "1");

    tab.click("Revert 2 keys");

    tab.awaitText("2 keys changed after the preview", "deploy/0, deploy/theirs", "Nothing was");
    tab.click("Preview again");
    tab.awaitText("2 to update");
    client.put("deploy/theirs", "2");
    client.put("deploy/theirs", "3");
    client.putWithTtl("deploy/heartbeat", "up", Duration.ofHours(1));

    tab.click("Revert 2 keys");

    tab.awaitText("1 key changed after the preview", "deploy/theirs", "Reverted 2 keys");
    assertThat(tab.evaluate("!!document.querySelector('main .notice.good')")).isEqualTo("false");
    assertThat(mainText()).doesNotContain("Preview again");
    assertThat(value("deploy/0")).isEqualTo("good");
  }

  @Test
  void noPageIsWiderThanAPhone() {
    String key = "wide/" + "k".repeat(300);
    client.put(key, "v".repeat(300));
    tab.call(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", 360, "height", 700, "deviceScaleFactor", 1, "mobile", false));
    for (String page :
        List.of(
            "?prefix=wide/",
            "key?view=hex&key=" + key,
            "edit?key=" + key,
            "history?key=" + key,
            "history?prefix=wide/",
            "search?to=kkk")) {
      open(page);
      assertThat(tab.evaluate("document.documentElement.scrollWidth <= 360"))
          .as(page)
          .isEqualTo("true");
    }
    tab.call("Emulation.clearDeviceMetricsOverride", Map.of());
  }
}
