package raftkv.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.EnumSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import raftkv.os.OperatingSystem;
import raftkv.service.auth.AuditLog;

/**
 * The audit log in the data directory, with {@link #OLD_FILES} rotated predecessors. The file is
 * opened for each line, so it does not exist before the first, and may be moved away at any time.
 */
final class AuditFile implements AuditLog.Sink {
  static final String NAME = "audit.log";
  static final long MAX_BYTES = 8 << 20;
  static final int OLD_FILES = 4;

  private static final Pattern UNWRITTEN_EVENT =
      Pattern.compile("(cannot write to " + Pattern.quote(NAME) + " \\(.*?\\)): \\{.*");

  private final Path directory;
  private final long maxBytes;
  private final Consumer<String> warnings;

  /**
   * Creates the sink.
   *
   * @param maxBytes {@link #MAX_BYTES} in production
   * @param warnings gets the lines that cannot be written: a full disk must not block a revocation
   */
  AuditFile(Path directory, long maxBytes, Consumer<String> warnings) {
    this.directory = directory;
    this.maxBytes = maxBytes;
    this.warnings = warnings;
  }

  @Override
  public void append(String line) {
    ByteBuffer bytes = StandardCharsets.US_ASCII.encode(line + "\n");
    try {
      if (Files.exists(file(0)) && Files.size(file(0)) + bytes.remaining() > maxBytes) {
        rotate();
      }
      write(bytes);
    } catch (IOException failure) {
      warnings.accept("cannot write to " + NAME + " (" + failure + "): " + line);
    }
  }

  /** Removes the events, which can name keys, from the warnings about them in a node's log. */
  static String withoutEvents(String log) {
    return UNWRITTEN_EVENT.matcher(log).replaceAll("$1");
  }

  private void rotate() throws IOException {
    for (int age = OLD_FILES; age > 0; age--) {
      if (Files.exists(file(age - 1))) {
        Files.move(file(age - 1), file(age), StandardCopyOption.REPLACE_EXISTING);
      }
    }
  }

  private void write(ByteBuffer bytes) throws IOException {
    try (FileChannel file =
        FileChannel.open(
            file(0),
            EnumSet.of(StandardOpenOption.CREATE, StandardOpenOption.APPEND),
            OperatingSystem.privateFile())) {
      long size = file.size();
      try {
        while (bytes.hasRemaining()) {
          file.write(bytes);
        }
      } catch (IOException failure) {
        // Half a line would corrupt the next one.
        file.truncate(size);
        throw failure;
      }
      file.force(false);
    }
  }

  private Path file(int age) {
    return directory.resolve(age == 0 ? NAME : NAME + "." + age);
  }
}
