package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects everything that the next {@link Ready} asks for. */
final class ReadyBuilder {
  private final NodeId self;
  private long term;
  private @Nullable Configuration published;
  private List<Envelope> messages = new ArrayList<>();
  private @Nullable SnapshotMeta restore;
  private List<ReadOutcome> reads = new ArrayList<>();
  private List<SnapshotTransfer> transfers = new ArrayList<>();
  private List<Notice> notices = new ArrayList<>();

  ReadyBuilder(NodeId self) {
    this.self = self;
  }

  /** Sets the term that messages carry from now on. It is durable (safety rule 1.1). */
  void speakIn(long durableTerm) {
    term = durableTerm;
  }

  void send(NodeId to, RaftMessage message) {
    messages.add(new Envelope(self, to, term, message));
  }

  /** Asks for the state machine to be replaced by that snapshot. */
  void restore(@Nullable SnapshotMeta snapshot) {
    restore = snapshot;
  }

  /** The snapshot that is to replace the state machine, or null. */
  @Nullable SnapshotMeta snapshotToRestore() {
    return restore;
  }

  void readSettled(ReadOutcome outcome) {
    reads.add(outcome);
  }

  void transfer(SnapshotTransfer wanted) {
    transfers.add(wanted);
  }

  void notice(Notice notice) {
    notices.add(notice);
  }

  /** Builds the Ready and forgets what it contains. */
  Ready take(
      Configuration current, @Nullable Write write, List<LogEntry> committed, List<LogSpan> loads) {
    Configuration changed = current.equals(published) ? null : current;
    published = current;
    Ready ready =
        new Ready(changed, write, messages, restore, committed, loads, reads, transfers, notices);
    messages = new ArrayList<>();
    restore = null;
    reads = new ArrayList<>();
    transfers = new ArrayList<>();
    notices = new ArrayList<>();
    return ready;
  }
}
