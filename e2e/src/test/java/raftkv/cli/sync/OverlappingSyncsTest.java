package raftkv.cli.sync;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.History;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.ReadMode;
import raftkv.client.WatchEvent;
import raftkv.client.WatchOptions;
import raftkv.testing.KvCluster;

/**
 * Random syncs, undos, deletes and leased puts on nested prefixes. More of them run between each
 * sync's plan and its write, so a seed always gives the same interleaving. The store's history is
 * the judge:
 *
 * <ul>
 *   <li>If a sync exits with 0, the prefix equalled its source at an index during the command.
 *   <li>If it wrote, it printed an undo that returns to the state before its first write.
 * </ul>
 *
 * <p>{@code -Drandom.seed} is the first seed, and {@code -Drandom.runs} their number.
 */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OverlappingSyncsTest {
  private static final List<String> PREFIXES = List.of("", "a/", "a/b/");
  private static final List<String> KEYS = List.of("x", "a/x", "a/y", "a/b/x", "a/b/y", "a/b/z");
  private static final int STEPS = 14;
  private static final int MAX_DEPTH = 2;

  /** Stands for the value of a key with a lease. */
  private static final String LEASED = "leased";

  private static KvCluster cluster;

  private record Undo(String command, String prefix, long index) {}

  private final KvClient client = cluster.client();
  private final List<Undo> undos = new ArrayList<>();

  /** The state after each index that changed it. */
  private final NavigableMap<Long, Map<String, String>> states = new TreeMap<>();

  @TempDir Path directory;
  private Random random;
  private String root;

  @BeforeAll
  static void start() {
    cluster = KvCluster.start(1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  static LongStream seeds() {
    long first = Long.getLong("random.seed", 1);
    return LongStream.range(first, first + Integer.getInteger("random.runs", 4));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void successMeansTheSourceAndEveryWriteHasItsUndo(long seed) {
    random = new Random(new Random(seed).nextLong());
    root = "seed" + seed + "/";
    states.put(client.count(root, ReadMode.LINEARIZABLE).by().appliedIndex(), Map.of());
    for (int i = 0; i < STEPS; i++) {
      step(0);
    }
    while (!undos.isEmpty()) {
      undo();
    }
  }

  private void step(int depth) {
    int choice = random.nextInt(10);
    if (choice < (depth == 0 ? 7 : 2)) {
      sync(depth);
    } else if (choice == 7) {
      client.putWithTtl(root + pick(KEYS), "1", Duration.ofHours(1));
    } else if (choice == 8 && !undos.isEmpty()) {
      undo();
    } else if (choice == 9) {
      RacingCli.inScript(cluster, "del --prefix " + root + pick(PREFIXES), "", () -> {});
    } else {
      client.delete(root + pick(KEYS));
    }
  }

  private void sync(int depth) {
    String prefix = root + pick(PREFIXES);
    long start = readHistory();
    Map<String, String> source = sourceFor(prefix);
    String option = pick(List.of("", "", " --keep", " --replace-leased"));
    String command = "sync " + prefix + " --from " + fileOf(source, prefix) + option;
    Set<Long> othersWrites = new TreeSet<>();
    Runnable others = () -> othersWrites.addAll(interfere(depth));

    Call call =
        random.nextInt(3) == 0
            ? RacingCli.atTerminal(cluster, command, others)
            : RacingCli.inScript(cluster, command + " --yes", "", others);

    readHistory();
    String story = command + " of " + source + ":\n" + call.out() + call.err();
    assertThat(call.code()).as(story).isIn(ExitCode.DONE, ExitCode.NOT_MET);
    if (call.code() == ExitCode.DONE) {
      assertThat(states.tailMap(start, true).values())
          .as(story)
          .anyMatch(state ->
              option.equals(" --keep")
                  ? state.entrySet().containsAll(source.entrySet())
                  : permanent(state, prefix).equals(source));
    }
    states.tailMap(start, false).keySet().stream()
        .filter(index -> !othersWrites.contains(index))
        .findFirst()
        .ifPresent(first -> {
          assertThat(RacingCli.undoOf(call)).as(story).endsWith(" --to " + (first - 1));
          undos.add(new Undo(RacingCli.undoOf(call), prefix, first - 1));
        });
  }

  /** Takes a few steps, and returns the indexes at which they wrote. */
  private Set<Long> interfere(int depth) {
    long before = readHistory();
    for (int steps = depth < MAX_DEPTH ? random.nextInt(3) : 0; steps > 0; steps--) {
      step(depth + 1);
    }
    return states.subMap(before, false, readHistory(), true).keySet();
  }

  /** Mostly keeps the stored values: no condition sees the deletion of an unchanged key. */
  private Map<String, String> sourceFor(String prefix) {
    Map<String, String> stored = permanent(now(), prefix);
    Map<String, String> source = new TreeMap<>();
    while (source.isEmpty()) {
      for (String name : KEYS) {
        String key = root + name;
        if (key.startsWith(prefix) && random.nextInt(5) > 0) {
          String other = Integer.toString(random.nextInt(3));
          source.put(key, random.nextInt(4) == 0 ? other : stored.getOrDefault(key, other));
        }
      }
    }
    return source;
  }

  private void undo() {
    Undo undo = undos.remove(random.nextInt(undos.size()));
    readHistory();
    Map<String, String> before = now();
    Map<String, String> target = states.floorEntry(undo.index).getValue();

    Call call = RacingCli.inScript(cluster, undo.command, "", () -> {});

    readHistory();
    boolean hasLeases = false;
    for (String name : KEYS) {
      String key = root + name;
      boolean isCovered = key.startsWith(undo.prefix);
      boolean isLeased = LEASED.equals(before.get(key)) || LEASED.equals(target.get(key));
      hasLeases |= isCovered && isLeased;
      assertThat(now().get(key))
          .as(key + " after " + undo)
          .isEqualTo((isCovered && !isLeased ? target : before).get(key));
    }
    assertThat(call.code()).as(call.err()).isBetween(0, hasLeases ? 1 : 0);
    if (call.code() == ExitCode.DONE) {
      assertThat(permanent(now(), undo.prefix)).isEqualTo(permanent(target, undo.prefix));
    }
  }

  /** Adds the new states, and returns the index of the latest. */
  private long readHistory() {
    long last = client.count(root, ReadMode.LINEARIZABLE).by().appliedIndex();
    WatchOptions from = WatchOptions.from(states.lastKey() + 1);
    try (History history = client.history(KeyRange.prefix(root), from, last)) {
      for (WatchEvent event = history.next(); event != null; event = history.next()) {
        Map<String, String> state = new TreeMap<>(now());
        KvEntry entry = event.entry();
        if (entry == null) {
          state.remove(event.key());
        } else {
          state.put(event.key(), entry.leaseId() == 0 ? entry.value().toText() : LEASED);
        }
        states.put(event.index(), state);
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    return states.lastKey();
  }

  private Map<String, String> now() {
    return states.lastEntry().getValue();
  }

  private static Map<String, String> permanent(Map<String, String> state, String prefix) {
    return state.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(prefix) && !entry.getValue().equals(LEASED))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private Path fileOf(Map<String, String> source, String prefix) {
    try {
      return Files.write(
          Files.createTempFile(directory, "source", ".properties"),
          source.entrySet().stream().map(e -> e.toString().substring(prefix.length())).toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
