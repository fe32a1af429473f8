package raftkv.bench.machine;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Server processes, numbered from 1, with new data directories below one parent directory. {@link
 * #close} ends them.
 */
public final class Processes implements AutoCloseable {
  private final Path directory;
  private final List<Process> processes = new ArrayList<>();

  /** Creates the directory, but starts no process yet. */
  public Processes(Path parent, String name) throws IOException {
    directory = Files.createTempDirectory(Files.createDirectories(parent), name);
  }

  /** The directory that holds all data. */
  public Path directory() {
    return directory;
  }

  /** The data directory of a server. */
  public Path data(int id) {
    return directory.resolve("node" + id);
  }

  /** The file with a server's output. */
  public Path log(int id) {
    return directory.resolve("node" + id + ".log");
  }

  /** Starts the next server, or restarts one that has ended. */
  public void start(int id, Launcher server) throws IOException {
    Process process = server.start(log(id));
    if (id > processes.size()) {
      processes.add(process);
    } else {
      processes.set(id - 1, process);
    }
  }

  /** Whether a server is running. */
  public boolean isAlive(int id) {
    return processes.get(id - 1).isAlive();
  }

  /** Kills all servers and removes their files. Further calls have no effect. */
  @Override
  public void close() {
    processes.forEach(Process::destroyForcibly);
    processes.forEach(process -> process.onExit().join());
    remove(directory);
  }

  /** Removes a directory and its contents, if it exists. */
  public static void remove(Path directory) {
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException | UncheckedIOException left) {
      System.err.println("bench: not removed: " + left.getMessage());
    }
  }
}
