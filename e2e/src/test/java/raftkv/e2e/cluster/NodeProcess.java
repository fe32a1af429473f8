package raftkv.e2e.cluster;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.condition.OS;
import raftkv.bench.machine.Launcher;
import raftkv.cli.CleanEnvironment;

/**
 * One node of a cluster. It can be started several times on the same directory. Owned by one
 * thread.
 */
public final class NodeProcess {
  private static final long END_SECONDS = Waiting.PATIENCE.toSeconds();
  private static final String HEAP = "192m";
  private static final String QUICK_COMPILER = "-XX:TieredStopAtLevel=1";

  /** Whether all nodes get a client port, which is then their {@link #endpoint}. */
  private static final boolean USES_CLIENT_PORT = Boolean.getBoolean("test.clientPort");

  /** Another built tree, such as a release's, whose nodes a test runs instead. */
  private static final @Nullable String HOME = System.getProperty("node.home");

  private final int id;
  private final int port;
  private final String name;
  private final Path directory;
  private final List<String> moreOptions;
  private List<String> clusterOptions;
  private @Nullable Process process;
  private @Nullable Path otherHome = HOME == null ? null : Path.of(HOME);
  private List<String> programOptions = List.of();
  private String heap = System.getProperty("node.heap", HEAP);
  private int clientPort;
  private int openFiles;
  private int runs;

  /**
   * Creates a node without starting it.
   *
   * @param data the data directory; the console output of each run is written beside it
   * @param peers the ports of the other founders
   */
  NodeProcess(int id, int port, Path data, List<Integer> peers, List<String> moreOptions) {
    this.id = id;
    this.port = port;
    this.name = data.getFileName().toString();
    this.directory = data.getParent();
    String ports = String.join(",", peers.stream().map(String::valueOf).toList());
    this.clusterOptions = peers.isEmpty() ? List.of() : List.of("--peers", ports);
    this.moreOptions = moreOptions;
    if (USES_CLIENT_PORT) {
      useClientPort();
    }
  }

  /** Gives the node a client port from the next start on, and makes that its {@link #endpoint}. */
  public void useClientPort() {
    if (clientPort == 0) {
      clientPort = Installation.freePorts(1).get(0);
    }
  }

  /** The node's id. */
  public int id() {
    return id;
  }

  /** The node's port. */
  public int port() {
    return port;
  }

  /** The node's address for clients. */
  public String endpoint() {
    return clientPort == 0 ? memberEndpoint() : "localhost:" + clientPort;
  }

  /** The address of its {@code --port}, which responds whatever the node's condition. */
  public String memberEndpoint() {
    return "localhost:" + port;
  }

  /** The node's data directory. */
  public Path dataDirectory() {
    return directory.resolve(name);
  }

  /**
   * Selects the source tree whose programs the next start runs. That tree must be built.
   *
   * @param home the root of the tree; null for the current one
   * @param options options that the other programs may not know
   */
  public void install(@Nullable Path home, String... options) {
    otherHome = home;
    programOptions = List.of(options);
  }

  /** Starts the node with {@code --join} and further options. Later starts use them too. */
  public void join(List<String> members, String... options) {
    clusterOptions = new ArrayList<>(List.of("--join", String.join(",", members)));
    clusterOptions.addAll(List.of(options));
    start();
  }

  /** Restarts a single node with {@code --join-required}, so that these may become voters. */
  public void restartToGrow(List<NodeProcess> voters) {
    terminate();
    exitCode();
    List<String> addresses = voters.stream().map(NodeProcess::memberEndpoint).toList();
    clusterOptions = List.of("--join-required", String.join(",", addresses));
    start();
  }

  /** Replaces the value of {@code --peers}, from the next start on. */
  public void usePeers(String peers) {
    clusterOptions = List.of("--peers", peers);
  }

  /** Limits the open files and connections of the process, from the next start on. */
  public void limitOpenFiles(int count) {
    openFiles = count;
  }

  /** Sets the heap size for {@link #start()}, such as {@code 64m}. */
  public void limitHeap(String size) {
    heap = size;
  }

  /** Returns the command that starts the node. */
  public List<String> command() {
    return launcher().command();
  }

  private Launcher launcher() {
    Path program =
        otherHome == null ? Installation.launcher("kv-server") : otherHome.resolve("bin/kv-server");
    return Launcher.node(program, id, port, dataDirectory())
        .withoutVariables(CleanEnvironment.SETTINGS_PREFIX)
        .with(clientPort == 0 ? List.of() : List.of("--client-port", "" + clientPort))
        .with(clusterOptions)
        .with(moreOptions)
        .with(programOptions);
  }

  /**
   * Starts the node and returns at once. It runs without the optimizing compiler, which would take
   * most of the CPU time of its short life.
   */
  public void start() {
    startWith(Map.of("KV_HEAP", heap, "KV_JAVA_OPTS", javaOptionsOr(QUICK_COMPILER)));
  }

  /** The nodes' JVM options, which a run can replace with {@code -Dnode.javaOptions}. */
  public static String javaOptionsOr(String usual) {
    return System.getProperty("node.javaOptions", usual);
  }

  /** Starts the node with the compilers of production and a heap such as {@code 64m}. */
  public void startWithHeap(String size) {
    startWith(Map.of("KV_HEAP", size, "KV_JAVA_OPTS", javaOptionsOr("")));
  }

  /** Starts the node with additional environment variables. */
  public void startWith(Map<String, String> environment) {
    if (isRunning()) {
      throw new IllegalStateException("node " + id + " is already running");
    }
    runs++;
    Launcher launcher = launcher().in(directory).environment(environment);
    if (openFiles > 0) {
      launcher.through("sh", "-c", "ulimit -n \"$0\"; exec \"$@\"", Integer.toString(openFiles));
    }
    try {
      Files.deleteIfExists(consoleFile());
      process = launcher.start(consoleFile());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Whether the process exists. A paused process counts as running. */
  public boolean isRunning() {
    return process != null && process.isAlive();
  }

  /** The process id. */
  public long pid() {
    return running().pid();
  }

  /** Sends SIGKILL and waits until the process has ended. */
  public void kill() {
    // On Windows, the launcher stays as the node's parent.
    List<ProcessHandle> children =
        OS.WINDOWS.isCurrentOs() ? running().descendants().toList() : List.of();
    running().destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
    children.forEach(child -> child.onExit().join());
    exitCode();
  }

  /** Sends SIGTERM and returns at once. */
  public void terminate() {
    running().destroy();
  }

  /**
   * Sends SIGSTOP: the node keeps its connections but no longer answers. Waits until all threads
   * are stopped, because on a busy machine some threads may still answer a request after the signal
   * was sent.
   */
  public void pause() {
    signal("STOP");
    await(this + " stopped")
        .atMost(Waiting.PATIENCE)
        // A thread can exit while its state is read.
        .ignoreExceptionsInstanceOf(UncheckedIOException.class)
        .until(this::isStopped);
  }

  private boolean isStopped() throws IOException {
    Path tasks = Path.of("/proc", Long.toString(running().pid()), "task");
    try (Stream<Path> threads = Files.list(tasks)) {
      return threads
          .flatMap(thread -> lines(thread.resolve("stat")).stream())
          .allMatch(stat -> stat.contains(") T "));
    }
  }

  /** Sends SIGCONT. */
  public void resume() {
    signal("CONT");
  }

  /** Waits until the process has ended and returns its exit code. */
  public int exitCode() {
    Process ending = running();
    try {
      if (ending.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
        return ending.exitValue();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new AssertionError("node " + id + " has not ended within " + END_SECONDS + " s");
  }

  /** Returns the lines of the node's log over all runs. */
  public List<String> log() {
    return lines(dataDirectory().resolve("node.log"));
  }

  /** Deletes the data directory, as if the disk were lost. The node must not be running. */
  public void wipe() {
    if (isRunning()) {
      throw new IllegalStateException("node " + id + " is still running");
    }
    deleteTree(dataDirectory());
  }

  /** Deletes a directory with its contents. */
  public static void deleteTree(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the console output of the last run. */
  public List<String> console() {
    return lines(consoleFile());
  }

  /** Waits for a line of the last run's console output that contains all texts, and returns it. */
  public String awaitLine(String... texts) {
    return awaitLine(this::console, texts);
  }

  private String awaitLine(Supplier<List<String>> lines, String... texts) {
    Predicate<String> matches = line -> Stream.of(texts).allMatch(line::contains);
    return await(this + " logs " + List.of(texts))
        .atMost(Waiting.PATIENCE)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> lines.get().stream().filter(matches).findFirst(), Optional::isPresent)
        .orElseThrow();
  }

  /** Waits for a line of {@link #log} that contains all texts. A node logs asynchronously. */
  public void awaitLog(String... texts) {
    awaitLine(this::log, texts);
  }

  /** Whether the latest change of role in the node's log made it leader. */
  public boolean saysLastThatItLeads() {
    String last = "";
    for (String line : log()) {
      boolean tellsRole =
          line.contains("elected leader for term")
              || line.contains("stepping down")
              || line.contains("following leader")
              || line.contains("starting pre-vote")
              || line.contains("became candidate");
      last = tellsRole ? line : last;
    }
    return last.contains("elected leader for term");
  }

  /** Kills the process if it runs. */
  void dispose() {
    if (isRunning()) {
      kill();
    }
  }

  private Path consoleFile() {
    return directory.resolve(name + "-run" + runs + ".out");
  }

  private Process running() {
    if (process == null) {
      throw new IllegalStateException("node " + id + " was never started");
    }
    return process;
  }

  private void signal(String signal) {
    String pid = Long.toString(running().pid());
    try {
      int code = new ProcessBuilder("kill", "-" + signal, pid).inheritIO().start().waitFor();
      if (code != 0) {
        throw new AssertionError(
            "cannot send SIG" + signal + " to node " + id + ": kill exited with " + code);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static List<String> lines(Path file) {
    try {
      return Files.exists(file) ? Files.readAllLines(file, StandardCharsets.UTF_8) : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public String toString() {
    return "node " + id;
  }
}
