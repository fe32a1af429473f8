package raftkv.bench.failover;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** The program behind {@code bench/failover.sh}, which explains the options. */
@Command(name = "failover", sortOptions = false)
public final class FailoverMain implements Callable<Integer> {
  /** etcd, etcd-HEARTBEAT-ELECTION, raftkv, or raftkv-MIN-MAX, in milliseconds. */
  private static final Pattern NAME = Pattern.compile("(raftkv|etcd)(-\\d+-\\d+)?");

  @Option(names = "--home", required = true)
  private Path home = Path.of("");

  @Option(names = "--data", required = true)
  private Path data = Path.of("");

  @Option(names = "--results", required = true)
  private Path file = Path.of("");

  @Option(names = "--version")
  private String version = "unknown";

  @Option(names = "--trials")
  private int trials = 100;

  @Option(names = "--etcd-trials")
  private int etcdTrials = 30;

  @Option(names = "--rounds")
  private int rounds = 10;

  @Option(names = "--faults", split = ",")
  private List<Fault> faults = List.of(Fault.KILL, Fault.TERM, Fault.STOP, Fault.CUT);

  @Option(names = "--contenders", split = ",")
  private List<String> contenders = List.of("raftkv", "etcd", "etcd-50-300");

  @Option(names = "--etcd")
  private String etcd = "";

  @Option(names = "--nodes")
  private int nodes = 3;

  @Option(names = "--pace-micros")
  private long paceMicros = 1_000;

  @Option(names = "--story-above-ms")
  private double storyAboveMs = 300;

  @Option(names = "--report-only")
  private boolean reportOnly;

  private FailoverMain() {}

  /** Runs the trials that the results do not have yet, and prints a table of all. */
  public static void main(String[] arguments) {
    // Ctrl-C must not leave nodes behind.
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly),
                "failover-stop"));
    System.exit(new FailoverMain().parser().execute(arguments));
  }

  @Override
  public Integer call() throws IOException {
    Results results =
        Results.open(
            file,
            Map.of("version", version, "java", Runtime.version().toString()),
            what -> System.err.println("failover: " + what));
    long paceNanos = TimeUnit.MICROSECONDS.toNanos(paceMicros);
    Campaign campaign = new Campaign(results, data, rounds, paceNanos, storyAboveMs);
    List<Campaign.Part> parts = new ArrayList<>();
    for (String name : contenders) {
      parts.add(new Campaign.Part(contender(name), faults, isEtcd(name) ? etcdTrials : trials));
    }
    if (!reportOnly) {
      campaign.run(parts);
    }
    campaign.report(parts);
    parts.forEach(part -> part.contender().close());
    return 0;
  }

  /** Creates a contender from its name, which includes election timeouts other than the default. */
  private Contender contender(String name) {
    if (!NAME.matcher(name).matches()) {
      throw wrong(
          "'" + name + "' is none of raftkv, raftkv-MIN-MAX, etcd, etcd-HEARTBEAT-ELECTION");
    }
    if (isEtcd(name) && etcd.isEmpty() && !reportOnly) {
      throw wrong(name + " needs --etcd, the program");
    }
    // Its program, and both times or none.
    String[] parts = name.split("-", -1);
    boolean isDefault = parts.length == 1;
    if (isEtcd(name)) {
      List<String> times =
          isDefault
              ? List.of()
              : List.of("--heartbeat-interval=" + parts[1], "--election-timeout=" + parts[2]);
      return new EtcdContender(new Launch(name, nodes, Path.of(etcd), times));
    }
    List<String> times =
        isDefault
            ? List.of()
            : List.of("--election-timeout-min-ms", parts[1], "--election-timeout-max-ms", parts[2]);
    return new KvContender(new Launch(name, nodes, home.resolve("bin/kv-server"), times));
  }

  private ParameterException wrong(String sentence) {
    return new ParameterException(parser(), sentence);
  }

  private CommandLine parser() {
    return new CommandLine(this)
        .setExpandAtFiles(false)
        .setTrimQuotes(false)
        .setInterpolateVariables(false);
  }

  private static boolean isEtcd(String name) {
    return name.startsWith("etcd");
  }
}
