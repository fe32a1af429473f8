package raftkv.server;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import raftkv.command.UsageException;

/**
 * Where an option's value comes from if it is not on the command line: its environment variable,
 * else the configuration file.
 */
final class OptionSources implements CommandLine.IDefaultValueProvider {
  static final String PREFIX = "KV_";

  private static final String DEFAULT = "default";

  private final Map<String, String> environment;
  private final ConfigFile file;

  OptionSources(Map<String, String> environment, ConfigFile file) {
    this.environment = environment;
    this.file = file;
  }

  @Override
  public @Nullable String defaultValue(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option) || isForHelp(option)) {
      return null;
    }
    String value = fromEnvironment(option);
    if (value != null) {
      return value;
    }
    ConfigFile.Setting setting = file.settings().get(name(option));
    return setting == null ? null : setting.value();
  }

  /**
   * The option's variable, or null if it is not set. For a service named {@code kv} or {@code
   * kv-http}, Kubernetes sets KV_PORT or KV_HTTP_PORT to a URL, which is not meant as an option.
   */
  private @Nullable String fromEnvironment(OptionSpec option) {
    String variable = variable(option);
    String value = environment.getOrDefault(variable, "").strip();
    boolean isServiceLink = variable.endsWith("_PORT") && value.matches("(tcp|udp|sctp)://.*");
    return value.isEmpty() || isServiceLink ? null : value;
  }

  /** The file and line that set an option, as the start of an error message; empty if none does. */
  String placeInFile(@Nullable ArgSpec argument) {
    ConfigFile.Setting setting =
        argument instanceof OptionSpec option ? file.settings().get(name(option)) : null;
    return setting == null ? "" : file.path() + " line " + setting.line() + ": ";
  }

  /**
   * Returns a warning for each option that has its default because its line in the file is empty.
   *
   * @param dataDirectory the directory that the node would use
   * @throws UsageException if that makes the node start a new store
   */
  List<String> emptyValues(CommandLine.ParseResult parsed, Path dataDirectory) {
    List<String> warnings = new ArrayList<>();
    for (OptionSpec option : parsed.commandSpec().options()) {
      Integer line = file.emptyLines().get(name(option));
      if (line == null || !origin(option, parsed).equals(DEFAULT)) {
        continue;
      }
      String empty = file.path() + " line " + line + ": " + name(option) + " has no value";
      String advice = ": set it, or remove the line";
      if (name(option).equals("data-dir") && !Files.isDirectory(dataDirectory)) {
        throw new UsageException(
            empty + ", so a new store would start in " + dataDirectory + advice);
      }
      warnings.add(empty + ", so its default applies" + advice);
    }
    return warnings;
  }

  /** What each option is, and where that comes from: a line for each. */
  String table(CommandLine.ParseResult parsed) {
    StringBuilder table = new StringBuilder();
    List<OptionSpec> options = parsed.commandSpec().options();
    for (OptionSpec option : options) {
      if (!isForHelp(option)) {
        String value = value(option);
        table.append(
            String.format(
                "%-26s %-30s %s%n",
                name(option), value, value.isEmpty() ? "" : origin(option, parsed)));
      }
    }
    return table.toString().stripTrailing();
  }

  private static String value(OptionSpec option) {
    Object value = option.getValue();
    if (value instanceof List<?> list) {
      return String.join(",", list.stream().map(String::valueOf).toList());
    }
    return value == null ? "" : value.toString();
  }

  private String origin(OptionSpec option, CommandLine.ParseResult parsed) {
    if (parsed.hasMatchedOption(option.longestName())) {
      return option.longestName();
    }
    if (fromEnvironment(option) != null) {
      return variable(option);
    }
    ConfigFile.Setting setting = file.settings().get(name(option));
    return setting == null ? DEFAULT : file.path() + " line " + setting.line();
  }

  static boolean isForHelp(OptionSpec option) {
    return option.usageHelp() || option.versionHelp();
  }

  /** The option's name without dashes, as the file has it. */
  static String name(OptionSpec option) {
    return option.longestName().substring(2);
  }

  private static String variable(OptionSpec option) {
    return PREFIX + name(option).replace('-', '_').toUpperCase(Locale.ROOT);
  }
}
