package raftkv.bench.controlplane;

import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command line of {@code bench/run control-plane}. */
@Command(
    name = "bench/run control-plane",
    sortOptions = false,
    showDefaultValues = true,
    abbreviateSynopsis = true,
    usageHelpWidth = 110,
    description = {
      "Runs a control plane's workload through etcd's API on three nodes: 64 clients update random keys with"
          + " 'if mod(key) = r then put else get'. Each round starts a new cluster for each size and system,"
          + " one at a time, and runs the phases on it. With --turns, the clusters stay up and warm instead.",
      ""
    },
    footer = {
      "",
      "Phases run in the given order and may repeat. NAME:N overrides --seconds.",
      "  cold          create keys one by one on nodes that have just started",
      "  idle          send nothing; the nodes' CPU time, and their memory at the end",
      "  load          create keys in batches up to the size; 'full' stops at NOSPACE and deletes 1%%",
      "  updates       update while three watchers with prev_kv must receive every event. CPU time and",
      "                allocated bytes are those of all nodes together",
      "  rest          like idle (180 s), but reported separately: for the time after a load",
      "",
      "'bench/peers.sh etcd' or ETCD_BIN provides etcd. Nodes get KV_JAVA_OPTS and ETCD_OPTS, and the client"
          + " gets BENCH_JAVA_OPTS. The output is appended to bench_control-plane.log. Exits with code 1 if a"
          + " phase fails."
    })
final class Settings {
  /** What remains of a cluster after its phases. */
  enum Keep {
    NOTHING,
    LOGS,
    DATA,
    RUNNING
  }

  static final String RAFTKV = "raftkv";
  static final String ETCD = "etcd";
  static final String BASELINE = "baseline";
  private static final int MAX_VALUE_BYTES = 1 << 20;

  @Option(names = "--home", hidden = true)
  Path home = Path.of("");

  @Option(names = "--systems", split = ",", paramLabel = "NAME", description = "What to measure.")
  private List<String> systems = List.of(RAFTKV, ETCD);

  @Option(
      names = "--baseline",
      paramLabel = "DIR",
      description = "Also measure the version in this built source tree or installation.")
  private @Nullable Path baseline;

  @Option(
      names = "--sizes",
      split = ",",
      paramLabel = "SIZE",
      description = "Such as 100m, 2g, 5000keys or full.")
  private List<String> sizes = List.of("100m");

  @Option(
      names = "--phases",
      split = ",",
      paramLabel = "PHASE",
      description = "See below; or none.")
  private List<String> phases = List.of("cold", "load", "updates");

  @Option(
      names = "--turns",
      split = ",",
      paramLabel = "PHASE",
      description =
          "Run --phases only once. In each round, the same clusters then take turns with these phases.")
  private List<String> turns = List.of();

  @Option(names = "--rounds", paramLabel = "N", description = "The summary has medians and ranges.")
  int rounds = 1;

  @Option(names = "--seconds", paramLabel = "N", description = "Duration of a phase.")
  private int seconds = 20;

  @Option(names = "--value-bytes", paramLabel = "N", description = "Size of a value, up to 1 MiB.")
  int valueBytes = 4096;

  @Option(names = "--cold-writes", paramLabel = "N", description = "Writes of the phase cold.")
  int coldWrites = 25_000;

  @Option(
      names = "--compact-seconds",
      paramLabel = "N",
      description = "At this interval, compact to the revision of one interval ago.")
  int compactSeconds = 300;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Updates/s of the phase updates, for comparing memory; 0 is unlimited.")
  int rate;

  @Option(
      names = "--heap",
      paramLabel = "SIZE",
      description = "KV_HEAP. A kept cluster remembers it.")
  @Nullable String heap;

  @Option(
      names = "--disk-cap-gb",
      paramLabel = "N",
      description = "Our nodes' --disk-quota. A phase fails if a node uses more.")
  int diskCapGb = 15;

  @Option(
      names = "--timeout-seconds",
      paramLabel = "N",
      description = "Limit for a load or a start.")
  int timeoutSeconds = 900;

  @Option(
      names = "--programs",
      paramLabel = "DIR",
      description = "Use bin/ of another source tree or installation.")
  private @Nullable Path programs;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Where clusters live. One that was kept there is used again, and its stopped nodes are started.")
  @Nullable Path directory;

  @Option(
      names = "--keep",
      paramLabel = "WHAT",
      description =
          "nothing, logs, data or running. Default: running with --dir, otherwise nothing.")
  private @Nullable Keep keep;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "Print this help.")
  boolean help;

  /** Throws {@link IllegalArgumentException} for an invalid command line. */
  static Settings parse(String... arguments) {
    Settings settings = new Settings();
    try {
      settings.parser().parseArgs(arguments);
    } catch (CommandLine.ParameterException invalid) {
      throw new IllegalArgumentException(invalid.getMessage(), invalid);
    }
    settings.validate();
    return settings;
  }

  CommandLine parser() {
    return new CommandLine(this)
        .setExpandAtFiles(false)
        .setTrimQuotes(false)
        .setInterpolateVariables(false)
        .setCaseInsensitiveEnumValuesAllowed(true);
  }

  private void validate() {
    require(List.of(RAFTKV, ETCD).containsAll(systems), "--systems accepts raftkv and etcd");
    require(
        IntStream.of(
                    rounds,
                    seconds,
                    valueBytes,
                    coldWrites,
                    compactSeconds,
                    diskCapGb,
                    timeoutSeconds)
                .allMatch(number -> number > 0)
            && rate >= 0,
        "counts, sizes and durations must be positive");
    require(valueBytes <= MAX_VALUE_BYTES, "--value-bytes exceeds 1 MiB");
    boolean oneSize = sizes().size() == 1;
    require(
        !keepsData() || (oneSize && (rounds == 1 || !turns.isEmpty())),
        "a kept cluster needs one size and one round");
    require(turns.isEmpty() || oneSize, "--turns needs one size");
    require(
        turns().stream().noneMatch(step -> step.phase() == Phase.COLD),
        "--turns does not accept cold");
    List<Phase> order = steps().stream().map(Phase.Step::phase).toList();
    require(order.lastIndexOf(Phase.COLD) <= 0, "cold must be the first phase");
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  List<Size> sizes() {
    return sizes.stream().map(size -> Size.parse(size, valueBytes)).toList();
  }

  List<String> systems() {
    return Stream.concat(systems.stream(), Stream.ofNullable(baseline).map(any -> BASELINE))
        .toList();
  }

  List<Phase.Step> steps() {
    return steps(phases);
  }

  List<Phase.Step> turns() {
    return steps(turns);
  }

  private List<Phase.Step> steps(List<String> names) {
    return names.stream()
        .filter(name -> !name.equals("none"))
        .map(name -> Phase.parse(name, seconds))
        .toList();
  }

  boolean has(Phase phase) {
    return Stream.concat(steps().stream(), turns().stream())
        .anyMatch(step -> step.phase() == phase);
  }

  Path programs(String system) {
    return Objects.requireNonNullElse(system.equals(BASELINE) ? baseline : programs, home)
        .toAbsolutePath();
  }

  Keep keep() {
    return Objects.requireNonNullElse(keep, directory == null ? Keep.NOTHING : Keep.RUNNING);
  }

  boolean keepsData() {
    return keep() == Keep.DATA || keep() == Keep.RUNNING;
  }
}
