package raftkv.cli.common.input;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;

/**
 * The user's input: stdin, or a file. Whatever is held in memory has a limit, which is checked
 * while reading.
 *
 * <p>A file may be a pipe, so it is only ever read in sequence. The other methods of the JDK's file
 * streams ask for the file's position, depending on the JDK's version, and then fail with "Illegal
 * seek".
 */
public final class Input extends InputStream {
  /** The limit for a value, a transaction or a line. No cluster accepts a larger write. */
  public static final int MAX_BYTES = 4 << 20;

  private final InputStream source;

  private Input(InputStream source) {
    this.source = source;
  }

  public static Input of(Path file) throws IOException {
    return new Input(Files.newInputStream(file));
  }

  /**
   * Whether a file name means the command's stdin. In the shell, that is not the stdin of the
   * process, which holds the script.
   */
  public static boolean isStdin(String name) {
    return name.equals("-") || name.equals("/dev/stdin") || name.equals("/dev/fd/0");
  }

  /** Opens a file by its name, or returns stdin. */
  public static InputStream of(String name, InputStream stdin) throws IOException {
    return isStdin(name) ? stdin : of(Path.of(name));
  }

  /**
   * Reads to the end.
   *
   * @param what the subject of the error message
   * @throws UsageError as soon as there are more than {@link #MAX_BYTES}
   */
  public static byte[] all(InputStream in, String what) throws IOException {
    byte[] bytes = in.readNBytes(MAX_BYTES + 1);
    if (bytes.length > MAX_BYTES) {
      throw tooLong(what, MAX_BYTES);
    }
    return bytes;
  }

  /**
   * Returns the bytes before the next line feed, or null at the end. Reads no further.
   *
   * @throws UsageError as soon as there are more than {@code maxBytes}
   */
  public static byte @Nullable [] line(InputStream in, int maxBytes, String what)
      throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    int next = in.read();
    for (; next >= 0 && next != '\n'; next = in.read()) {
      if (line.size() == maxBytes) {
        throw tooLong(what, maxBytes);
      }
      line.write(next);
    }
    return next < 0 && line.size() == 0 ? null : line.toByteArray();
  }

  private static UsageError tooLong(String what, int maxBytes) {
    return new UsageError(what + " is longer than " + maxBytes + " bytes");
  }

  @Override
  public int read() throws IOException {
    return source.read();
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    return source.read(into, offset, length);
  }

  @Override
  public void close() throws IOException {
    source.close();
  }

  /** Marks the stdin of a command in the shell, which ends at the first empty line. */
  public interface Paragraph {}
}
