package raftkv.cli;

import java.util.List;

/** Starts programs without the caller's {@code KV_*} variables, which may name another cluster. */
public final class CleanEnvironment {
  public static final String SETTINGS_PREFIX = "KV_";

  private CleanEnvironment() {}

  public static ProcessBuilder process(String... command) {
    return process(List.of(command));
  }

  public static ProcessBuilder process(List<String> command) {
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().keySet().removeIf(name -> name.startsWith(SETTINGS_PREFIX));
    return builder;
  }
}
