package raftkv.cli.common.output;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.input.Utf8;
import raftkv.client.KvValue;
import raftkv.os.LineFeeds;

/**
 * The streams and the environment of a call.
 *
 * @param environment the environment variables, including those set by the launcher
 * @param outIsPipe whether stdout is a pipe; if writing to it fails, its reader has closed it
 */
public record Terminal(
    PrintStream out,
    PrintStream err,
    InputStream in,
    Map<String, String> environment,
    BooleanSupplier outIsPipe) {
  /** Returns the value for an argument: the word itself, or all of stdin for "-". */
  public KvValue value(String word) throws IOException {
    return word.equals("-") ? Utf8.value(Input.all(in, "the value")) : KvValue.of(word);
  }

  /** Whether stdout is a terminal. Java cannot find out, so the launcher sets a variable. */
  public boolean isOutTerminal() {
    return environment.getOrDefault("KV_STDOUT_TTY", "").equals("1");
  }

  /** Whether stderr is a terminal. */
  public boolean isErrTerminal() {
    return environment.getOrDefault("KV_STDERR_TTY", "").equals("1");
  }

  /** Whether somebody can be asked: stdin and stderr are terminals. */
  public boolean isInteractive() {
    return isErrTerminal() && isInTerminal();
  }

  /**
   * Whether a command has to ask before it destroys data. A script is not asked, but a person is
   * never skipped.
   *
   * @throws UsageError if there is a person, who would not see the question
   */
  public boolean needsConfirmation() {
    if (isInTerminal() && !isErrTerminal()) {
      throw new UsageError("cannot ask for confirmation while stderr is redirected: add --yes");
    }
    return isInTerminal();
  }

  /**
   * Refuses a command that must not run unconfirmed, if there is nobody to ask.
   *
   * @param remedy the options that replace the answer
   */
  public void requirePerson(String command, String remedy) {
    if (!needsConfirmation()) {
      throw new UsageError(command + " has no terminal to ask for confirmation: add " + remedy);
    }
  }

  private boolean isInTerminal() {
    return environment.getOrDefault("KV_STDIN_TTY", "").equals("1");
  }

  /**
   * Prints a line on stderr. Keys and names in it may contain anything, so line ends and other
   * hidden characters are escaped.
   */
  public void message(String line) {
    err.println(Escapes.visible(line));
  }

  /** The same for a prompt, which has no line end. */
  public void ask(String prompt) {
    err.print(Escapes.visible(prompt));
    err.flush();
  }

  /** Asks a question, and returns whether the answer is yes. */
  public boolean confirm(String question) throws IOException {
    ask("kv-cli: " + question);
    byte[] line = Input.line(in, Input.MAX_BYTES, "the answer");
    String answer = line == null ? "" : new String(line, StandardCharsets.UTF_8);
    return answer.strip().toLowerCase(Locale.ROOT).matches("y|yes");
  }

  /**
   * Returns a terminal whose output is escaped, so that stored data cannot control a real terminal.
   * This applies to stderr, and to stdout if it is a terminal. Files and pipes receive the data
   * unchanged.
   */
  public Terminal escaped() {
    PrintStream shown = isOutTerminal() ? escaped(out) : LineFeeds.of(out);
    return new Terminal(shown, escaped(err), in, environment, outIsPipe);
  }

  private static PrintStream escaped(PrintStream stream) {
    return new Escaped(stream);
  }

  /** Clears the screen, if stdout is a terminal. */
  public void clearScreen() {
    if (out instanceof Escaped escaped) {
      escaped.flush();
      escaped.plain.print("\033[H\033[J");
    }
  }

  private static final class Escaped extends LineFeeds {
    private final PrintStream plain;

    Escaped(PrintStream plain) {
      super(new VisibleOutput(plain));
      this.plain = plain;
    }
  }

  public Path temporaryDirectory() {
    String directory = environment.getOrDefault("TMPDIR", "");
    return Path.of(directory.isEmpty() ? System.getProperty("java.io.tmpdir") : directory);
  }
}
