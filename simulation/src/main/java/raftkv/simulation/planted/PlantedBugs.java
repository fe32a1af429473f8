package raftkv.simulation.planted;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.core.config.Configurator;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.Scenario;

/**
 * Plants the bugs of {@code simulation/bugs}, one at a time, and runs seeds until a checker detects
 * each: {@code [NAME...] [--jobs N] [--table] [--reseed]}. With {@code --reseed} it searches beyond
 * the seeds that a bug names, and moves them to begin at the one that detects it. It has to run in
 * the root of the source tree. Exit code 1: a bug was not detected, and its file has no {@code
 * open:} line. Exit code 2: a bug no longer fits the sources or cannot run, or a name matches no
 * bug.
 */
public final class PlantedBugs {
  private static final Path BUGS = Path.of("simulation/bugs");
  private static final Path TABLE = Path.of("simulation/bugs/README.md");
  private static final String TABLE_BEGIN = "<!-- planted bugs, written by simulation/plant -->";
  private static final String TABLE_END = "<!-- end of planted bugs -->";
  private static final int EXTRA_SEEDS = 500;

  private final Path root;
  private final List<Bug> bugs;
  private final @Nullable BugResult[] results;
  private final Path scratch;
  private final boolean reseeds;
  private final long begunNanos = System.nanoTime();

  // Guarded by this.
  private @Nullable Throwable thrown;

  private PlantedBugs(Path root, List<Bug> bugs, Path scratch, boolean reseeds) {
    this.root = root;
    this.reseeds = reseeds;
    this.bugs = bugs;
    this.scratch = scratch;
    this.results = new BugResult[bugs.size()];
  }

  /** Runs the selected bugs. */
  public static void main(String[] options) throws IOException, InterruptedException {
    Configurator.setRootLevel(Level.OFF);
    System.exit(run(Path.of(""), options));
  }

  /** Runs the selected bugs of the source tree at {@code root}, and returns the exit code. */
  static int run(Path root, String... options) throws IOException, InterruptedException {
    int jobs = 1;
    boolean table = false;
    boolean reseeds = false;
    List<String> names = new ArrayList<>();
    for (int i = 0; i < options.length; i++) {
      switch (options[i]) {
        case "--jobs" -> jobs = Integer.parseInt(options[++i]);
        case "--table" -> table = true;
        case "--reseed" -> reseeds = true;
        default -> names.add(options[i]);
      }
    }
    List<Bug> selected = new ArrayList<>(Bug.readAll(root.resolve(BUGS)));
    for (String name : names) {
      if (selected.stream().noneMatch(bug -> bug.name().startsWith(name))) {
        System.err.println("no bug in " + BUGS + " has a name that begins with " + name);
        return 2;
      }
    }
    selected.removeIf(bug -> !names.isEmpty() && names.stream().noneMatch(bug.name()::startsWith));
    Path scratch = Files.createTempDirectory("planted");
    try {
      PlantedBugs run = new PlantedBugs(root, selected, scratch, reseeds);
      run.runAll(jobs);
      return run.report(table);
    } finally {
      delete(scratch);
    }
  }

  /** Each bug has its own thread, because thread-local variables keep the product loaded. */
  private void runAll(int jobs) throws InterruptedException {
    Semaphore slots = new Semaphore(jobs);
    for (int i = 0; i < bugs.size(); i++) {
      int at = i;
      slots.acquire();
      new Thread(() -> work(at, slots), bugs.get(at).name()).start();
    }
    slots.acquire(jobs);
  }

  private void work(int at, Semaphore slots) {
    try {
      BugResult result = search(bugs.get(at));
      results[at] = result;
      System.out.println(result.line());
    } catch (IOException | RuntimeException failure) {
      failed(failure);
    } finally {
      slots.release();
    }
  }

  private synchronized void failed(Throwable failure) {
    thrown = failure;
  }

  private BugResult search(Bug bug) throws IOException {
    long begun = System.nanoTime();
    try (BuggyProduct planted = BuggyProduct.of(bug, root, scratch.resolve(bug.name()))) {
      @Nullable String failure = null;
      long seed = bug.seeds().from() - 1;
      long last = bug.seeds().to() + (reseeds && bug.open().isEmpty() ? EXTRA_SEEDS : 0);
      while (failure == null && seed < last) {
        seed++;
        failure = planted.run(bug.scenario(), seed);
      }
      if (reseeds && failure != null) {
        reseed(bug, seed);
      }
      double seconds = (System.nanoTime() - begun) / 1e9;
      return new BugResult(bug, seed - bug.seeds().from() + 1, seconds, failure);
    }
  }

  /** A seed that fails without the bug proves nothing about it. */
  private void reseed(Bug bug, long seed) throws IOException {
    if (seed == bug.seeds().from()) {
      return;
    }
    Scenario scenario = bug.scenario();
    String failure =
        SeedRun.run(
            scenario.level(),
            scenario.changesMembers(),
            scenario.hasUsers(),
            scenario.drillsRecovery(),
            seed);
    if (failure != null) {
      throw new IllegalStateException(
          "seed " + seed + " fails without " + bug.name() + ": " + failure);
    }
    bug.moveSeeds(root.resolve(BUGS), seed);
  }

  private synchronized int report(boolean table) throws IOException {
    if (thrown != null) {
      System.err.println(thrown.getMessage());
      return 2;
    }
    List<BugResult> all = Stream.of(results).toList();
    List<BugResult> caught = all.stream().filter(BugResult::isCaught).toList();
    long unexpected = caught.stream().filter(result -> !result.isCaughtByExpectedChecker()).count();
    String summary =
        String.format(
            Locale.ROOT,
            "%d bugs planted, %d caught, %d by another checker than expected",
            all.size(),
            caught.size(),
            unexpected);
    System.out.println(summary);
    System.out.printf(Locale.ROOT, "in %.0f s%n", (System.nanoTime() - begunNanos) / 1e9);
    if (table) {
      writeTable(all, summary);
    }
    return all.stream().anyMatch(BugResult::isMissed) ? 1 : 0;
  }

  private void writeTable(List<BugResult> all, String summary) throws IOException {
    StringBuilder rows = new StringBuilder(TABLE_BEGIN + "\n");
    rows.append(summary).append(".\n\n| bug | mistake | rule | checker |\n|---|---|---|---|\n");
    all.forEach(result -> rows.append(result.row()).append('\n'));
    String text = Files.readString(root.resolve(TABLE));
    int begin = text.indexOf(TABLE_BEGIN);
    int end = text.indexOf(TABLE_END);
    if (begin < 0 || end < begin) {
      throw new IllegalArgumentException(
          TABLE + " lacks the marks around the table of planted bugs");
    }
    Files.writeString(root.resolve(TABLE), text.substring(0, begin) + rows + text.substring(end));
  }

  private static void delete(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }
}
