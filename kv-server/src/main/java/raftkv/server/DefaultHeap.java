package raftkv.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import org.apache.logging.log4j.LogManager;
import raftkv.admin.inspect.DataSize;
import raftkv.command.UsageException;
import raftkv.storage.DataDirectory;
import raftkv.storage.io.IoCause;

/**
 * Tells {@code bin/kv-server} whether a node can start with a default heap below 512 MiB, which
 * earlier releases never chose (ADR 115). The smallest heap caps the whole cluster, so a node whose
 * data needs more keeps the heap that it had.
 *
 * <p>Measuring the data takes as long as a start. So a node that runs with such a default records
 * it in its directory, and is measured only if the default falls below that.
 */
public final class DefaultHeap {
  /** The launcher sets this property if it has chosen such a heap. */
  private static final String PROPERTY = "raftkv.smallHeap";

  private static final String FILE = "small-heap";
  private static final long FORMER_MIB = 512;

  private DefaultHeap() {}

  /** Takes the default heap in MiB and the node's arguments, and prints the heap to use. */
  public static void main(String[] arguments) {
    long defaultMib = Long.parseLong(arguments[0]);
    String[] ofNode = Arrays.copyOfRange(arguments, 1, arguments.length);
    System.out.println(choose(defaultMib, ofNode, System.getenv()));
  }

  static long choose(long defaultMib, String[] arguments, Map<String, String> environment) {
    try {
      return OptionParser.parse(arguments, environment, "") instanceof OptionParser.Serve serve
          ? choose(defaultMib, serve.config().dataDirectory())
          : defaultMib;
    } catch (UsageException reportedByTheNode) {
      return defaultMib;
    }
  }

  private static long choose(long defaultMib, Path directory) {
    if (Files.notExists(directory.resolve(DataDirectory.IDENTITY))) {
      return defaultMib;
    }
    long lastMib = recorded(directory);
    return lastMib <= defaultMib || DataSize.fits(directory, defaultMib << 20)
        ? defaultMib
        : lastMib;
  }

  private static long recorded(Path directory) {
    try {
      String text = Files.readString(directory.resolve(FILE));
      return text.matches("[0-9]{2,3}\n") ? Long.parseLong(text.strip()) : FORMER_MIB;
    } catch (IOException none) {
      return FORMER_MIB;
    }
  }

  /** Called by a node that has locked its directory. Under any other heap, the record is stale. */
  static void record(Path directory, long heapBytes) {
    try {
      record(directory, heapBytes >> 20, Boolean.getBoolean(PROPERTY));
    } catch (IOException e) {
      LogManager.getLogger("raftkv.server")
          .warn("cannot update {}: {}", directory.resolve(FILE), IoCause.of(e));
    }
  }

  static void record(Path directory, long heapMib, boolean isSmallDefault) throws IOException {
    if (!isSmallDefault || heapMib >= FORMER_MIB) {
      Files.deleteIfExists(directory.resolve(FILE));
    } else if (recorded(directory) != heapMib) {
      Files.writeString(directory.resolve(FILE), heapMib + "\n");
    }
  }
}
