package raftkv.server;

import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine;

/**
 * Expands a leading {@code ~/}, which no shell does in a file or in {@code --data-dir=~/kv}. A path
 * that exists under its literal name is kept, because earlier releases stored data there.
 *
 * @param home the value of HOME; empty if it is not set
 */
record HomePaths(String home) implements CommandLine.ITypeConverter<Path> {
  @Override
  public Path convert(String text) {
    if (text.isEmpty()) {
      // Usually a shell's unset variable. Java would take it for the current directory.
      throw new CommandLine.TypeConversionException(
          "the path is empty: write . for the current directory");
    }
    Path literal = Path.of(text);
    if (!text.startsWith("~") || Files.exists(literal)) {
      return literal;
    }
    if (home.isEmpty() || !literal.startsWith("~")) {
      throw new CommandLine.TypeConversionException(
          "cannot expand the ~ in '" + text + "': write the full path");
    }
    return Path.of(home, text.substring(1));
  }
}
