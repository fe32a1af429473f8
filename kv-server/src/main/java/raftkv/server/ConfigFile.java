package raftkv.server;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine;
import raftkv.command.CommandTree;
import raftkv.command.UsageException;
import raftkv.storage.io.IoCause;

/**
 * The options in a file: {@code name = value} a line, with the names of the command line. A {@code
 * #} at the start of a line or after a space begins a comment. A mistake in the file is an error,
 * because nobody would notice an option that is ignored.
 *
 * @param path the file; empty if there is none
 * @param settings by the option's name without dashes
 * @param emptyLines the lines on which options have no value, as from a template's unset variable
 */
record ConfigFile(String path, Map<String, Setting> settings, Map<String, Integer> emptyLines) {
  /** The option that names the file. */
  static final String OPTION = "config";

  static final ConfigFile NONE = new ConfigFile("", Map.of(), Map.of());

  /** One line of the file, counted from 1. */
  record Setting(String value, int line) {}

  /**
   * Reads the file.
   *
   * @param line knows the options that there are
   * @throws UsageException if it cannot be read or has a mistake, with its line
   */
  static ConfigFile read(String path, CommandLine line) {
    Map<String, Setting> settings = new TreeMap<>();
    Map<String, Integer> emptyLines = new TreeMap<>();
    int number = 0;
    for (String raw : text(path).lines().toList()) {
      number++;
      String text = raw.strip();
      if (text.isEmpty() || text.startsWith("#")) {
        continue;
      }
      String place = path + " line " + number + ": ";
      int equals = text.indexOf('=');
      if (equals < 1) {
        throw new UsageException(place + "'" + text + "' is not of the form name = value");
      }
      String name = text.substring(0, equals).strip();
      check(name, line, place);
      boolean isPath = line.getCommandSpec().findOption(name).type() == Path.class;
      String value = value(text.substring(equals + 1).strip(), isPath, place);
      if (value.isEmpty()) {
        emptyLines.put(name, number);
      } else if (settings.put(name, new Setting(value, number)) != null) {
        throw new UsageException(place + name + " is set twice");
      }
    }
    return new ConfigFile(path, settings, emptyLines);
  }

  private static String text(String path) {
    try {
      byte[] bytes = Files.readAllBytes(Path.of(path));
      String text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      // Some editors write a byte-order mark, which concatenation moves to any line.
      return text.replaceAll("(?m)^\ufeff", "");
    } catch (CharacterCodingException e) {
      throw new UsageException("--config " + path + " is not valid UTF-8");
    } catch (IOException e) {
      throw new UsageException("--config " + path + " cannot be read: " + IoCause.of(e));
    } catch (InvalidPathException e) {
      throw new UsageException("--config: " + e.getMessage());
    }
  }

  private static void check(String name, CommandLine line, String place) {
    List<String> known =
        line.getCommandSpec().options().stream()
            .filter(option -> !OptionSources.isForHelp(option))
            .map(OptionSources::name)
            .toList();
    if (name.equals(OPTION)) {
      throw new UsageException(place + "config cannot be set in a configuration file");
    }
    if (!known.contains(name)) {
      String hint = CommandTree.suggestion(name, known).orElse("");
      throw new UsageException(place + "unknown option '" + name + "'" + hint);
    }
  }

  private static String value(String written, boolean isPath, String place) {
    try {
      return isPath ? ConfigValue.path(written) : ConfigValue.text(written);
    } catch (UsageException | InvalidPathException wrong) {
      throw new UsageException(place + wrong.getMessage());
    }
  }
}
