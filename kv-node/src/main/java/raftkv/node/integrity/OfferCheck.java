package raftkv.node.integrity;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.errors.StorageFailure;
import raftkv.node.turn.Inbox;
import raftkv.ports.EntryCodec;
import raftkv.ports.Lineage;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.SnapshotFile;
import raftkv.raft.Fork;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogReader;
import raftkv.raft.NodeId;

/**
 * Checks that an offered snapshot comes from a log that has what this node has committed (safety
 * rule 5.12). This has to happen before the snapshot is stored, because it replaces all others.
 * Owned by the loop.
 */
public final class OfferCheck {
  private final LogReader log;
  private final Inbox inbox;
  private final ReplicaCheck replicas;
  private final BiConsumer<LogQuestion, Consumer<LogPage>> ownLog;

  /**
   * Creates the check for a running node.
   *
   * @param ownLog answers a question from this node's log, on the loop
   */
  public OfferCheck(
      LogReader log,
      Inbox inbox,
      ReplicaCheck replicas,
      BiConsumer<LogQuestion, Consumer<LogPage>> ownLog) {
    this.log = log;
    this.inbox = inbox;
    this.replicas = replicas;
    this.ownLog = ownLog;
  }

  /**
   * Reports a failure to the inbox if the offer proves a fork.
   *
   * @param checked called afterwards in either case, on the loop
   */
  public void check(NodeId from, SnapshotFile offered, Runnable checked) {
    StorageFailure fork = forkOfTerms(from, offered, log::committedNear);
    if (fork != null) {
      inbox.failed(fork);
    }
    Lineage lineage = offered.lineage();
    LogPosition sample = log.committedNear(lineage.sampleIndex());
    if (fork != null || sample.isZero() || sample.index() != lineage.sampleIndex()) {
      checked.run();
      return;
    }
    findChecksum(
        sample,
        own -> {
          if (own != 0 && own != lineage.sampleChecksum()) {
            inbox.failed(differentEntries(from, sample));
          }
          checked.run();
        });
  }

  /** Yields 0 if the entry is gone. Right after a start, it may not be applied yet. */
  private void findChecksum(LogPosition position, IntConsumer found) {
    int applied = replicas.checksumAt(position.index());
    if (applied != 0) {
      found.accept(applied);
      return;
    }
    ownLog.accept(
        new LogQuestion(position, position.index()),
        page -> {
          LogEntry entry = page instanceof LogPage.Entries some ? some.entries().get(0) : null;
          found.accept(
              entry != null && EntryCodec.isIntact(entry) ? EntryCodec.checksumOf(entry) : 0);
        });
  }

  static StorageFailure differentEntries(NodeId peer, LogPosition position) {
    return StorageFailure.forked(
        "this node and node " + peer + " have different entries at " + position);
  }

  /**
   * Returns the failure that ends this node if the terms in the offer prove a fork, or null.
   *
   * @param committedNear gives this node's committed position that is nearest to an index
   */
  public static @Nullable StorageFailure forkOfTerms(
      NodeId from, SnapshotFile offered, LongFunction<LogPosition> committedNear) {
    List<LogPosition> positions = new ArrayList<>(offered.lineage().landmarks());
    positions.add(offered.meta().lastIncluded());
    for (LogPosition theirs : positions) {
      LogPosition own = committedNear.apply(theirs.index());
      if (own.excludes(theirs)) {
        return StorageFailure.forked(Fork.evidence(own, from, theirs));
      }
    }
    return null;
  }
}
