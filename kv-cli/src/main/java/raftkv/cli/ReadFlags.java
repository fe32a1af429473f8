package raftkv.cli;

import picocli.CommandLine.Option;
import raftkv.cli.common.UsageError;
import raftkv.client.ReadMode;

/** The options that all reads share. */
final class ReadFlags {
  @Option(
      names = "--consistency",
      paramLabel = "MODE",
      description = "linearizable (default), or stale: the node's own state, at once.")
  private ReadMode.Consistency consistency = ReadMode.Consistency.LINEARIZABLE;

  @Option(
      names = "--min-index",
      paramLabel = "INDEX",
      description = "Stale reads: wait until the node has applied this.")
  private long minIndex;

  @Option(
      names = "--at",
      paramLabel = "INDEX",
      description = "The state after this index, if it is still kept. Default: the present one.")
  private long atIndex;

  ReadMode mode() {
    if (atIndex < 0) {
      throw new UsageError("--at " + atIndex + " is negative");
    }
    return new ReadMode(consistency, minIndex, 0, atIndex);
  }
}
