package raftkv.cli.undo;

import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.RootCommand;
import raftkv.client.KeyRange;

/** The keys of history and revert. */
final class KeyOrPrefix {
  /** How both commands explain their points in time. */
  static final String WHEN =
      "WHEN is an index (1234), a duration ago (5m), or a timestamp with a zone"
          + " (2026-12-26T14:03:00Z). Times are accurate to about a second.";

  @Option(
      names = "--prefix",
      paramLabel = "PREFIX",
      description = "All keys with this prefix; '' for every key.")
  private @Nullable String prefix;

  @Parameters(arity = "0..1", paramLabel = "KEY", description = "A single key.")
  private @Nullable String key;

  KeyRange range(RootCommand root) {
    if (key != null && !key.isEmpty() && prefix == null) {
      return KeyRange.key(root.key(key));
    }
    if (prefix != null && key == null) {
      return KeyRange.prefix(root.key(prefix));
    }
    throw new UsageError("give either a key or --prefix PREFIX");
  }
}
