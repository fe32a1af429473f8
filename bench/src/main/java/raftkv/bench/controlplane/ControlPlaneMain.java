package raftkv.bench.controlplane;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import raftkv.bench.machine.Machine;

/** The program behind {@code bench/run control-plane}. */
public final class ControlPlaneMain {
  private static final Path LOG = Path.of("bench_control-plane.log");

  private ControlPlaneMain() {}

  /** Exits with code 1 if a phase fails, and with code 2 for an invalid command line. */
  public static void main(String[] arguments) throws IOException {
    Settings settings;
    try {
      settings = Settings.parse(arguments);
    } catch (IllegalArgumentException invalid) {
      System.err.println("control-plane: " + invalid.getMessage() + "; see --help");
      System.exit(2);
      return;
    }
    if (settings.help) {
      new Settings().parser().usage(System.out);
      return;
    }
    long start = System.nanoTime();
    Path directory = createDirectory(settings);
    print("options: " + String.join(" ", arguments));
    print("machine: " + Machine.describe(directory));
    List<String> failures = runRounds(settings, directory).failures();
    if (settings.keep() != Settings.Keep.NOTHING) {
      print("kept in " + directory);
    }
    print(failures.isEmpty() ? "all phases passed" : "FAILED: " + String.join(", ", failures));
    print("took " + Math.round(Figures.secondsSince(start)) + " s");
    System.exit(failures.isEmpty() ? 0 : 1);
  }

  private static Path createDirectory(Settings settings) throws IOException {
    if (settings.directory != null) {
      return Files.createDirectories(settings.directory).toRealPath();
    }
    Path directory =
        Files.createTempDirectory(settings.home.resolve("bench/target"), "control-plane.");
    // Has no effect if something is kept in it.
    directory.toFile().deleteOnExit();
    return directory.toRealPath();
  }

  private static Results runRounds(Settings settings, Path directory) throws IOException {
    if (settings.has(Phase.COLD)) {
      ClientWarmUp.run(settings.valueBytes);
    }
    Results results = new Results(ControlPlaneMain::print);
    Size first = settings.sizes().get(0);
    if (settings.turns().isEmpty()) {
      inRounds(
          settings,
          settings.systems(),
          system -> {
            for (Size size : settings.sizes()) {
              new ClusterRun(settings, system, size, results).runIn(directory, cluster -> {});
            }
          });
    } else {
      List<ClusterRun> runs =
          settings.systems().stream()
              .map(system -> new ClusterRun(settings, system, first, results))
              .toList();
      startAndTakeTurns(settings, directory, runs, new ArrayList<>());
    }
    results.summarize(first.name());
    return results;
  }

  /** Starts the next cluster while the earlier ones stay up. The rounds begin after the last. */
  private static void startAndTakeTurns(
      Settings settings, Path directory, List<ClusterRun> runs, List<Runnable> turns) {
    if (turns.size() == runs.size()) {
      inRounds(settings, turns, Runnable::run);
      return;
    }
    ClusterRun next = runs.get(turns.size());
    next.runIn(
        directory,
        cluster -> {
          turns.add(() -> next.takeTurn(cluster));
          startAndTakeTurns(settings, directory, runs, turns);
        });
  }

  /** The order rotates from round to round. */
  private static <T> void inRounds(Settings settings, List<T> systems, Consumer<T> measure) {
    List<T> order = new ArrayList<>(systems);
    for (int round = 1; round <= settings.rounds; round++) {
      print("round " + round);
      order.forEach(measure);
      Collections.rotate(order, 1);
    }
  }

  private static void print(String line) {
    System.out.println(line);
    try {
      Files.writeString(LOG, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }
}
