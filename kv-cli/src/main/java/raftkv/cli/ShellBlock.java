package raftkv.cli;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.UsageError;

/** The stdin of a command in the shell: the lines up to an empty one, read on first use. */
final class ShellBlock extends InputStream {
  private static final String PROMPT = "  > ";

  private final ShellInput input;
  private final ShellLine command;
  private @Nullable InputStream content;
  private boolean isCancelled;

  ShellBlock(ShellInput input, ShellLine command) {
    this.input = input;
    this.command = command;
  }

  @Override
  public int read() throws IOException {
    return content().read();
  }

  @Override
  public int read(byte[] into, int offset, int length) throws IOException {
    return content().read(into, offset, length);
  }

  /** Whether some of the command's input may still be unread after it exited with this code. */
  boolean mayContinueAfter(int exitCode) {
    if (isCancelled || exitCode < ExitCode.USAGE) {
      return false;
    }
    if (command.isTxn()) {
      return exitCode == ExitCode.USAGE;
    }
    return content == null && command.namesStdin();
  }

  private InputStream content() throws IOException {
    if (content == null) {
      // Commands fetch the value "-" from stdin, so that is where a literal one goes.
      String text = command.hasLiteralDash() ? "-" : readLines();
      if (command.isTxn()) {
        checkComplete(text);
      }
      content = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    }
    return content;
  }

  private String readLines() throws IOException {
    StringBuilder text = new StringBuilder();
    try {
      String line = input.next(PROMPT);
      while (line != null && !line.isEmpty()) {
        text.append(line).append('\n');
        line = input.next(PROMPT);
      }
    } catch (InterruptedIOException cancelled) {
      isCancelled = true;
      throw cancelled;
    }
    return text.toString();
  }

  /** Rejects a transaction that was evidently not meant to end where it does. */
  private void checkComplete(String txn) throws IOException {
    if (txn.strip().lines().anyMatch(String::isBlank)) {
      throw new UsageError(
          "the transaction has a line of only spaces: remove it, or empty it to end the transaction");
    }
    boolean endsInClause =
        statements(txn.lines())
            .reduce((first, last) -> last)
            .filter(ShellLine::isTxnClause)
            .isPresent();
    boolean clauseFollows =
        statements(input.preview())
            .takeWhile(line -> line.isTxnClause() || !(line.isTxn() || line.namesStdin()))
            .anyMatch(ShellLine::isTxnClause);
    if (endsInClause || clauseFollows) {
      throw new UsageError(
          "the transaction is incomplete: in the shell it ends at the first empty line");
    }
  }

  private static Stream<ShellLine> statements(Stream<String> lines) {
    return lines.map(ShellLine::approximate).filter(line -> !line.words().isEmpty());
  }
}
