package raftkv.cli.load;

import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import raftkv.cli.common.UsageError;

/**
 * Writes the lines of a .env file, such that Docker Compose and sh read the same and run nothing.
 */
final class EnvWriter {
  private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_]\\w*");
  private static final Pattern BARE = Pattern.compile("[\\w@%+:,./-]*");

  /** bash evaluates what is assigned to these as arithmetic, which can run commands. */
  private static final Pattern ARITHMETIC =
      Pattern.compile("OPTIND|S?RANDOM|HISTCMD|SECONDS|LINENO|MAILCHECK|BASHPID|BASH_SUBSHELL");

  private final Map<String, String> namesByVariable = new HashMap<>();

  /**
   * Returns the assignment for a key's name below the prefix.
   *
   * @throws UsageError if there is none that both programs read alike
   */
  String line(String name, String value) {
    String variable = name.replace('/', '_').replace('.', '_').replace('-', '_');
    if (!VARIABLE.matcher(variable).matches()) {
      throw unfit("'" + variable + "' is not a valid name for a variable");
    }
    if (ARITHMETIC.matcher(variable).matches() && !value.matches("\\d+")) {
      throw unfit("a shell would evaluate the value of " + variable);
    }
    String other = namesByVariable.put(variable, name);
    if (other != null) {
      throw unfit("it and '" + other + "' would both be " + variable);
    }
    return variable + "=" + quoted(value);
  }

  private static String quoted(String value) {
    if (value.indexOf('\0') >= 0) {
      throw unfit("a variable cannot hold a NUL character");
    }
    if (BARE.matcher(value).matches()) {
      return value;
    }
    // To Compose, a backslash escapes even a single quote.
    if (value.indexOf('\'') < 0 && !value.replace("\\\\", "__").endsWith("\\")) {
      return "'" + value + "'";
    }
    // In double quotes, sh needs a backslash before a backtick, and Compose would keep it.
    if (value.indexOf('`') >= 0) {
      throw unfit("Compose and sh share no quoting for a ` together with a ' or a final \\");
    }
    return '"' + value.replace("\\", "\\\\").replace("\"", "\\\"").replace("$", "\\$") + '"';
  }

  private static UsageError unfit(String why) {
    return new UsageError(why + ": change it, or use --format json");
  }
}
