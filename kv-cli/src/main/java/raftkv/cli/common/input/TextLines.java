package raftkv.cli.common.input;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;

/**
 * The lines of a script, a transaction or a file of entries. Every command reads them here, so that
 * all follow the same rules:
 *
 * <ul>
 *   <li>A NUL is refused. UTF-16 and compressed files have one in their first line.
 *   <li>A line ends in LF or CRLF, and has a maximum length.
 *   <li>A byte-order mark is dropped from any line, because concatenation moves it there.
 * </ul>
 *
 * <p>It never waits for more than the current line: the writer of a pipe may wait for each result.
 */
public final class TextLines {
  private static final byte[] BYTE_ORDER_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  /** What a carriage return means if no line feed follows it. */
  public enum BareCr {
    ENDS_LINE,
    IS_DATA
  }

  private final InputStream in;
  private final String name;
  private final BareCr bareCr;
  private final long maxLineBytes;

  /** BufferedInputStream would take a lock for each byte. */
  private final byte[] buffer = new byte[64 << 10];

  private int position;
  private int limit;
  private byte[] line = new byte[8 << 10];
  private long number;
  private boolean followsCr;

  /**
   * Starts at the beginning of the input.
   *
   * @param name the name of the input for messages
   */
  public TextLines(InputStream in, String name, BareCr bareCr, long maxLineBytes) {
    this.in = in;
    this.name = name;
    this.bareCr = bareCr;
    this.maxLineBytes = maxLineBytes;
  }

  /** The lines of a script or a transaction. */
  public static TextLines ofCommands(InputStream in, String name) {
    return new TextLines(in, name, BareCr.ENDS_LINE, Input.MAX_BYTES);
  }

  /** The number of the last line, from 1. */
  public long number() {
    return number;
  }

  /** Whether more input has already arrived. */
  public boolean isReady() throws IOException {
    if (followsCr && (position < limit || in.available() > 0)) {
      skipLineFeed();
    }
    return position < limit || in.available() > 0;
  }

  /**
   * Returns the next line without its line end, or null after the last one.
   *
   * @throws UsageError if the input is not text, or the line is too long
   */
  public byte @Nullable [] next() throws IOException {
    if (followsCr) {
      skipLineFeed();
    }
    int next = read();
    if (next < 0) {
      return null;
    }
    number++;
    int length = 0;
    for (; next >= 0 && !endsLine(next); next = read()) {
      if (length > maxLineBytes) {
        throw tooLong(number);
      }
      if (next == 0) {
        throw mistake(number, Utf8.NOT_TEXT);
      }
      if (length == line.length) {
        line = Arrays.copyOf(line, 2 * length);
      }
      line[length++] = (byte) next;
      length += copyOrdinaryBytes(length);
    }
    followsCr = next == '\r';
    int mark = BYTE_ORDER_MARK.length;
    boolean isMarked = length >= mark && Arrays.equals(line, 0, mark, BYTE_ORDER_MARK, 0, mark);
    boolean endsInCr = length > 0 && line[length - 1] == '\r';
    return Arrays.copyOfRange(line, isMarked ? mark : 0, endsInCr ? length - 1 : length);
  }

  /**
   * Decodes the line with that number.
   *
   * @throws UsageError if it is not UTF-8
   */
  public String text(byte[] bytes, long lineNumber) {
    String text = Utf8.text(bytes, 0, bytes.length);
    if (text == null) {
      throw mistake(lineNumber, Utf8.NOT_TEXT);
    }
    return text;
  }

  /** Creates an error about a line. */
  public UsageError mistake(long lineNumber, String what) {
    return new UsageError(about(lineNumber, what));
  }

  /** Returns a message about a line. */
  public String about(long lineNumber, String what) {
    return "line " + lineNumber + " of " + name + ": " + what;
  }

  /** Creates the error about a line that is too long. */
  public UsageError tooLong(long lineNumber) {
    return mistake(lineNumber, "the line exceeds the maximum key and value size");
  }

  private boolean endsLine(int next) {
    return next == '\n' || (next == '\r' && bareCr == BareCr.ENDS_LINE);
  }

  private void skipLineFeed() throws IOException {
    followsCr = false;
    int next = read();
    if (next >= 0 && next != '\n') {
      position--;
    }
  }

  private int read() throws IOException {
    if (position == limit) {
      limit = Math.max(0, in.read(buffer));
      position = 0;
    }
    return position < limit ? buffer[position++] & 0xff : -1;
  }

  /** Appends the buffered bytes that need none of the checks of {@link #next}, and counts them. */
  private int copyOrdinaryBytes(int length) {
    long room = Math.min(limit - position, Math.min(line.length, maxLineBytes) - length);
    int count = 0;
    while (count < room && (buffer[position + count] & 0xff) > '\r') {
      count++;
    }
    System.arraycopy(buffer, position, line, length, count);
    position += count;
    return count;
  }
}
