package raftkv.server;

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
   * Returns a warning for each option that has its default because it was left empty, as by a
   * template's unset variable.
   *
   * @param dangers what the default would lead to, for the options that must not be empty
   * @throws UsageException if one of those is empty
   */
  List<String> emptyValues(CommandLine.ParseResult parsed, Map<String, String> dangers) {
    List<String> warnings = new ArrayList<>();
    for (OptionSpec option : parsed.commandSpec().options()) {
      String place = isForHelp(option) ? null : placeOfEmptyValue(option, parsed);
      if (place == null) {
        continue;
      }
      String effect = dangers.getOrDefault(name(option), "its default applies");
      String message =
          place + " has no value, so " + effect + ": set it, or remove it to accept that";
      UsageException.check(!dangers.containsKey(name(option)), message);
      warnings.add(message);
    }
    return warnings;
  }

  /** The flag, variable or line that leaves the option without a value; null if none does. */
  private @Nullable String placeOfEmptyValue(OptionSpec option, CommandLine.ParseResult parsed) {
    String origin = origin(option, parsed);
    if (!origin.equals(DEFAULT)) {
      // "$A,$B" leaves only a comma.
      return option.isMultiValue() && value(option).replace(',', ' ').isBlank() ? origin : null;
    }
    String value = environment.get(variable(option));
    if (value != null && value.isBlank()) {
      return variable(option);
    }
    Integer line = file.emptyLines().get(name(option));
    return line == null ? null : file.path() + " line " + line + ": " + name(option);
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
