package raftkv.cli.common;

import java.time.Duration;
import raftkv.client.CallStyle;
import raftkv.client.KvClient;

/** What the root command provides to a command in another package. */
public interface CommandContext {
  /** Returns the client, which is created at the first use. */
  KvClient client(Duration defaultTimeout, CallStyle style);

  /** Returns the timeout that the user gave, or else the command's default. */
  Duration timeoutOr(Duration other);

  /** Prints the result on stdout, in the chosen format. */
  void print(String text, Json json);

  /** Prints progress or a warning on stderr. */
  void note(String sentence);
}
