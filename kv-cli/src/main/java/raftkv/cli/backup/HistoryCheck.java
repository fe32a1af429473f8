package raftkv.cli.backup;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.concurrent.TimeoutException;
import raftkv.archive.Block;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.FollowLogResponse;

/**
 * Asks a member whether a stored log is part of its own history. The cluster's id does not show
 * that: a cluster keeps it when it returns from volume snapshots, and two clusters that were
 * restored alike share it.
 */
final class HistoryCheck {
  /** The reason with which a member refuses an index that the cluster has not reached. */
  static final String FUTURE_INDEX = "FUTURE_INDEX";

  /** How two logs compare at an index. */
  enum Verdict {
    SAME,
    DIFFERENT,
    UNKNOWN;

    static Verdict of(boolean isSame) {
      return isSame ? SAME : DIFFERENT;
    }

    /** An empty hash is unknown, and so matches nothing. */
    static Verdict ofHashes(String one, String other) {
      return one.isEmpty() || other.isEmpty() ? UNKNOWN : of(one.equals(other));
    }
  }

  private HistoryCheck() {}

  /**
   * Compares the state hashes. A member knows only recent ones, so after an outage it must send the
   * last entries again.
   *
   * @param first the first message of the member's log after {@code end}
   * @param end the last entries of the stored log, if it has any, and its last mark
   * @throws KvException if the member refuses, for example because it has dropped those entries
   */
  static Verdict compare(
      Archiver.Source member, FollowLogResponse first, Block end, Duration timeout)
      throws InterruptedException, TimeoutException {
    Verdict byHash = Verdict.ofHashes(end.mark().stateHash(), first.getStateHash());
    if (byHash != Verdict.UNKNOWN || end.entries().isEmpty()) {
      return byHash;
    }
    ByteString sent = ByteString.EMPTY;
    try (Members.Log again = member.followLog(end.previousIndex())) {
      for (long index = 0; index < end.mark().index(); ) {
        FollowLogResponse message = next(again, timeout);
        sent = sent.concat(message.getEntries());
        index = message.getIndex();
      }
    }
    return Verdict.of(sent.startsWith(end.entries()));
  }

  static FollowLogResponse next(Members.Log log, Duration timeout)
      throws InterruptedException, TimeoutException {
    FollowLogResponse message = log.next(timeout);
    if (message == null) {
      throw new TimeoutException("it does not respond");
    }
    return message;
  }
}
