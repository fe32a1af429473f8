package raftkv.cli;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import raftkv.cli.common.options.DurationText;
import raftkv.client.HolderName;
import raftkv.client.KvValue;
import raftkv.client.LockOptions;

/** The options that lock and elect share. */
final class LockFlags {
  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = DurationText.Wait.class,
      description = "Give up after this time, with exit code 1; 0 tries once. Default: no limit.")
  private @Nullable Duration patience;

  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      converter = DurationText.class,
      description =
          "The TTL, after which it expires if this process cannot renew it. Default: 10s.")
  private Duration ttl = LockOptions.DEFAULT.ttl();

  @Option(
      names = "--stop-timeout",
      paramLabel = "TIME",
      converter = DurationText.Wait.class,
      description =
          "After SIGTERM or Ctrl-C, how long the command may take to exit before it gets SIGKILL."
              + " The lease is renewed meanwhile. Default: 60s.")
  private @Nullable Duration stopTimeout;

  @Option(
      names = "--value",
      paramLabel = "TEXT",
      description =
          "The value that identifies the holder. Default: the command's name, with the process id"
              + " and host; for elect, HOSTNAME if it is set.")
  private @Nullable String value;

  /** The command's arguments are left out, because they may hold secrets. */
  KvValue value(@Nullable String preferredDefault, List<String> command) {
    String given = value == null ? preferredDefault : value;
    String program = command.get(0);
    return given == null
        ? HolderName.of(program.substring(program.lastIndexOf('/') + 1))
        : KvValue.of(given);
  }

  @Nullable Duration stopTimeout() {
    return stopTimeout;
  }

  LockOptions options() {
    Duration limit = patience;
    LockOptions options = LockOptions.DEFAULT.withTtl(ttl);
    return limit == null ? options : options.withPatience(limit);
  }
}
