package raftkv.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Supplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.ports.EventLoop;
import raftkv.server.runtime.ThreadWorker;

/**
 * Writes once a second whether the node serves. {@code kv-server health} reads the file without
 * starting Java (bin/health.sh). The node's loop triggers each write: if the loop or the process
 * hangs, the time in the file gets old, which the reader notices.
 *
 * <p>The file is overwritten in place and never forced. Replacing it by a new file would fail on a
 * full disk or without file descriptors, although the node still serves then. A reader may see a
 * half-written file: the time is at the beginning and at the end, and a reader that finds two
 * different times reads again.
 *
 * <pre>
 * id of the machine's last start, seconds since it   60 characters
 * "serving", or why not                           200
 * the first line again                             60
 * </pre>
 */
final class HealthFile implements AutoCloseable {
  static final String NAME = "health";

  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final long INTERVAL_NANOS = 1_000_000_000L;
  private static final int STATE_LENGTH = 199;

  private final Path file;
  private final Supplier<String> clock;

  /** A separate thread: the workers for log and files may be busy for seconds in a healthy node. */
  private final ThreadWorker worker;

  // Owned by the worker.
  private @Nullable FileChannel channel;
  private boolean failing;

  /** Set by the loop, cleared by the worker, so that writes do not pile up while the disk hangs. */
  private volatile boolean writing;

  /** Owned by the loop. */
  private boolean stopped;

  /**
   * Creates the object; writes nothing yet.
   *
   * @param directory the data directory, locked by this node
   * @param worker closed together with this object
   * @param clock normally {@link raftkv.server.runtime.MachineClock#now}
   */
  HealthFile(Path directory, ThreadWorker worker, Supplier<String> clock) {
    this.file = directory.resolve(NAME);
    this.worker = worker;
    this.clock = clock;
  }

  /** Writes that the node does not serve, and why. Can be called from any thread. */
  void notServing(String reason) {
    write("not serving: " + reason);
  }

  /** Writes the node's status each second, until its loop ends. Can be called from any thread. */
  void follow(EventLoop loop, Requests requests) {
    loop.execute(() -> look(loop, requests));
  }

  /**
   * Writes that the node is stopping, so that the file does not say for some seconds more that it
   * serves. Called on the loop.
   */
  void stop() {
    stopped = true;
    notServing("stopping");
  }

  private void look(EventLoop loop, Requests requests) {
    if (!writing) {
      requests.status(this::tell);
    }
    loop.schedule(() -> look(loop, requests), INTERVAL_NANOS);
  }

  private void tell(NodeStatus status) {
    if (stopped) {
      return;
    }
    if (status.isReady()) {
      write(status.condition().isHealthy() ? "serving" : "serving: " + status.condition());
    } else {
      notServing(status.condition().text());
    }
  }

  private void write(String state) {
    writing = true;
    worker.execute(() -> {
      writeNow(state);
      writing = false;
    });
  }

  /** Called on the worker. */
  private void writeNow(String state) {
    String time = clock.get();
    String shortened = state.substring(0, Math.min(state.length(), STATE_LENGTH));
    String text = String.format("%-59s\n%-199s\n%-59s\n", time, shortened, time);
    try {
      FileChannel open = channel;
      if (open == null) {
        open = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        channel = open;
      }
      // ASCII has one byte per character, so that the lines are always at the same offsets.
      open.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.US_ASCII)), 0);
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        LOG.warn("{} cannot be written, so 'kv-server health' will fail: {}", file, e.toString());
      }
      failing = true;
    }
  }

  /** Completes the writes that were requested, and closes the file. */
  @Override
  public void close() {
    worker.execute(this::closeFile);
    worker.close();
  }

  private void closeFile() {
    try {
      if (channel != null) {
        channel.close();
      }
    } catch (IOException e) {
      LOG.debug("{} could not be closed: {}", file, e.toString());
    }
  }
}
