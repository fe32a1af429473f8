package raftkv.values;

import raftkv.raft.Bytes;

/** Names a value on every node: its key, and the revision at which the key got it. */
public record ValueVersion(Bytes key, long revision) {}
