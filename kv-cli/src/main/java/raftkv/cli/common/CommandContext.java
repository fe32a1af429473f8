package raftkv.cli.common;

import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import raftkv.client.CallStyle;
import raftkv.client.KvClient;

/** What the root command provides to a command in another package. */
public interface CommandContext {
  /** Returns the client, which is created at the first use. */
  KvClient client(Duration defaultTimeout, CallStyle style);

  /** Returns the timeout that the user gave, or else the command's default. */
  Duration timeoutOr(Duration other);

  /** Returns the key, prefix or bound that an argument names, decoded if --escape-keys is set. */
  String key(String argument);

  /** Prints the result on stdout, in the chosen format. An empty text prints no line. */
  void print(String text, Json json);

  /** Returns a password to be set: from the file if there is one, a variable, or a prompt. */
  String newPassword(String user, @Nullable Path file);

  /** Prints progress or a warning on stderr. */
  void note(String sentence);
}
