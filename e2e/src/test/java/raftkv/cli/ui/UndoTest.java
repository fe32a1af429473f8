package raftkv.cli.ui;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.ui.Visitor.Shown;
import raftkv.client.KvValue;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;

/** The buttons that take back a write must leave all other writes alone. */
class UndoTest extends SharedBrowser {
  /** Presses the button of that write in the history of all keys. */
  private static Shown undo(long index) {
    return visitor.get("history?before=" + (index + 1)).press("Undo this write…").finished();
  }

  @Test
  void undoingAWriteKeepsLaterOnes() {
    client.put("one/updated", "old");
    client.put("one/deleted", "old");
    Txn mistake =
        Txn.of(
            TxnOperation.put("one/updated", "bad"),
            TxnOperation.put("one/again", "bad"),
            TxnOperation.put("one/created", "bad"),
            TxnOperation.delete("one/deleted"));
    long index = client.txn(mistake).index();
    client.put("one/other", "later");
    client.put("one/again", "later");

    Shown preview = undo(index);
    assertThat(preview.text())
        .contains(
            "Undo the write at index " + index,
            "1 to create, 1 to update, 1 to delete",
            "Skipping 1 key that changed again later one/again");
    assertThat(preview.press("Revert 3 keys").finished().html).doesNotContain("notice good");

    assertThat(client.get("one/created").found()).isFalse();
    assertThat(value("one/updated")).isEqualTo(value("one/deleted")).isEqualTo("old");
    assertThat(value("one/other")).isEqualTo(value("one/again")).isEqualTo("later");
  }

  @Test
  void writesCanBeUndoneOneAfterTheOtherButNotOverAConflict() {
    client.put("steps", "1");
    long second = client.put("steps", "2").modIndex();
    long third = client.put("steps", "3").modIndex();
    assertThat(undo(third).press("Revert 1 key").finished().html).contains("notice good");
    assertThat(undo(third).text()).contains("Nothing to revert").doesNotContain("Skipping");
    Shown preview = undo(second);
    client.put("steps", "2");

    Shown conflict = preview.press("Revert 1 key").finished();
    assertThat(conflict.text()).contains("changed after the preview");
    conflict.press("Preview again").finished().press("Revert 1 key").finished();

    assertThat(value("steps")).isEqualTo("1");
  }

  @Test
  void aRevertsConflictAlsoNamesOtherChangedKeysOnce() {
    long good = client.put("beside/a", "good").modIndex();
    client.put("beside/a", "bad");
    Shown preview = visitor.post("plan", "prefix=beside/&to=" + good).finished();
    client.put("beside/a", "theirs");
    client.put("beside/b", "theirs");

    assertThat(preview.press("Revert 1 key").finished().text())
        .contains("2 keys changed after the preview", "overwritten: beside/a, beside/b Nothing");
  }

  @ParameterizedTest
  @CsvSource({"50, 50 keys changed, false", "51, At least 51 keys, true", "99, At least 51, true"})
  void anUndoNamesAtMostFiftyOtherKeys(int count, String title, boolean isCut) {
    String folder = "many" + count + "/";
    long index = client.put(folder + "mistake", "bad").modIndex();
    Shown preview = visitor.post("plan", "prefix=" + folder + "&undo=" + index).finished();
    client.txn(
        Txn.of(
            IntStream.range(0, count)
                .mapToObj(i -> TxnOperation.put(folder + i, "v"))
                .toArray(TxnOperation[]::new)));

    String result = preview.press("Revert 1 key").finished().text();

    assertThat(result).contains(title, "Reverted 1 key");
    assertThat(result.contains(", …")).isEqualTo(isCut);
  }

  @Tag("long")
  @Test
  void undoingALargeDeletionKeepsLaterWrites() {
    IntStream.range(0, 200)
        .mapToObj(i -> client.async().put("large/" + i, KvValue.of("v")))
        .toList()
        .forEach(Futures::on);
    Shown preview = visitor.get("?prefix=large/").press("Delete…").finished();
    Shown deleted = preview.press("Delete 200 keys").finished();
    client.put("large/new", "later");
    client.put("large/7", "later");

    deleted.press("Undo…").finished().press("Revert 199 keys").finished();

    assertThat(value("large/0")).isEqualTo(value("large/99")).isEqualTo("v");
    assertThat(value("large/new")).isEqualTo(value("large/7")).isEqualTo("later");
  }

  @Test
  void aLeasedKeyIsSkippedAndACompactedWriteIsRefused() {
    long leased = client.putWithTtl("leased", "v", Duration.ofHours(1)).modIndex();
    assertThat(undo(leased).text())
        .contains("All differences are skipped", "Skipping 1 key with a lease");

    client.put("compacted", "old");
    long index = client.put("compacted", "new").modIndex();
    Futures.on(client.cluster().compact(client.put("newer", "v").modIndex()));

    assertThat(visitor.post("plan", "undo=" + index).finished().text())
        .contains("That state has been compacted");
    assertThat(visitor.post("plan", "undo=99999999").status).isEqualTo(400);
  }
}
