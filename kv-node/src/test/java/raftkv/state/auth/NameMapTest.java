package raftkv.state.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class NameMapTest {
  @Test
  void agreesWithATreeMapAndLeavesEarlierVersionsUnchanged() {
    Random random = new Random(1);
    TreeMap<String, Integer> model = new TreeMap<>();
    NameMap<Integer> map = new NameMap<>();
    List<NameMap<Integer>> versions = new ArrayList<>();
    List<List<Integer>> expected = new ArrayList<>();

    for (int step = 0; step < 10_000; step++) {
      String name = "n" + random.nextInt(200);
      assertThat(map.get(name)).isEqualTo(model.get(name));
      int putPercent = step / 1_000 % 2 == 0 ? 80 : 2;
      if (random.nextInt(100) < putPercent) {
        map = map.with(name, step);
        model.put(name, step);
      } else {
        map = map.without(name);
        model.remove(name);
      }
      assertThat(map.size()).isEqualTo(model.size());
      versions.add(map);
      expected.add(List.copyOf(model.values()));
    }

    for (int step = 0; step < versions.size(); step++) {
      assertThat(versions.get(step).values()).isEqualTo(expected.get(step));
    }
  }
}
