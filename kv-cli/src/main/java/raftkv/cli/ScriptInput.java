package raftkv.cli;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.Input;
import raftkv.cli.common.ResultPrinter;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.Utf8;

/** Lines from a pipe or a file. The writer of a pipe may wait for each result. */
final class ScriptInput implements ShellInput {
  private final InputStream in;

  /** Has one character for each byte, so that a decoding error belongs to its own line. */
  private final Deque<String> previewed = new ArrayDeque<>();

  private long previewedBytes;
  private int lineNumber;
  private boolean isDiscarded;

  ScriptInput(InputStream in) {
    this.in = new BufferedInputStream(in);
  }

  @Override
  public @Nullable String next(String prompt) throws IOException {
    if (isDiscarded || (previewed.isEmpty() && !readLine())) {
      return null;
    }
    byte[] bytes = previewed.remove().getBytes(StandardCharsets.ISO_8859_1);
    previewedBytes -= bytes.length + 1;
    lineNumber++;
    String line = Utf8.text(bytes, 0, bytes.length);
    if (line == null) {
      isDiscarded = true;
      throw new UsageError("line " + lineNumber + " is not UTF-8: the script stops here");
    }
    return line;
  }

  private boolean readLine() throws IOException {
    byte[] bytes;
    try {
      bytes = Input.line(in, Input.MAX_BYTES, "line " + (lineNumber + previewed.size() + 1));
    } catch (UsageError tooLong) {
      isDiscarded = true;
      throw new UsageError(tooLong.getMessage() + ": the script stops here");
    }
    if (bytes == null) {
      return false;
    }
    // A carriage return alone ends a line too.
    for (String line : (new String(bytes, StandardCharsets.ISO_8859_1) + '\n').lines().toList()) {
      previewed.add(line);
      previewedBytes += line.length() + 1;
    }
    return true;
  }

  @Override
  public Stream<String> preview() throws IOException {
    boolean hasMore = true;
    while (hasMore && previewedBytes < Input.MAX_BYTES && in.available() > 0) {
      hasMore = readLine();
    }
    return previewed.stream()
        .map(
            line -> new String(line.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8));
  }

  @Override
  public void discard(ResultPrinter printer) {
    if (!isDiscarded) {
      printer.note(
          "stopped after line " + lineNumber + ": the next lines may belong to the failed command");
    }
    isDiscarded = true;
  }
}
