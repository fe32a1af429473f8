package raftkv.cli;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.Input;

/** The stdin of a command in the shell: the lines up to an empty one, read on demand. */
final class ShellBlock extends InputStream implements Input.Paragraph {
  private static final String PROMPT = "  > ";

  private final ShellInput input;
  private final ShellLine command;
  private final Consumer<String> warnings;
  private @Nullable InputStream content;
  private boolean isCancelled;
  private boolean hasEnded;

  ShellBlock(ShellInput input, ShellLine command, Consumer<String> warnings) {
    this.warnings = warnings;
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

  /** Whether the stdin of this process holds a script, which nothing else may read. */
  boolean isInScript() {
    return input instanceof ScriptInput;
  }

  /** Whether some of the command's input may still be unread after it exited with this code. */
  boolean mayContinueAfter(int exitCode) {
    if (isCancelled || exitCode < ExitCode.USAGE) {
      return false;
    }
    if (command.isTxn()) {
      return exitCode == ExitCode.USAGE;
    }
    return !hasEnded && command.namesStdin();
  }

  private InputStream content() throws IOException {
    if (content == null) {
      if (command.hasLiteralDash()) {
        // Commands fetch the value "-" from stdin, so that is where a literal one goes.
        content = new ByteArrayInputStream(new byte[] {'-'});
      } else if (command.isTxn()) {
        byte[] txn = Input.all(new Lines(), "the transaction");
        checkComplete(new String(txn, StandardCharsets.UTF_8));
        content = new ByteArrayInputStream(txn);
      } else {
        content = new Lines();
      }
    }
    return content;
  }

  /** Rejects a transaction that was evidently not meant to end where it does. */
  private void checkComplete(String txn) throws IOException {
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

  /** Holds one line at a time, so that the reader decides how much input is too much. */
  private final class Lines extends InputStream implements Input.Paragraph {
    private InputStream line = InputStream.nullInputStream();
    private @Nullable String unmeantEnd;
    private boolean mayWarn = !command.isTxn();

    @Override
    public int read() throws IOException {
      return unread().read();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      return length == 0 ? 0 : unread().read(into, offset, length);
    }

    private InputStream unread() throws IOException {
      if (line.available() == 0 && !hasEnded) {
        String text = next();
        if (text == null || text.isEmpty()) {
          hasEnded = true;
        } else {
          checkForMissedEnd(text);
          line = new ByteArrayInputStream((text + '\n').getBytes(StandardCharsets.UTF_8));
        }
      }
      return line;
    }

    /** If the empty line is missing, the commands after it are taken for input. */
    private void checkForMissedEnd(String text) {
      if (text.matches("[\\s\\h]+")) {
        unmeantEnd =
            input.aboutLine(
                "it has only spaces: empty it to end the command's input, or remove it");
      } else if (unmeantEnd != null) {
        throw new UsageError(unmeantEnd);
      } else if (!isInScript() && ShellLine.approximate(text).isEnd()) {
        warnings.accept("it is read as input: an empty line ends that, and Ctrl-C cancels it");
      } else if (mayWarn && Word.bare(text.strip().split("\\s", 2)[0]).beginsCommand()) {
        String doubt = "it is read as input: if it is a command, put an empty line before it";
        if (isInScript()) {
          throw new UsageError(input.aboutLine(doubt + "; otherwise pass the input in a file"));
        }
        mayWarn = false;
        warnings.accept(doubt);
      }
    }

    private @Nullable String next() throws IOException {
      try {
        return input.next(PROMPT);
      } catch (InterruptedIOException cancelled) {
        isCancelled = true;
        throw cancelled;
      }
    }
  }
}
