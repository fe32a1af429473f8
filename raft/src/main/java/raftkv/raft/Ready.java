package raftkv.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the caller has to do after a turn. The order is free, except that {@code configuration}
 * comes before {@code messages}, and {@code restore} before {@code committed}. Messages need not
 * wait for the write: whatever has to be durable for them already is.
 *
 * @param configuration the members if they have changed since the last Ready, and in the first one;
 *     else null
 * @param write for the log store, or null
 * @param messages to be sent; losing one is harmless
 * @param restore the snapshot that replaces the state machine, or null
 * @param committed entries to apply in this order; report them with {@link RaftNode#applied}
 * @param loads durable entries to read from the log store; report each with {@link RaftNode#loaded}
 * @param reads reads that were confirmed, or that have to be asked again
 * @param transfers snapshots to send to peers; report each with {@link RaftNode#snapshotSent}
 * @param notices what happened, for the log; nothing has to be done
 */
public record Ready(
    @Nullable Configuration configuration,
    @Nullable Write write,
    List<Envelope> messages,
    @Nullable SnapshotMeta restore,
    List<LogEntry> committed,
    List<LogSpan> loads,
    List<ReadOutcome> reads,
    List<SnapshotTransfer> transfers,
    List<Notice> notices) {}
