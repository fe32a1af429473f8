package raftkv.bench.controlplane;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import raftkv.bench.machine.Machine;

/** The program behind {@code bench/control-plane.sh}. */
public final class ControlPlaneMain {
  private static final Path LOG = Path.of("bench_control-plane.log");

  private ControlPlaneMain() {}

  /** Exits with code 1 if a phase fails, and with code 2 for an invalid command line. */
  public static void main(String[] arguments) throws IOException {
    Settings settings;
    try {
      settings = Settings.parse(arguments);
    } catch (IllegalArgumentException invalid) {
      System.err.println("control-plane.sh: " + invalid.getMessage() + "; see --help");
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
    List<String> systems = new ArrayList<>(settings.systems);
    for (int round = 1; round <= settings.rounds; round++) {
      print("round " + round);
      for (Size size : settings.sizes()) {
        systems.forEach(system -> new ClusterRun(settings, system, size, results).runIn(directory));
      }
      Collections.rotate(systems, 1);
    }
    results.summarize(settings.sizes().get(0).name());
    return results;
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
