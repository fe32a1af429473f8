package raftkv.os;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A UTF-8 stream whose lines end with a line feed, also on Windows, so that a program's results are
 * the same on every system. Carriage returns in the printed data are kept.
 */
public class LineFeeds extends PrintStream {
  public LineFeeds(OutputStream out) {
    super(out, false, StandardCharsets.UTF_8);
  }

  /** Wraps a stream, unless its lines already end with a line feed. */
  public static PrintStream of(PrintStream out) {
    return OperatingSystem.isWindows() ? new LineFeeds(out) : out;
  }

  /** A writer for help texts, in which a library has already put the system's line ends. */
  public static PrintWriter forHelp(PrintStream stream) {
    OutputStream filter =
        new FilterOutputStream(stream) {
          @Override
          public void write(int one) throws IOException {
            if (one != '\r') {
              super.write(one);
            }
          }
        };
    return new PrintWriter(
        OperatingSystem.isWindows() ? filter : stream, true, StandardCharsets.UTF_8);
  }

  @Override
  public void println() {
    print('\n');
  }

  @Override
  public void println(@Nullable String line) {
    print(line + '\n');
  }

  @Override
  public void println(@Nullable Object line) {
    println(String.valueOf(line));
  }

  @Override
  public void println(long number) {
    println(Long.toString(number));
  }

  @Override
  public void println(int number) {
    println(Integer.toString(number));
  }
}
