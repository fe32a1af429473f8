package raftkv.bench.flood;

import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import raftkv.bench.LocalNodes;
import raftkv.bench.grpc.Channels;
import raftkv.bench.load.Recorder;
import raftkv.bench.pressure.Bulk;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.GetLimitsRequest;
import raftkv.proto.kv.v1.Usage;

/** The program behind {@code bench/run flood}. */
@Command(
    name = "bench/run flood",
    showDefaultValues = true,
    sortOptions = false,
    description = {
      "Fills the key index of three nodes, and floods one node through each API with"
          + " transactions of 128 empty values.",
      "Exits with 1 if a node exits, or after a full garbage collection with a key index that is"
          + " no fuller than in the sizing table."
    })
public final class FloodMain implements Callable<Integer> {
  /** Each heap in docs/sizing.md has room for a quarter more keys. */
  private static final int MAX_SIZED_PERCENT = 80;

  private static final int FILL_IN_FLIGHT = 32;
  private static final int FILL_BATCHES = 64;
  private static final Pattern FULL_COLLECTION = Pattern.compile("Pause Full");

  @Option(names = "--home", hidden = true)
  private Path home = Path.of(".");

  @Option(names = "--apis", split = ",", description = "any of kv, pipeline, etcd and json")
  private List<Protocol> protocols = List.of(Protocol.values());

  @Option(names = "--seconds", description = "of the flood on each API")
  private int seconds = 300;

  @Option(
      names = "--in-flight",
      description = "calls in the flood. A quarter read, and refused ones are replaced at once")
  private int inFlight = 16_384;

  @Option(names = "--follower", description = "send the load to a follower")
  private boolean follower;

  @Option(names = "--heap", description = "KV_HEAP of each node")
  private String heap = "512m";

  @Option(names = "--percent", description = "of the key index to fill")
  private int percent = 90;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      description = "print this text")
  boolean help;

  private final List<String> failures = new ArrayList<>();

  private FloodMain() {}

  /** Runs the benchmark. */
  public static void main(String[] arguments) {
    System.exit(
        new CommandLine(new FloodMain())
            .setTrimQuotes(false)
            .setExpandAtFiles(false)
            .setInterpolateVariables(false)
            .setCaseInsensitiveEnumValuesAllowed(true)
            .execute(arguments));
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    String options = System.getenv().getOrDefault("KV_JAVA_OPTS", "") + " -Xlog:gc";
    Map<String, String> environment = Map.of("KV_HEAP", heap, "KV_JAVA_OPTS", options);
    try (LocalNodes nodes = LocalNodes.start(home, environment)) {
      int keys = fill(nodes.leaderFirst().get(0));
      for (int i = 0; i < protocols.size() && !nodes.isAnyGone(); i++) {
        measure(protocols.get(i), nodes, keys);
      }
      checkNodes(nodes);
    }
    print("%s", failures.isEmpty() ? "passed" : "FAILED: " + String.join("; ", failures));
    return failures.isEmpty() ? 0 : 1;
  }

  /** Returns the number of keys. */
  private int fill(String leader) {
    try (Channels channels = new Channels();
        Sender sender = new Sender(Protocol.ETCD, leader, FILL_IN_FLIGHT)) {
      var cluster = ClusterServiceGrpc.newBlockingStub(channels.open(leader));
      for (int batches = 0; ; batches += FILL_BATCHES) {
        Usage usage = cluster.getLimits(GetLimitsRequest.getDefaultInstance()).getUsage();
        double fullness = (double) usage.getIndexBytes() / usage.getMaxIndexBytes();
        if (batches > 0 && 100 * fullness >= percent) {
          int keys = batches * Transaction.MAX_OPERATIONS;
          print("KV_HEAP=%s, %,d keys, key index %.0f%% full", heap, keys, 100 * fullness);
          return keys;
        }
        int first = batches;
        Bulk.send(FILL_BATCHES, FILL_IN_FLIGHT, i -> store(sender, Flood.batch(first + i)));
      }
    }
  }

  private static CompletableFuture<Status.Code> store(Sender sender, List<String> keys) {
    CompletableFuture<Status.Code> done = new CompletableFuture<>();
    sender.send(new Transaction(keys, List.of()), done::complete);
    return done.thenApply(code -> {
      if (code != Status.Code.OK) {
        throw new IllegalStateException("cannot fill the store: " + code);
      }
      return code;
    });
  }

  private void measure(Protocol protocol, LocalNodes nodes, int keys)
      throws IOException, InterruptedException {
    String name = protocol.name().toLowerCase(Locale.ROOT);
    String endpoint = nodes.leaderFirst().get(follower ? 1 : 0);
    Recorder.Result result = new Flood(protocol, endpoint, keys).run(inFlight, seconds);
    print(
        "%-8s %,d in flight for %d s: %,.0f transactions/s, failures %s, %d full collections so far",
        name, inFlight, seconds, result.perSecond(), result.errors(), fullCollections(nodes));
    if (result.answered() == 0) {
      failures.add(name + " served nothing");
    }
  }

  private void checkNodes(LocalNodes nodes) throws IOException {
    for (int id = 1; id <= nodes.ports().size(); id++) {
      List<String> log = Files.readAllLines(nodes.processes().log(id));
      if (!nodes.processes().isAlive(id)) {
        failures.add("node " + id + " exited: " + log.get(log.size() - 1));
      } else if (log.stream().noneMatch(line -> line.contains("Pause Young"))) {
        failures.add("node " + id + " does not log its collections");
      }
      log.stream()
          .filter(FULL_COLLECTION.asPredicate())
          .limit(3)
          .forEach(line -> print("%s", line));
    }
    long full = fullCollections(nodes);
    if (full > 0 && percent <= MAX_SIZED_PERCENT) {
      failures.add(full + " full collections");
    }
  }

  private static long fullCollections(LocalNodes nodes) throws IOException {
    long count = 0;
    for (int id = 1; id <= nodes.ports().size(); id++) {
      count +=
          FULL_COLLECTION.matcher(Files.readString(nodes.processes().log(id))).results().count();
    }
    return count;
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not a dependency
  private static void print(String format, Object... values) {
    System.out.println(String.format(Locale.ROOT, format, values));
  }
}
