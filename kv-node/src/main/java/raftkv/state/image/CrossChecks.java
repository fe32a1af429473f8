package raftkv.state.image;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.LongStream;
import raftkv.ports.StateHash;
import raftkv.raft.Bytes;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvEntry;
import raftkv.state.model.MalformedInput;
import raftkv.state.sessions.CompletedRequest;
import raftkv.state.sessions.Session;
import raftkv.state.store.HashSum;

/**
 * Checks that the items of a snapshot fit each other. Verifying and loading both use it, so a
 * snapshot that verifies also loads. Its memory grows only with the sessions. For one thread.
 */
final class CrossChecks {
  private final Set<Bytes> clients = new HashSet<>();
  private final LongStream.Builder lastUses = LongStream.builder();
  private final LongStream.Builder answerIndexes = LongStream.builder();

  /**
   * Each version that a change wrote is either current or was replaced by a later change. Writes
   * are added and versions subtracted, so a complete history sums to zero.
   */
  private final HashSum unmatched = new HashSum();

  private long historyStart = Long.MAX_VALUE;

  void historyStartsAt(long index) {
    historyStart = index;
  }

  /** Counts a version of a key, current or past, by the two halves of its hash. */
  void version(Bytes key, long modIndex, long high, long low) {
    if (modIndex >= historyStart) {
      unmatched.subtract(write(key, modIndex, high, low));
    }
  }

  void version(KvEntry entry) {
    version(entry.key(), entry.modIndex(), entry.hashHigh(), entry.hashLow());
  }

  void change(StateBuilder.PastChange change) {
    KvEntry before = change.before();
    MalformedInput.unless(before != null || !change.isDelete(), "a change changes nothing");
    if (before != null) {
      MalformedInput.unless(before.modIndex() <= change.index(), "a change replaces a later one");
      version(before);
    }
    if (!change.isDelete()) {
      unmatched.add(write(change.key(), change.index(), change.afterHigh(), change.afterLow()));
    }
  }

  void session(Session session) {
    MalformedInput.unless(clients.add(session.clientId), "a client has two sessions");
    lastUses.add(session.lastUsedIndex);
  }

  void completed(CompletedRequest done) {
    if (done.hasStoredAnswer()) {
      answerIndexes.add(done.index);
    }
  }

  void finish() {
    MalformedInput.unless(unmatched.value().equals(StateHash.EMPTY), "the history has a gap");
    requireDistinct(lastUses, "two sessions were used by the same entry");
    requireDistinct(answerIndexes, "two answers are of the same entry");
  }

  private static ItemHash write(Bytes key, long index, long high, long low) {
    return new ItemHash(ItemHash.CHANGE).bytes(key).number(index).number(high).number(low);
  }

  private static void requireDistinct(LongStream.Builder indexes, String otherwise) {
    long[] sorted = indexes.build().toArray();
    Arrays.sort(sorted);
    for (int i = 1; i < sorted.length; i++) {
      MalformedInput.unless(sorted[i] != sorted[i - 1], otherwise);
    }
  }
}
