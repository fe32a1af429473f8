package raftkv.client;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.Entry;

/**
 * A key with its value and metadata.
 *
 * @param key the key, which may be binary; see {@link Keys}
 * @param createIndex log index of the write that created the key
 * @param modIndex log index of the last write to the key: {@link Condition.ModIndexIs} and {@link
 *     KvClient#deleteIf} compare with it
 * @param version number of writes since the key was created, from 1
 * @param leaseId the lease that the key is attached to; 0 if none
 */
public record KvEntry(
    String key, KvValue value, long createIndex, long modIndex, long version, long leaseId) {
  /** An entry without a lease. */
  public KvEntry(String key, KvValue value, long createIndex, long modIndex, long version) {
    this(key, value, createIndex, modIndex, version, 0);
  }

  static KvEntry of(Entry entry) {
    KvValue value =
        entry.hasBytesValue()
            ? new KvValue.Raw(entry.getBytesValue())
            : new KvValue.Text(entry.getValue());
    return new KvEntry(
        KeyFields.keyOf(entry),
        value,
        entry.getCreateIndex(),
        entry.getModIndex(),
        entry.getVersion(),
        entry.getLeaseId());
  }

  /** The same for a field of a response, which may be absent. */
  static @Nullable KvEntry of(boolean present, Entry entry) {
    return present ? of(entry) : null;
  }

  static List<KvEntry> all(List<Entry> entries) {
    return entries.stream().map(KvEntry::of).toList();
  }
}
