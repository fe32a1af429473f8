package raftkv.admin.etcd;

import java.nio.ByteBuffer;
import raftkv.state.model.KvEntry;

/**
 * One put or deletion in etcd's bucket {@code key}.
 *
 * <pre>
 *   key:    8 revision   '_'   8 position within the revision   't' for a deletion  (big-endian)
 *   value:  mvccpb.KeyValue
 * </pre>
 */
final class KeyRecord {
  static final String BUCKET = "key";

  /** Leaves the new cluster's indexes far from overflow. */
  private static final long MAX_REVISION = 1L << 60;

  private static final int REVISION_BYTES = 17;
  private static final int KEY = 1;
  private static final int CREATE_REVISION = 2;
  private static final int MOD_REVISION = 3;
  private static final int VERSION = 4;
  private static final int VALUE = 5;
  private static final int LEASE = 6;

  private final long offset;
  private final long revision;
  private final boolean deletion;
  private final boolean revisionOnly;
  private final ProtoFields fields;

  KeyRecord(byte[] id, Extent contents) {
    offset = contents.offset();
    revision = revisionIn(id, offset);
    deletion = id.length > REVISION_BYTES;
    fields = new ProtoFields(contents);
    revisionOnly = contents.length() == 0;
    Damage.unless(revisionOnly || fields.bytes(KEY).length() > 0, offset, "a record has no key");
  }

  /** Decodes a revision as etcd stores it, here and in its bucket {@code meta}. */
  static long revisionIn(byte[] id, long offset) {
    boolean marked = id.length == REVISION_BYTES + 1 && id[REVISION_BYTES] == 't';
    boolean wellFormed = (id.length == REVISION_BYTES || marked) && id[Long.BYTES] == '_';
    Damage.unless(wellFormed, offset, "a revision is malformed");
    long revision = ByteBuffer.wrap(id).getLong();
    Damage.unless(revision >= 0 && revision <= MAX_REVISION, offset, "a revision is out of range");
    return revision;
  }

  /** Encodes a revision, and a position within it. */
  static byte[] id(long revision, long position) {
    return ByteBuffer.allocate(REVISION_BYTES)
        .putLong(revision)
        .put((byte) '_')
        .putLong(position)
        .array();
  }

  /** Encodes the put of an entry whose value is in memory. */
  static byte[] encode(KvEntry entry) {
    return withoutValue(entry).bytes(VALUE, entry.valueArray()).toArray();
  }

  /** Encodes the put of an entry up to the bytes of its value, which come last. */
  static byte[] head(KvEntry entry) {
    return withoutValue(entry).lengthOf(VALUE, entry.valueLength()).toArray();
  }

  private static ProtoWriter withoutValue(KvEntry entry) {
    return new ProtoWriter()
        .bytes(KEY, entry.keyArray())
        .number(CREATE_REVISION, entry.createIndex())
        .number(MOD_REVISION, entry.modIndex())
        .number(VERSION, entry.version())
        .number(LEASE, entry.lease());
  }

  long revision() {
    return revision;
  }

  /** Whether this is the empty record that {@code etcdutl --bump-revision} writes. */
  boolean isRevisionOnly() {
    return revisionOnly;
  }

  boolean isDeletion() {
    return deletion;
  }

  byte[] key() {
    return fields.bytes(KEY).toArray();
  }

  Extent value() {
    return fields.bytes(VALUE);
  }

  long lease() {
    return fields.number(LEASE);
  }

  /** Only a put has them. */
  KvEntry.Versions versions() {
    long created = fields.number(CREATE_REVISION);
    long version = fields.number(VERSION);
    boolean consistent =
        fields.number(MOD_REVISION) == revision
            && created >= 1
            && created <= revision
            && version >= 1;
    Damage.unless(consistent, offset, "a key has inconsistent revisions");
    return new KvEntry.Versions(created, revision, version);
  }
}
