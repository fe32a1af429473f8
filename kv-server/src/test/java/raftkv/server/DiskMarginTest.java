package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.api.TimeMarks;
import raftkv.ports.DiskBudget;
import raftkv.ports.EntryCodec;
import raftkv.ports.FormatLevel;
import raftkv.ports.LimitBook;
import raftkv.ports.PeerMessage;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvLimits;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Rejection;
import raftkv.state.sessions.EvictedIds;
import raftkv.state.sessions.Sessions;
import raftkv.state.store.HashSum;
import raftkv.storage.wal.WalConfig;

/** Adds up the limits of everything that can grow on a disk without a put. */
final class DiskMarginTest {
  private static final long MIB = 1 << 20;

  @Test
  void theMarginCoversTheDefaultLimitsFromFourGibibytes() {
    Sessions sessions = new Sessions(new HashSum());
    ModelLimits model = ModelLimits.withHistory(0);
    sessions.limit(model, FormatLevel.NEWEST.number());
    KvLimits limits = KvLimits.DEFAULTS;
    long segment = WalConfig.DEFAULT.segmentSizeBytes();
    KvAnswer rejection = new Rejection(Rejection.Reason.COMPACTED, 1).answer(1);
    long requests = (long) limits.maxSessions() * limits.sessionWindow();
    long sessionBytes =
        limits.maxSessions() * 400L
            + requests * (72 + rejection.encode().length())
            + limits.maxStoredAnswerBytes()
            + model.maxLargeAnswerBytes()
            + EvictedIds.MAX_FILTERS * EvictedIds.MAX_HEAP_BYTES;
    long logFiles =
        LogSetup.FILE_BYTES * (LogSetup.FILES_KEPT + 1)
            + AuditFile.MAX_BYTES * (AuditFile.OLD_FILES + 1);
    long smallFiles =
        2L * PeerMessage.DroppedDeletes.MAX_BYTES
            + (long) TimeMarks.CAPACITY * TimeMarkFile.RECORD_BYTES;
    long segmentsAndPacking = 5 * segment;
    RaftConfig.Flow flow =
        RaftConfig.of(new NodeId(1), List.of(new NodeId(1)), new EntryCodec(), limits.encode())
            .flow();
    long inFlight = segment + flow.windowBytes() + flow.maxCommandBytes();
    long sum =
        2 * (sessionBytes + LimitBook.MIN_BYTES_ON_FULL_DISK)
            + logFiles
            + smallFiles
            + segmentsAndPacking
            + inFlight;

    long margin = DiskBudget.margin(4_096 * MIB, 668 * MIB, sessions.maxSizeBytes(), segment);

    assertThat(sessions.maxSizeBytes()).isEqualTo(sessionBytes);
    assertThat(margin).isBetween(sum, sum + 2 * segment);
    assertThat(margin / MIB).as("the figure in the manual").isEqualTo(732);
  }
}
