package raftkv.cli;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.output.ResultPrinter;

/** The lines of a shell. */
interface ShellInput {
  /**
   * Returns the next line, or null after the last one.
   *
   * @throws InterruptedIOException if the user cancels the line
   */
  @Nullable String next(String prompt) throws IOException;

  /** Adds the position of the last line to a message, if the user cannot see it. */
  default String aboutLine(String message) {
    return message;
  }

  /** Returns lines that have already arrived, without consuming them or waiting for more. */
  Stream<String> preview() throws IOException;

  /** Discards the input after an error, because it may be data and must not run as commands. */
  void discard(ResultPrinter printer) throws IOException;
}
