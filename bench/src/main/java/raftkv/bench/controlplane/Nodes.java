package raftkv.bench.controlplane;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import raftkv.bench.machine.Launcher;
import raftkv.bench.machine.Processes;

/**
 * The processes of one cluster. Their directory holds a start script, a process id, the output and
 * the data of each, so that a later run can take them over. Thread-safe, because a shutdown hook
 * closes it.
 */
final class Nodes implements AutoCloseable {
  static final int COUNT = 3;

  private static final long ETCD_QUOTA_BYTES = 32L << 30;
  private static final String PREPARE =
      """
      set -eu
      home=$1 work=$2 nodes=$4 ETCD_OPTS="--quota-backend-bytes $6 ${ETCD_OPTS:-}"
      . "$home/bench/systems.sh"
      system_is_there "$3" || { echo "no $3: run bench/peers.sh $3" >&2; exit 1; }
      home=$5 system_prepare "$3"
      """;

  final String system;
  final Path directory;
  final List<String> endpoints;
  private final Settings settings;
  private final Map<Integer, ProcessHandle> running = new TreeMap<>();
  private boolean closed;

  /** Prepares a new cluster, or finds the one in the directory. Starts no node. */
  Nodes(Settings settings, String system, Path directory) throws IOException {
    this.settings = settings;
    this.system = system;
    this.directory = directory;
    if (!existIn(directory)) {
      prepare();
    }
    endpoints = List.of(Files.readString(directory.resolve("endpoints")).strip().split(",", -1));
    if (settings.heap != null) {
      Files.writeString(heapFile(), settings.heap);
    }
    for (int id = 1; id <= COUNT; id++) {
      adopt(id);
    }
  }

  static boolean existIn(Path directory) {
    return Files.exists(directory.resolve("endpoints"));
  }

  private void prepare() throws IOException {
    // Fails if the directory exists, because closing deletes it.
    Files.createDirectory(directory);
    if (!writeScripts()) {
      Processes.remove(directory);
      throw new IOException("cannot prepare a cluster of " + system);
    }
  }

  /** Returns whether {@code bench/systems.sh} succeeded. */
  private boolean writeScripts() throws IOException {
    List<String> command =
        Stream.of(
                "bash",
                "-c",
                PREPARE,
                "bash",
                settings.home,
                directory,
                isEtcd() ? Settings.ETCD : Settings.RAFTKV,
                COUNT,
                settings.programs(system),
                ETCD_QUOTA_BYTES)
            .map(String::valueOf)
            .toList();
    return new ProcessBuilder(command).inheritIO().start().onExit().join().exitValue() == 0;
  }

  /** The process id may belong to another program by now. */
  private void adopt(int id) throws IOException {
    if (Files.exists(file(id, ".pid"))) {
      ProcessHandle.of(Long.parseLong(Files.readString(file(id, ".pid"))))
          .filter(process -> process.info().commandLine().orElse("").contains(data(id).toString()))
          .ifPresent(process -> running.put(id, process));
    }
  }

  boolean isEtcd() {
    return system.equals(Settings.ETCD);
  }

  List<Integer> ids() {
    return IntStream.rangeClosed(1, endpoints.size()).boxed().toList();
  }

  Path data(int id) {
    return file(id, "");
  }

  Path output(int id) {
    return file(id, ".out");
  }

  private Path heapFile() {
    return directory.resolve("heap");
  }

  private Path file(int id, String suffix) {
    return directory.resolve("node" + id + suffix);
  }

  synchronized List<Long> pids() {
    return running.values().stream().map(ProcessHandle::pid).toList();
  }

  /** The nodes that have exited without being stopped. */
  synchronized List<Integer> exited() {
    return running.entrySet().stream()
        .filter(node -> !node.getValue().isAlive())
        .map(Map.Entry::getKey)
        .toList();
  }

  synchronized void startStopped() throws IOException {
    exited().forEach(running::remove);
    for (int id : ids()) {
      if (!running.containsKey(id)) {
        start(id);
      }
    }
  }

  private void start(int id) throws IOException {
    Process node = launcher("bash", file(id, ".sh").toString()).start(output(id));
    running.put(id, node.toHandle());
    Files.writeString(file(id, ".pid"), Long.toString(node.pid()));
  }

  private Launcher launcher(String... command) throws IOException {
    if (closed) {
      throw new IOException("the benchmark is shutting down");
    }
    Launcher launcher = new Launcher(List.of(command));
    if (Files.exists(heapFile())) {
      launcher.environment(Map.of("KV_HEAP", Files.readString(heapFile())));
    }
    return launcher.environment(Map.of("KV_DISK_QUOTA", settings.diskCapGb + "000000000"));
  }

  /** Sends SIGKILL to all nodes and waits for the exits. */
  synchronized void kill() {
    running.values().forEach(ProcessHandle::destroyForcibly);
    running.values().forEach(node -> node.onExit().join());
    running.clear();
  }

  @Override
  public synchronized void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    if (settings.keep() != Settings.Keep.RUNNING) {
      kill();
    }
    if (settings.keepsData()) {
      return;
    }
    try {
      if (settings.keep() == Settings.Keep.LOGS) {
        saveLogs();
      }
    } finally {
      Processes.remove(directory);
    }
  }

  private void saveLogs() throws IOException {
    Path logs = Files.createDirectory(Path.of(directory + "-logs-" + System.currentTimeMillis()));
    try (DirectoryStream<Path> outputs = Files.newDirectoryStream(directory, "*.out")) {
      for (Path output : outputs) {
        Files.move(output, logs.resolve(output.getFileName()));
      }
    }
  }
}
