package raftkv.cli.backup;

import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import raftkv.archive.Block;
import raftkv.archive.Mark;
import raftkv.cli.backup.Archiver.Restored;
import raftkv.cli.backup.Archiver.Source;
import raftkv.cli.backup.Archiver.WrongCluster;
import raftkv.cli.backup.Failover.Failure;
import raftkv.cli.backup.Failover.UnconfirmedException;
import raftkv.cli.backup.RestoreRecords.Restore;
import raftkv.cli.common.FileError;
import raftkv.cli.common.cluster.Futures;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.FollowLogResponse;

/**
 * Receives the log from one member at a time, and adds it to the {@link ArchiveTail} once the
 * member has shown that it continues the archive.
 */
final class LogFollower {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration RECORDS_PAUSE = Duration.ofSeconds(1);

  /** A healthy member sends five messages a second. On a slow link, this limit doubles. */
  private static final long MIN_SILENCE_NANOS = Duration.ofSeconds(2).toNanos();

  private static final long MAX_SILENCE_NANOS = Duration.ofSeconds(32).toNanos();

  /** If every member's clock differs, the archiver's own is wrong, and switching cannot help. */
  private static final long CLOCK_SWITCH_NANOS = Duration.ofMinutes(1).toNanos();

  /**
   * No restored cluster has a lower index. Its lead over the archive can be small: two restores of
   * one file differ only by the time between them.
   */
  private static final long LOWEST_RESTORED_INDEX = 1_000_000_000;

  private static final String CLOCK = "clock";

  private final ArchiveTail tail;
  private final Listener listener;
  private final ArchiverLog log;
  private final ArchiverClock clock;
  private @Nullable Stream stream;
  private long silenceNanos = MIN_SILENCE_NANOS;
  private long clockSwitchNanos;

  /** The archiver's side of a stream. */
  interface Listener {
    /** The restore by which a cluster has replaced the archive's; null if there is none. */
    @Nullable Restore restoreOf(String clusterId) throws IOException;

    /** The member continues the archive. Precedes its first block. */
    void onServed(Source member);

    /** A block has been added to the tail. */
    void onBlock(Source member, boolean clocksDiffer);
  }

  LogFollower(ArchiveTail tail, Listener listener, ArchiverLog log, ArchiverClock clock) {
    this.tail = tail;
    this.listener = listener;
    this.log = log;
    this.clock = clock;
    this.clockSwitchNanos = clock.nanos() - CLOCK_SWITCH_NANOS;
  }

  /** Opens a stream. The member's cluster id is the archive's, or empty for a new archive. */
  void open(Source member) {
    stream = new Stream(member);
  }

  boolean isOpen() {
    return stream != null;
  }

  /** Waits briefly for a message. Returns null if the stream goes on, and else closes it. */
  @Nullable Failure receive() throws InterruptedException {
    Failure failure = Objects.requireNonNull(stream).receive();
    if (failure != null) {
      close();
    }
    return failure;
  }

  void close() {
    if (stream != null) {
      stream.messages.close();
      stream = null;
    }
  }

  private WrongCluster otherHistory() {
    return new WrongCluster(
        ("the cluster's history differs from the archive's at index " + tail.received().index())
            + ". If the cluster was restored or reset, use a new directory, and with --copy-to a"
            + " new prefix");
  }

  /** One stream from one member. */
  private final class Stream {
    final Members.Log messages;
    private final String address;
    private final MarkCheck marks;
    private Source member;
    private long heardNanos = clock.nanos();
    private boolean begun;
    private boolean served;

    Stream(Source from) {
      this.member = from;
      this.address = from.cluster().endpoints().get(from.endpoint());
      this.marks =
          new MarkCheck(clock, () -> Futures.orNull(from.cluster().wallMillis(from.endpoint())));
      this.messages = from.followLog(tail.skipsAhead() ? 0 : tail.received().index());
    }

    @Nullable Failure receive() throws InterruptedException {
      try {
        FollowLogResponse message = messages.next(POLL);
        if (message == null) {
          return clock.nanos() - heardNanos < silenceNanos ? null : silent();
        }
        Failure failure = begun ? accept(message) : begin(message);
        heardNanos = clock.nanos();
        return failure;
      } catch (TimeoutException silence) {
        return silent();
      } catch (WrongCluster | UnconfirmedException wrong) {
        return failure(wrong);
      } catch (KvException ended) {
        return failure(ended.reason().equals(HistoryCheck.FUTURE_INDEX) ? otherHistory() : ended);
      }
    }

    private Failure failure(RuntimeException cause) {
      return new Failure(address, String.valueOf(cause.getMessage()), cause);
    }

    private Failure silent() {
      silenceNanos = Math.min(2 * silenceNanos, MAX_SILENCE_NANOS);
      return new Failure(address, "it does not respond", null);
    }

    private @Nullable Failure begin(FollowLogResponse first)
        throws InterruptedException, TimeoutException {
      begun = true;
      String clusterId = first.getHeader().getClusterId();
      if (!member.clusterId().isEmpty() && !member.clusterId().equals(clusterId)) {
        return refuseCluster();
      }
      member = new Source(member.cluster(), member.endpoint(), clusterId);
      tail.belongTo(clusterId);
      if (first.getIndex() < tail.received().index()) {
        throw otherHistory();
      } else if (tail.skipsAhead()) {
        tail.startAt(new Mark(first.getIndex(), first.getStateHash(), 0));
        return null;
      }
      return switch (HistoryCheck.compare(
          member, first, tail.end(), Duration.ofNanos(silenceNanos))) {
        case SAME -> null;
        case DIFFERENT -> throw otherHistory();
        case UNKNOWN -> throw new UnconfirmedException(tail.received().index());
      };
    }

    /** Asks for the other cluster's index. Returns only if that fails. */
    private Failure refuseCluster() throws InterruptedException, TimeoutException {
      try (Members.Log newest = member.followLog(0)) {
        FollowLogResponse now = HistoryCheck.next(newest, Duration.ofNanos(silenceNanos));
        String otherId = now.getHeader().getClusterId();
        if (!otherId.equals(member.clusterId())
            && now.getIndex() > Math.max(tail.received().index(), LOWEST_RESTORED_INDEX)) {
          return refuseLaterCluster(otherId);
        }
        Archiver.requireCluster(member.clusterId(), now.getHeader());
        return silent();
      }
    }

    /**
     * Any migrated or restored cluster has high indexes. Returns only if the records are
     * unreadable.
     */
    private Failure refuseLaterCluster(String otherId) throws InterruptedException {
      try {
        Restore restore = listener.restoreOf(otherId);
        if (restore != null) {
          throw new Restored(restore.index());
        }
      } catch (IOException failed) {
        clock.sleep(RECORDS_PAUSE);
        return new Failure(
            address,
            ("it belongs to cluster " + otherId + ", and the records of restores cannot be read: ")
                + FileError.describe(failed),
            null);
      }
      throw new WrongCluster(
          ("it belongs to cluster " + otherId + ", and the archive to " + member.clusterId())
              + ". Check --endpoints. If that cluster has replaced the archive's, but was restored"
              + " from another source, start once with --accept-restored");
    }

    private @Nullable Failure accept(FollowLogResponse message) {
      Mark mark = new Mark(message.getIndex(), message.getStateHash(), message.getTimeMs());
      Block block = new Block(message.getEntries(), marks.confirm(mark));
      if (!block.follows(tail.received().index())) {
        return new Failure(address, "it sent entries out of order", null);
      }
      if (!served) {
        served = true;
        log.info("following " + address + " after index " + tail.received().index());
        listener.onServed(member);
      }
      if (mark.hasTime()) {
        silenceNanos = MIN_SILENCE_NANOS;
      }
      tail.add(block);
      listener.onBlock(member, marks.skewMillis() != 0);
      return mark.hasTime() && !block.mark().hasTime() ? onTimeLost() : null;
    }

    /** Another member's clock may be right. */
    private @Nullable Failure onTimeLost() {
      long skew = marks.skewMillis();
      if (skew != 0) {
        log.warn(
            CLOCK,
            ("the clock of " + address + " is " + Math.abs(skew) + " ms ")
                + (skew > 0 ? "ahead of" : "behind")
                + " this machine's: until they agree, its writes can be restored only by index");
      }
      if (skew == 0 || clock.nanos() - clockSwitchNanos < CLOCK_SWITCH_NANOS) {
        return null;
      }
      clockSwitchNanos = clock.nanos();
      return new Failure(address, "its clock differs from this machine's", null);
    }
  }
}
