package raftkv.cli;

import java.util.List;
import java.util.Map;

/** Undoes the changes that {@code bin/kv-cli} makes to the environment, for child processes. */
final class CallerEnvironment {
  private static final List<String> TERMINAL_FLAGS =
      List.of("KV_STDIN_TTY", "KV_STDOUT_TTY", "KV_STDERR_TTY");

  private CallerEnvironment() {}

  static void restore(Map<String, String> environment) {
    environment.remove(UndecodableArgument.AS_TYPED);
    boolean isFromLauncher = environment.keySet().containsAll(TERMINAL_FLAGS);
    if (isFromLauncher) {
      TERMINAL_FLAGS.forEach(environment::remove);
      for (String name : List.of("LC_ALL", "LANGUAGE")) {
        String original = environment.remove("KV_CALLER_" + name);
        environment.compute(name, (key, launchers) -> original);
      }
    }
  }
}
