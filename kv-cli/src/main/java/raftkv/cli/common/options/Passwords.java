package raftkv.cli.common.options;

import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.FileError;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.input.Utf8;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Terminal;
import raftkv.os.OperatingSystem;

/** Gets passwords from a file, a variable or a prompt. Other users could read an argument. */
final class Passwords {
  /** Far above the nodes' limit, but small enough to stop at the wrong file. */
  static final int MAX_BYTES = 1_024;

  /** Some Windows editors begin a UTF-8 file with it. */
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private final Terminal terminal;

  Passwords(Terminal terminal) {
    this.terminal = terminal;
  }

  /**
   * Returns the source of a login's password. A regular file is read again for each login, so that
   * a long-running command survives a password change; a pipe can be read only once.
   */
  Supplier<String> forLogin(String user, @Nullable Path file) {
    if (file != null) {
      String first = read(file);
      return Files.isRegularFile(file) ? () -> read(file) : () -> first;
    }
    String given = variable("KV_PASSWORD");
    String sources = "--password-file, KV_PASSWORD";
    String password = given.isEmpty() ? prompt("Password for " + user, sources) : given;
    return () -> password;
  }

  /** Returns a password to be set. A prompt asks twice. */
  String forChange(String user, @Nullable Path file) {
    if (file != null) {
      return Input.isStdin(file.toString()) ? readStdin() : read(file);
    }
    String given = variable("KV_NEW_PASSWORD");
    if (!given.isEmpty()) {
      return given;
    }
    String sources = "--new-password-file, KV_NEW_PASSWORD";
    String password = prompt("New password for " + user, sources);
    if (!password.equals(prompt("Repeat the new password", sources))) {
      throw new UsageError("the passwords do not match");
    }
    return password;
  }

  private String variable(String name) {
    return terminal.environment().getOrDefault(name, "");
  }

  private String prompt(String question, String sources) {
    String required = "a password is required: use " + sources + " or a terminal";
    if (!terminal.isErrTerminal()) {
      throw new UsageError(required);
    }
    Console console = OperatingSystem.windowsConsole();
    if (console != null) {
      char[] typed = console.readPassword("%s: ", Escapes.visible(question));
      if (typed == null || typed.length == 0) {
        throw new UsageError("the password is empty");
      }
      return new String(typed);
    }
    try (HiddenInput input = new HiddenInput()) {
      terminal.ask(question + ": ");
      try {
        return firstLine(input.stream(), "the password");
      } finally {
        terminal.err().println();
        terminal.err().flush();
      }
    } catch (IOException noTerminal) {
      throw new UsageError(required + " (" + FileError.describe(noTerminal) + ")");
    }
  }

  private String readStdin() {
    try {
      return firstLine(terminal.in(), "the password on stdin");
    } catch (IOException unreadable) {
      throw new UsageError("cannot read the password: " + FileError.describe(unreadable));
    }
  }

  private static String read(Path file) {
    try (InputStream in = Input.of(file)) {
      return firstLine(in, "the password in " + file);
    } catch (IOException unreadable) {
      throw new UsageError("cannot read the password file: " + FileError.describe(unreadable));
    }
  }

  /** Reads no further than the line's end, which may be LF or CRLF. Spaces are significant. */
  private static String firstLine(InputStream in, String what) throws IOException {
    byte[] line = Input.line(in, MAX_BYTES, what);
    if (line == null) {
      throw new UsageError(what + " is empty");
    }
    int length = line.length;
    String text = Utf8.text(line, 0, length > 0 && line[length - 1] == '\r' ? length - 1 : length);
    if (text != null && text.startsWith(BYTE_ORDER_MARK)) {
      text = text.substring(1);
    }
    if (text == null || text.isEmpty()) {
      throw new UsageError(
          what + (text == null ? " is UTF-16 or another encoding: use UTF-8" : " is empty"));
    }
    return text;
  }
}
