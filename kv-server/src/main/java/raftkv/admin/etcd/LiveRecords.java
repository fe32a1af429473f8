package raftkv.admin.etcd;

import java.util.Arrays;
import java.util.BitSet;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The records that hold the current version of a key.
 *
 * <p>etcd stores its history in revision order, so finding them takes a map from each key to its
 * latest record. That map could outgrow any heap, even if most of its keys are deleted later. When
 * it exceeds its budget, a pass therefore gives up its highest keys, and the next pass starts with
 * them. What remains is one bit per record.
 */
final class LiveRecords {
  /** A tree node, an array header and a boxed number. */
  private static final int MAP_ENTRY_BYTES = 80;

  private final BoltFile database;
  private final BitSet live = new BitSet();
  private long lastRevision;

  private LiveRecords(BoltFile database) {
    this.database = database;
  }

  /** Scans the history as often as the budget requires, and calls {@code onPass} before each. */
  static LiveRecords find(BoltFile database, long budgetBytes, Runnable onPass) {
    LiveRecords records = new LiveRecords(database);
    byte[] from = {};
    while (from != null) {
      onPass.run();
      from = records.new Pass(from, budgetBytes).run();
    }
    return records;
  }

  /** The revision of the last record, live or not; 0 if there is none. */
  long lastRevision() {
    return lastRevision;
  }

  /** Visits the live records in revision order. */
  void forEach(Consumer<KeyRecord> visitor) {
    int[] next = {0};
    database.scan(
        KeyRecord.BUCKET,
        (id, contents) -> {
          if (live.get(next[0]++)) {
            visitor.accept(new KeyRecord(id, contents));
          }
        });
  }

  /** Decides the keys from {@code from} up to, but not including, {@code to}. */
  private final class Pass {
    private final TreeMap<byte[], Integer> latest = new TreeMap<>(Arrays::compareUnsigned);
    private final byte[] from;
    private final long budgetBytes;
    private byte @Nullable [] to;
    private long usedBytes;
    private int records;

    Pass(byte[] from, long budgetBytes) {
      this.from = from;
      this.budgetBytes = budgetBytes;
    }

    /** Returns the first key that is left for another pass, or null if none is. */
    byte @Nullable [] run() {
      database.scan(KeyRecord.BUCKET, (id, contents) -> take(new KeyRecord(id, contents)));
      latest.values().forEach(live::set);
      return to;
    }

    private void take(KeyRecord record) {
      int number = records;
      records = Math.incrementExact(records);
      lastRevision = record.revision();
      if (record.isRevisionOnly()) {
        return;
      }
      byte[] key = record.key();
      if (Arrays.compareUnsigned(key, from) < 0
          || (to != null && Arrays.compareUnsigned(key, to) >= 0)) {
        return;
      }
      if (record.isDeletion()) {
        forget(key);
      } else if (latest.put(key, number) == null) {
        usedBytes += MAP_ENTRY_BYTES + key.length;
      }
      // One key always stays, so that every pass advances.
      while (usedBytes > budgetBytes && latest.size() > 1) {
        to = latest.lastKey();
        forget(to);
      }
    }

    private void forget(byte[] key) {
      if (latest.remove(key) != null) {
        usedBytes -= MAP_ENTRY_BYTES + key.length;
      }
    }
  }
}
