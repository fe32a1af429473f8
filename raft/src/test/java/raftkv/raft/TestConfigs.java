package raftkv.raft;

/** Variations of {@link RaftConfig} for tests. */
final class TestConfigs {
  private TestConfigs() {}

  /** A configuration with the expensive checks on. */
  static RaftConfig checked(RaftConfig c) {
    return withFlow(c, c.flow());
  }

  /** A copy with other limits for appends and proposals, and with the expensive checks on. */
  static RaftConfig copy(RaftConfig c, int appendBytes, int windowMessages, int uncommitted) {
    RaftConfig.Flow flow = c.flow();
    return withFlow(
        c,
        new RaftConfig.Flow(
            flow.maxCommandBytes(),
            appendBytes,
            windowMessages,
            flow.windowBytes(),
            uncommitted,
            flow.maxUncommittedBytes(),
            flow.maxCommittedEntries(),
            flow.maxCommittedBytes()));
  }

  private static RaftConfig withFlow(RaftConfig c, RaftConfig.Flow flow) {
    return new RaftConfig(
        c.self(),
        c.founders(),
        c.format(),
        c.limits(),
        c.elections(),
        flow,
        c.cachedLogBytes(),
        c.snapshotRetryNanos(),
        c.newestLevel(),
        true);
  }
}
