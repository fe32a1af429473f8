package raftkv.cli.common.options;

import picocli.CommandLine.Option;
import raftkv.cli.common.UsageError;
import raftkv.client.ReadMode;

/** The options that all reads share. */
public final class ReadFlags {
  @Option(
      names = "--consistency",
      paramLabel = "MODE",
      description = "linearizable (default), or stale: the node's local state, without a quorum.")
  private ReadMode.Consistency consistency = ReadMode.Consistency.LINEARIZABLE;

  @Option(
      names = "--min-index",
      paramLabel = "INDEX",
      description = "Stale reads: wait until the node has applied this index.")
  private long minIndex;

  @Option(
      names = "--at",
      paramLabel = "INDEX",
      description =
          "Read the state as of this index, unless it was compacted. Default: the current"
              + " state.")
  private long atIndex;

  public ReadMode mode() {
    if (atIndex < 0) {
      throw new UsageError("--at " + atIndex + " is negative");
    }
    return new ReadMode(consistency, minIndex, 0, atIndex);
  }
}
