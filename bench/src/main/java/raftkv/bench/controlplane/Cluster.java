package raftkv.bench.controlplane;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import raftkv.bench.machine.DiskUse;
import raftkv.bench.machine.Machine;
import raftkv.bench.machine.Spent;
import raftkv.proto.etcd.StatusResponse;

/**
 * A cluster under test and its client. Every wait also samples memory and disk use, and fails as
 * soon as a node exits or the disk is almost full. Owned by one thread.
 */
final class Cluster implements AutoCloseable {
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long MIN_FREE_BYTES = 2_000_000_000L;

  final Settings settings;
  final Nodes nodes;
  final Pods pods;
  final Client client;
  final Compactor compactor;
  private final Thread shutdownHook = new Thread(this::release);
  private long sampledNanos = System.nanoTime();
  private long diskBytes;
  private long peakDiskBytes;
  private long peakAnonymousMib;

  private Cluster(Settings settings, Nodes nodes, Pods pods) {
    this.settings = settings;
    this.nodes = nodes;
    this.pods = pods;
    client = new Client(nodes.endpoints);
    compactor = new Compactor(client, pods);
    compactor.start(settings.compactSeconds);
    Runtime.getRuntime().addShutdownHook(shutdownHook);
  }

  /** Opens a new or a kept cluster of three nodes. */
  static Cluster open(Settings settings, String system, Path directory) throws IOException {
    Path saved = directory.resolve("pods");
    Pods pods = Files.exists(saved) ? Pods.read(saved) : new Pods(settings.valueBytes);
    if (pods.valueBytes != settings.valueBytes) {
      throw new IOException("the kept cluster needs --value-bytes " + pods.valueBytes);
    }
    return new Cluster(settings, new Nodes(settings, system, directory), pods);
  }

  /** Starts the nodes that are down, and waits until all serve reads. */
  void startAll() throws IOException {
    nodes.startStopped();
    for (int id : nodes.ids()) {
      await("a read through node " + id, () -> client.serves(id));
    }
    client.useOnly(id -> true);
  }

  int leader() {
    AtomicInteger candidate = new AtomicInteger();
    await(
        "a leader",
        () -> {
          candidate.set(client.next());
          StatusResponse status = client.status(candidate.get());
          return status.getLeader() == status.getHeader().getMemberId();
        });
    return candidate.get();
  }

  long term() {
    return nodes.ids().stream()
        .mapToLong(id -> client.status(id).getRaftTerm())
        .max()
        .orElseThrow();
  }

  void await(String what, BooleanSupplier condition) {
    await(what, settings.timeoutSeconds, condition);
  }

  void await(String what, int seconds, BooleanSupplier condition) {
    if (!runUntil(seconds, condition)) {
      throw new IllegalStateException("timed out after " + seconds + " s waiting for " + what);
    }
  }

  /** Returns true once the condition holds, or false when the time is up. */
  boolean runUntil(int seconds, BooleanSupplier condition) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (Figures.secondsSince(start) >= seconds) {
        return false;
      }
      monitor();
      LockSupport.parkNanos(POLL_NANOS);
    }
    return true;
  }

  Spent.Look counters() {
    return Spent.Look.now(nodes.pids(), Machine.deviceOf(nodes.directory));
  }

  /** Samples and checks the nodes, at most once a second. */
  private void monitor() {
    if (Figures.secondsSince(sampledNanos) < 1) {
      return;
    }
    sample();
    if (!nodes.exited().isEmpty()) {
      throw new IllegalStateException("aborted, because a node has exited");
    }
    if (nodes.directory.toFile().getUsableSpace() < MIN_FREE_BYTES) {
      throw new IllegalStateException("aborted, because the disk is almost full");
    }
  }

  private void sample() {
    sampledNanos = System.nanoTime();
    diskBytes = nodes.ids().stream().map(nodes::data).mapToLong(DiskUse::bytesIn).max().orElse(0);
    peakDiskBytes = Math.max(peakDiskBytes, diskBytes);
    for (long pid : nodes.pids()) {
      peakAnonymousMib = Math.max(peakAnonymousMib, Machine.anonymousMib(pid));
    }
  }

  /** Reports exits, and the largest node's use of disk and memory since the previous report. */
  void report(Figures figures) throws IOException {
    sample();
    figures.put(Figures.EXITS, nodes.exited().size());
    for (int id : nodes.exited()) {
      figures.fail("node " + id + " has exited: " + tail(nodes.output(id)));
    }
    figures.put("disk MB", diskBytes / Figures.MB);
    figures.put("peak disk MB", peakDiskBytes / Figures.MB);
    figures.put("peak RssAnon MiB", (double) peakAnonymousMib);
    if (peakDiskBytes > settings.diskCapGb * 1e9) {
      figures.fail("a node used more than " + settings.diskCapGb + " GB of disk");
    }
    peakDiskBytes = 0;
    peakAnonymousMib = 0;
  }

  private static String tail(Path output) throws IOException {
    List<String> lines = Files.readAllLines(output, StandardCharsets.ISO_8859_1);
    return String.join("\n", lines.subList(Math.max(0, lines.size() - 5), lines.size()));
  }

  private void release() {
    try (nodes) {
      if (settings.keepsData()) {
        pods.save(nodes.directory.resolve("pods"));
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Override
  public void close() {
    client.close();
    release();
    Runtime.getRuntime().removeShutdownHook(shutdownHook);
  }
}
