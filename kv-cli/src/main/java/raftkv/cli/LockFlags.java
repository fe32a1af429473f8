package raftkv.cli;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import raftkv.client.LockOptions;

/** The options that lock and elect share. */
final class LockFlags {
  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = DurationText.class,
      description = "Give up after this time, with exit code 1. Default: no limit.")
  private @Nullable Duration patience;

  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      converter = DurationText.class,
      description =
          "The TTL, after which it expires if this process cannot renew it. Default: 10s.")
  private Duration ttl = LockOptions.DEFAULT.ttl();

  LockOptions options() {
    Duration limit = patience;
    LockOptions options = LockOptions.DEFAULT.withTtl(ttl);
    return limit == null ? options : options.withPatience(limit);
  }
}
