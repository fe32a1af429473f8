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
 * each. {@code simulation/plant} describes the options and exit codes. It has to run in the root of
 * the source tree.
 */
public final class PlantedBugs {
  private static final Path BUGS = Path.of("simulation/bugs");
  private static final Path TABLE = BUGS.resolve("README.md");
  private static final int MAX_SEEDS = 30;

  private record Options(
      List<String> names, int jobs, long firstSeed, int maxSeeds, boolean updatesTable) {
    static Options parse(String... arguments) {
      List<String> names = new ArrayList<>();
      int jobs = 1;
      long firstSeed = 1;
      int maxSeeds = MAX_SEEDS;
      boolean updatesTable = false;
      for (int i = 0; i < arguments.length; i++) {
        switch (arguments[i]) {
          case "--jobs" -> jobs = Integer.parseInt(arguments[++i]);
          case "--first-seed" -> firstSeed = Long.parseLong(arguments[++i]);
          case "--max-seeds" -> maxSeeds = Integer.parseInt(arguments[++i]);
          case "--table" -> updatesTable = true;
          default -> names.add(arguments[i]);
        }
      }
      if (updatesTable && arguments.length > 1) {
        throw new IllegalArgumentException("--table runs no bug, and takes no other argument");
      }
      return new Options(names, jobs, firstSeed, maxSeeds, updatesTable);
    }

    boolean selects(Bug bug) {
      return bug.isRare()
          ? names.contains(bug.name())
          : names.isEmpty() || names.stream().anyMatch(bug.name()::startsWith);
    }
  }

  private record Trial(Scenario scenario, long seed) {}

  private final Path root;
  private final Options options;
  private final Path scratch;
  private final Queue<BugResult> results = new ConcurrentLinkedQueue<>();

  /** The trials that have passed without a bug. Many bugs are caught by the same seed. */
  private final Set<Trial> passedControls = ConcurrentHashMap.newKeySet();

  private final long begunNanos = System.nanoTime();

  private PlantedBugs(Path root, Options options, Path scratch) {
    this.root = root;
    this.options = options;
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
    if (options.updatesTable()) {
      Path page = root.resolve(TABLE);
      Files.writeString(page, BugTable.update(Files.readString(page), all));
      return 0;
    }
    for (String name : options.names()) {
      if (all.stream().filter(options::selects).noneMatch(bug -> bug.name().startsWith(name))) {
        System.err.println("no bug for the simulator has a name that begins with " + name);
        return 2;
      }
    }
    List<Bug> selected = all.stream().filter(options::selects).toList();
    Path scratch = Files.createTempDirectory("planted");
    try {
      PlantedBugs run = new PlantedBugs(root, options, scratch);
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
      results.add(result);
    } catch (IOException | RuntimeException failure) {
      System.err.println(bug.name() + " has no result: " + failure);
    } finally {
      slots.release();
    }
  }

  private BugResult search(Bug bug) throws IOException {
    try (BuggyProduct planted = BuggyProduct.of(bug, root, scratch.resolve(bug.name()))) {
      return BugResult.search(
          bug,
          options.firstSeed(),
          options.maxSeeds(),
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
            scenario.changesMembers(), scenario.hasUsers(), scenario.drillsRecovery(), seed);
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
    return caught.size() < planted ? 1 : 0;
  }

  private static void delete(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
