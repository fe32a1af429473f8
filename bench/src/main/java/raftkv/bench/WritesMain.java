package raftkv.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import raftkv.bench.load.ClosedLoop;
import raftkv.bench.load.Failure;
import raftkv.bench.load.Limit;
import raftkv.bench.load.Recorder;
import raftkv.bench.machine.Machine;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.KeyRange;
import raftkv.client.CallStyle;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.KvValue;

/** The program behind {@code bench/run writes}. */
@Command(
    name = "bench/run writes",
    showDefaultValues = true,
    sortOptions = false,
    description = {
      "Measures the latency and rate of puts through kv-client. Each response starts the next put.",
      "Exits with code 1 if a put fails."
    })
public final class WritesMain implements Callable<Integer> {
  private static final KeyRange KEYS = KeyRange.prefix("k");
  private static final double NANOS_PER_MILLI = 1e6;

  /** With fewer, the JIT compiler would still be at work when the measurement begins. */
  private static final int WARM_UP_IN_FLIGHT = 64;

  @Option(names = "--home", hidden = true)
  private Path home = Path.of(".");

  @Option(names = "--ops", description = "puts that are measured")
  private int operations = 10_000;

  @Option(names = "--warm-up", description = "puts before those, with at least 64 in flight")
  private int warmUp = 100_000;

  @Option(names = "--in-flight", description = "puts at a time")
  private int inFlight = 1;

  @Option(names = "--keys", description = "different keys, which are written in turn")
  private int keys = 100_000;

  @Option(names = "--value-bytes", description = "size of each value")
  private int valueBytes = 256;

  @Option(
      names = "--endpoints",
      split = ",",
      showDefaultValue = CommandLine.Help.Visibility.NEVER,
      description = "of a running cluster. Without them, three nodes are started on this machine")
  private List<String> endpoints = new ArrayList<>();

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this text")
  boolean help;

  private WritesMain() {}

  /** Runs the benchmark. */
  public static void main(String[] arguments) {
    System.exit(
        new CommandLine(new WritesMain())
            .setTrimQuotes(false)
            .setExpandAtFiles(false)
            .setInterpolateVariables(false)
            .execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (operations < 1 || inFlight < 1 || keys < 1 || warmUp < 0 || valueBytes < 0) {
      System.err.println("--ops, --in-flight and --keys must be positive, and no number negative");
      return CommandLine.ExitCode.USAGE;
    }
    if (!endpoints.isEmpty()) {
      return measure(endpoints);
    }
    try (LocalNodes nodes = LocalNodes.start(home, Map.of())) {
      print("machine   %s", Machine.describe(nodes.processes().directory()));
      return measure(nodes.leaderFirst());
    }
  }

  private int measure(List<String> cluster) throws InterruptedException {
    int mostInFlight = Math.max(inFlight, WARM_UP_IN_FLIGHT);
    ClientConfig config =
        ClientConfig.of(cluster).withMaxInFlight(mostInFlight).withAsyncStyle(CallStyle.UNARY);
    try (KvClient client = KvClient.builder(config).connect()) {
      ClosedLoop.Source puts = puts(client);
      Recorder.Result before = ClosedLoop.run(puts, mostInFlight, Limit.ofOperations(warmUp));
      if (!before.errors().isEmpty()) {
        print("errors    %s in the warm-up", before.errors());
        return 1;
      }
      Recorder.Result result = ClosedLoop.run(puts, inFlight, Limit.ofOperations(operations));
      report(result);
      return result.errors().isEmpty() ? 0 : 1;
    }
  }

  private ClosedLoop.Source puts(KvClient client) {
    KvValue value = KvValue.of(Bulk.value(valueBytes).toByteArray());
    AtomicLong next = new AtomicLong();
    return ending -> {
      var unused =
          client
              .async()
              .put(KEYS.key((int) (next.getAndIncrement() % keys)), value)
              .whenComplete((put, thrown) -> ending.ended(thrown == null ? null : failure(thrown)));
    };
  }

  private static Failure failure(Throwable thrown) {
    Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
    return new Failure(
        cause instanceof KvException known
            ? known.outcome() + " " + known.reason()
            : String.valueOf(cause));
  }

  private void report(Recorder.Result result) {
    Histogram nanos = result.latencies();
    print("load      %,d puts of %,d bytes, %,d in flight", operations, valueBytes, inFlight);
    print("result    %,.0f puts/s over %.1f s", result.perSecond(), result.nanos() / 1e9);
    print(
        "latency   p50 %.2f ms, p99 %.2f ms, p99.9 %.2f ms, max %.2f ms",
        nanos.getValueAtPercentile(50) / NANOS_PER_MILLI,
        nanos.getValueAtPercentile(99) / NANOS_PER_MILLI,
        nanos.getValueAtPercentile(99.9) / NANOS_PER_MILLI,
        nanos.getMaxValue() / NANOS_PER_MILLI);
    print("errors    %s", result.errors().isEmpty() ? "none" : result.errors());
  }

  private static void print(String format, Object... values) {
    System.out.println(String.format(Locale.ROOT, format, values));
  }
}
