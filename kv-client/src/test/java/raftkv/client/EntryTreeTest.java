package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class EntryTreeTest {
  private static final Comparator<String> BYTEWISE =
      Comparator.comparing(Keys::toBytes, Arrays::compareUnsigned);

  @Test
  void behavesLikeASortedMapAndLeavesOlderTreesUnchanged() {
    Random random = new Random(1);
    EntryTree tree = EntryTree.EMPTY;
    TreeMap<String, KvEntry> model = new TreeMap<>(BYTEWISE);
    for (int index = 1; index <= 300; index++) {
      EntryTree older = tree;
      TreeMap<String, KvEntry> olderModel = new TreeMap<>(model);
      for (int changes = random.nextInt(12); changes > 0; changes--) {
        String key = Keys.of(new byte[] {(byte) random.nextInt(256)});
        if (random.nextInt(300) < index) {
          tree = tree.without(key);
          model.remove(key);
        } else {
          tree = tree.with(entry(key, index));
          model.put(key, entry(key, index));
        }
        assertThat(tree.get(key)).isEqualTo(model.get(key));
      }
      List<WatchEvent> changes = new ArrayList<>();
      tree.diff(older, index, changes);

      assertThat(changes).isEqualTo(differences(olderModel, model, index));
      assertThat(tree.size()).isEqualTo(model.size());
      assertThat(entriesOf(tree)).isEqualTo(List.copyOf(model.values()));
      assertThat(entriesOf(older)).isEqualTo(List.copyOf(olderModel.values()));
    }
  }

  @Test
  void sortsByBytesAndNotByUtf16() {
    List<String> keys = List.of("z", "\uffff", "\ud83d\ude00", Keys.of(new byte[] {(byte) 0xff}));
    EntryTree tree = EntryTree.EMPTY;
    for (String key : keys) {
      tree = tree.with(entry(key, 1));
    }

    assertThat(tree).extracting(KvEntry::key).isEqualTo(keys);
  }

  /** A diff visits every node that the trees do not share, so it bounds what was copied too. */
  @Test
  void oneChangeAmongAHundredThousandKeysCopiesAndComparesFewNodes() {
    EntryTree tree = EntryTree.EMPTY;
    // In ascending order like a list, which is the worst case for an unbalanced tree.
    for (int i = 100_000; i < 200_000; i++) {
      tree = tree.with(entry("k" + i, 1));
    }
    Random random = new Random(1);
    for (int i = 0; i < 3_000; i++) {
      String key = "k" + (100_000 + 33 * i + random.nextInt(33));
      EntryTree older = tree;
      tree =
          switch (i % 3) {
            case 0 -> tree.with(entry(key, 2));
            case 1 -> tree.with(entry(key + "+", 2));
            default -> tree.without(key);
          };
      List<WatchEvent> changes = new ArrayList<>();

      assertThat(tree.diff(older, 2, changes)).isLessThan(100);
      assertThat(changes).hasSize(1);
    }
    assertThat(tree.size()).isEqualTo(100_000);
  }

  private static List<WatchEvent> differences(
      Map<String, KvEntry> before, Map<String, KvEntry> after, long index) {
    TreeSet<String> keys = new TreeSet<>(BYTEWISE);
    keys.addAll(before.keySet());
    keys.addAll(after.keySet());
    return keys.stream()
        .filter(key -> !Objects.equals(before.get(key), after.get(key)))
        .map(key -> new WatchEvent(key, index, after.get(key), before.get(key)))
        .toList();
  }

  private static List<KvEntry> entriesOf(EntryTree tree) {
    return new CacheView(1, tree).stream().toList();
  }

  private static KvEntry entry(String key, long index) {
    return new KvEntry(key, KvValue.of("v"), 1, index, index);
  }
}
