package raftkv.admin.migration;

import static raftkv.admin.migration.EtcdConfig.error;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.storage.io.IoCause;

/**
 * Collects etcd's settings with etcd's own precedence: flags override variables, and a
 * configuration file replaces both.
 */
public final class EtcdConfigReader {
  static final int MAX_FILE_BYTES = 1 << 20;

  private static final String CONFIG_FILE = "config-file";
  private static final String PREFIX = "ETCD_";

  /** Debian's unit passes this variable as flags. */
  private static final String DEBIAN_FLAGS = "DAEMON_ARGS";

  private static final Pattern FLAG = Pattern.compile("(?s)--?([a-z][a-z0-9-]*)(?:=(.*))?");
  private static final Pattern ASSIGNMENT = Pattern.compile("(?:export\\h+)?(\\w+)\\h*=\\h*(.*)");

  /** A value that another of etcd's variables follows, as in {@code export A=1 ETCD_B=2}. */
  private static final Pattern SECOND_ASSIGNMENT = Pattern.compile("[^#]*?[\\h;]ETCD_\\w+=");

  /** A value in single quotes, or one without anything that a shell would expand; a comment. */
  private static final Pattern VALUE =
      Pattern.compile("(?:'([^']*)'|\"([^\"$`\\\\]*)\"|([^'\"$`\\\\]*?))(?:\\h+#.*)?");

  private final Map<String, String> variables = new TreeMap<>();
  private final Map<String, String> flags = new TreeMap<>();

  private EtcdConfigReader() {}

  /**
   * Reads the settings of a member.
   *
   * @param file etcd's configuration file, its environment file, or the manifest of its pod
   * @param words etcd's command line, with or without the program
   * @throws StorageFailure if they cannot be read, or are malformed
   */
  public static EtcdConfig read(@Nullable String file, List<String> words) {
    EtcdConfigReader reader = new EtcdConfigReader();
    Map<String, String> settings = file == null ? null : reader.addFile(file);
    if (settings != null && !words.isEmpty()) {
      throw error(
          "etcd ignores its flags if it has a configuration file, so pass only one of them");
    }
    reader.addFlags(words);
    return new EtcdConfig(settings == null ? reader.merged() : settings);
  }

  private Map<String, String> merged() {
    Map<String, String> settings = new TreeMap<>(variables);
    settings.putAll(flags);
    String file = settings.getOrDefault(CONFIG_FILE, "");
    if (settings.isEmpty()) {
      throw error(
          "found no settings of etcd: name its file with --etcd-config, or put its flags after --."
              + " If it runs with its defaults, add: -- --name default");
    }
    return file.isEmpty() ? settings : EtcdYaml.parse(file, text(file)).settings();
  }

  /** Returns the settings of a configuration file; null if the file had variables or flags. */
  private @Nullable Map<String, String> addFile(String file) {
    String text = text(file);
    List<String> lines = text.lines().map(String::strip).toList();
    String first = lines.stream().filter(line -> !isComment(line)).findFirst().orElse("");
    if (first.isEmpty() || ASSIGNMENT.matcher(first).matches()) {
      for (int i = 0; i < lines.size(); i++) {
        addAssignment(file + " line " + (i + 1), lines.get(i));
      }
      return null;
    }
    EtcdYaml yaml = EtcdYaml.parse(file, text);
    if (!yaml.isPod()) {
      return yaml.settings();
    }
    yaml.podVariables().forEach(this::addVariable);
    addFlags(yaml.podCommand());
    return null;
  }

  private static boolean isComment(String line) {
    return line.isEmpty() || line.startsWith("#") || line.startsWith(";");
  }

  private void addAssignment(String place, String line) {
    if (isComment(line)) {
      return;
    }
    Matcher assignment = ASSIGNMENT.matcher(line);
    if (!assignment.matches()) {
      throw error(place + " is not of the form NAME=value");
    }
    String name = assignment.group(1);
    if (SECOND_ASSIGNMENT.matcher(assignment.group(2)).lookingAt()) {
      throw error(place + ": write each variable on a line of its own");
    }
    if (!name.startsWith(PREFIX) && !name.equals(DEBIAN_FLAGS)) {
      if (assignment.group(2).matches("[\"']?\\h*--?[a-z].*")) {
        throw error(
            (place
                    + ": "
                    + name
                    + " seems to hold flags. Delete the line in a copy of the file, and")
                + " if etcd gets these flags, put them after --");
      }
      return;
    }
    Matcher value = VALUE.matcher(assignment.group(2));
    if (!value.matches()) {
      throw error(place + ": write the value of " + name + " on one line, without $, ` or \\");
    }
    int group = value.group(1) != null ? 1 : value.group(2) != null ? 2 : 3;
    addVariable(name, value.group(group));
  }

  private void addVariable(String name, String value) {
    if (name.startsWith(PREFIX)) {
      String flag = name.substring(PREFIX.length()).toLowerCase(Locale.ROOT).replace('_', '-');
      variables.put(flag, value);
    } else if (name.equals(DEBIAN_FLAGS) && !value.isBlank()) {
      addFlags(List.of(value.strip().split("\\h+")));
    }
  }

  /** etcd takes no other arguments, so a word that follows a flag is its value or another flag. */
  private void addFlags(List<String> commandLine) {
    List<String> words = new ArrayList<>(commandLine);
    if (!words.isEmpty() && words.get(0).matches("([^-].*/|/)?etcd")) {
      words.remove(0);
    }
    while (!words.isEmpty()) {
      String word = words.remove(0);
      Matcher flag = FLAG.matcher(word);
      if (!flag.matches()) {
        throw error("'" + word + "' is not a flag of etcd");
      }
      String value = flag.group(2);
      if (value == null) {
        boolean isSwitch = words.isEmpty() || FLAG.matcher(words.get(0)).matches();
        value = isSwitch ? "true" : words.remove(0);
      }
      flags.put(flag.group(1), value);
    }
  }

  private static String text(String file) {
    try (InputStream in = Files.newInputStream(Path.of(file))) {
      byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
      if (bytes.length > MAX_FILE_BYTES) {
        throw error(file + " is too large for a configuration of etcd");
      }
      String text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      return text.replaceAll("(?m)^\ufeff", "");
    } catch (CharacterCodingException notText) {
      throw error(file + " is not valid UTF-8");
    } catch (InvalidPathException wrong) {
      throw error(String.valueOf(wrong.getMessage()));
    } catch (IOException unreadable) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, file + " cannot be read: " + IoCause.of(unreadable));
    }
  }
}
