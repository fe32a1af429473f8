package raftkv.cli;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.input.TextLines;
import raftkv.cli.common.output.ResultPrinter;

/** Lines from a pipe or a file. The writer of a pipe may wait for each result. */
final class ScriptInput implements ShellInput {
  private final TextLines lines;

  /** Not decoded yet, so that a decoding error belongs to its own line. */
  private final Deque<byte[]> previewed = new ArrayDeque<>();

  private long previewedBytes;
  private int lineNumber;
  private boolean isDiscarded;

  ScriptInput(InputStream in) {
    this.lines = TextLines.ofCommands(in, "the script");
  }

  @Override
  public @Nullable String next(String prompt) throws IOException {
    if (isDiscarded || (previewed.isEmpty() && !readLine())) {
      return null;
    }
    byte[] bytes = previewed.remove();
    previewedBytes -= bytes.length + 1;
    try {
      return lines.text(bytes, ++lineNumber);
    } catch (UsageError notText) {
      throw stop(notText);
    }
  }

  private boolean readLine() throws IOException {
    byte[] bytes;
    try {
      bytes = lines.next();
    } catch (UsageError unreadable) {
      throw stop(unreadable);
    }
    if (bytes != null) {
      previewed.add(bytes);
      previewedBytes += bytes.length + 1;
    }
    return bytes != null;
  }

  private UsageError stop(UsageError cause) {
    isDiscarded = true;
    return new UsageError(cause.getMessage() + "; the script stops here");
  }

  @Override
  public String aboutLine(String message) {
    return lines.about(lineNumber, message);
  }

  @Override
  public Stream<String> preview() throws IOException {
    boolean hasMore = true;
    while (hasMore && previewedBytes < Input.MAX_BYTES && lines.isReady()) {
      hasMore = readLine();
    }
    return previewed.stream().map(line -> new String(line, StandardCharsets.UTF_8));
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
