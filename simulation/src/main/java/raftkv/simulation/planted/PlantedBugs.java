package raftkv.simulation.planted;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.Scenario;

/**
 * Plants the bugs of {@code simulation/bugs}, one at a time, and runs seeds until a checker detects
 * each: {@code [NAME...] [--jobs N] [--max-seeds N] [--table]}. The search begins at the bug's seed
 * in the {@link BugTable}, which {@code --table} updates. It has to run in the root of the source
 * tree. Exit code 1: a bug was not detected, and its file has no {@code open:} line. Exit code 2: a
 * bug no longer fits the sources or cannot run, its seed also fails without it, or a name matches
 * no bug.
 */
public final class PlantedBugs {
  private static final Path BUGS = Path.of("simulation/bugs");
  private static final Path TABLE = BUGS.resolve("README.md");
  private static final int MAX_SEEDS = 1_000;

  /** A bug that is marked open is expected to survive, so every run pays for all its seeds. */
  private static final int MAX_SEEDS_IF_OPEN = 30;

  private record Options(List<String> names, int jobs, int maxSeeds, boolean updatesTable) {
    static Options parse(String... arguments) {
      List<String> names = new ArrayList<>();
      int jobs = 1;
      int maxSeeds = MAX_SEEDS;
      boolean updatesTable = false;
      for (int i = 0; i < arguments.length; i++) {
        switch (arguments[i]) {
          case "--jobs" -> jobs = Integer.parseInt(arguments[++i]);
          case "--max-seeds" -> maxSeeds = Integer.parseInt(arguments[++i]);
          case "--table" -> updatesTable = true;
          default -> names.add(arguments[i]);
        }
      }
      return new Options(names, jobs, maxSeeds, updatesTable);
    }

    boolean selects(Bug bug) {
      return names.isEmpty() || names.stream().anyMatch(bug.name()::startsWith);
    }
  }

  private record Trial(Scenario scenario, long seed) {}

  private final Path root;
  private final Options options;
  private final BugTable table;
  private final Path scratch;
  private final Queue<BugResult> results = new ConcurrentLinkedQueue<>();

  /** The trials that have passed without a bug. Many bugs are caught by the same seed. */
  private final Set<Trial> passedControls = ConcurrentHashMap.newKeySet();

  private final long begunNanos = System.nanoTime();

  private PlantedBugs(Path root, Options options, BugTable table, Path scratch) {
    this.root = root;
    this.options = options;
    this.table = table;
    this.scratch = scratch;
  }

  /** Runs the selected bugs. */
  public static void main(String[] options) throws IOException, InterruptedException {
    Configurator.setRootLevel(Level.OFF);
    System.exit(run(Path.of(""), options));
  }

  /** Runs the selected bugs of the source tree at {@code root}, and returns the exit code. */
  static int run(Path root, String... arguments) throws IOException, InterruptedException {
    Options options = Options.parse(arguments);
    List<Bug> all = Bug.readAll(root.resolve(BUGS));
    for (String name : options.names()) {
      if (all.stream().noneMatch(bug -> bug.name().startsWith(name))) {
        System.err.println("no bug in " + BUGS + " has a name that begins with " + name);
        return 2;
      }
    }
    List<Bug> selected = all.stream().filter(options::selects).toList();
    BugTable table = new BugTable(root.resolve(TABLE), all);
    Path scratch = Files.createTempDirectory("planted");
    try {
      PlantedBugs run = new PlantedBugs(root, options, table, scratch);
      run.runAll(selected);
      return run.report(selected.size());
    } finally {
      delete(scratch);
    }
  }

  /** Each bug has its own thread, because thread-local variables keep the product loaded. */
  private void runAll(List<Bug> bugs) throws InterruptedException {
    Semaphore slots = new Semaphore(options.jobs());
    for (Bug bug : bugs) {
      slots.acquire();
      new Thread(() -> work(bug, slots), bug.name()).start();
    }
    slots.acquire(options.jobs());
  }

  private void work(Bug bug, Semaphore slots) {
    long begun = System.nanoTime();
    try {
      BugResult result = search(bug);
      System.out.println(result.line((System.nanoTime() - begun) / 1e9));
      if (options.updatesTable()) {
        table.update(result);
      }
      results.add(result);
    } catch (IOException | RuntimeException failure) {
      System.err.println(bug.name() + " has no result: " + failure);
    } finally {
      slots.release();
    }
  }

  private BugResult search(Bug bug) throws IOException {
    int maxSeeds =
        bug.open().isEmpty() ? options.maxSeeds() : Math.min(options.maxSeeds(), MAX_SEEDS_IF_OPEN);
    try (BuggyProduct planted = BuggyProduct.of(bug, root, scratch.resolve(bug.name()))) {
      return BugResult.search(
          bug,
          table.hint(bug),
          maxSeeds,
          seed -> planted.run(bug.scenario(), seed),
          seed -> runWithoutBug(bug.scenario(), seed));
    }
  }

  private @Nullable String runWithoutBug(Scenario scenario, long seed) {
    Trial trial = new Trial(scenario, seed);
    if (passedControls.contains(trial)) {
      return null;
    }
    String failure =
        SeedRun.run(
            scenario.level(),
            scenario.changesMembers(),
            scenario.hasUsers(),
            scenario.drillsRecovery(),
            seed);
    if (failure == null) {
      passedControls.add(trial);
    }
    return failure;
  }

  private int report(int planted) {
    List<BugResult> caught = results.stream().filter(BugResult::isCaught).toList();
    System.out.printf(
        Locale.ROOT,
        "%d bugs planted, %d caught, %d by another checker than expected, in %.0f s%n",
        planted,
        caught.size(),
        caught.stream().filter(result -> !result.isCaughtByExpectedChecker()).count(),
        (System.nanoTime() - begunNanos) / 1e9);
    if (results.size() < planted) {
      return 2;
    }
    return results.stream().anyMatch(BugResult::isMissed) ? 1 : 0;
  }

  private static void delete(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
