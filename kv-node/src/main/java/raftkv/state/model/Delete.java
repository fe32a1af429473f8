package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;

/**
 * Removes a key.
 *
 * @param expectedModIndex the key is removed only if it was last changed at this index; {@link
 *     #ANY} for no condition
 * @param omitsEntry whether the result lacks the entry that was removed; not in the fingerprint
 */
public record Delete(
    @Nullable RequestIdentity identity, Bytes key, long expectedModIndex, boolean omitsEntry)
    implements KvCommand.OfKey {
  /** No condition. */
  public static final long ANY = -1;

  private static final int HAS_MOD_INDEX = 4;
  private static final int OMITS_ENTRY = 8;

  /** Checks key and condition. */
  public Delete {
    MalformedInput.unless(key.length() >= 1, "key is empty");
    MalformedInput.unless(expectedModIndex >= ANY, "expected mod index is out of range");
  }

  /** Creates a delete whose result has the entry. */
  public Delete(@Nullable RequestIdentity identity, Bytes key, long expectedModIndex) {
    this(identity, key, expectedModIndex, false);
  }

  /** Creates a delete without a condition. */
  public Delete(@Nullable RequestIdentity identity, Bytes key) {
    this(identity, key, ANY);
  }

  static Delete read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    Bytes key = reader.sized();
    boolean omitsEntry = (flags & OMITS_ENTRY) != 0;
    if ((flags & HAS_MOD_INDEX) == 0) {
      return new Delete(identity, key, ANY, omitsEntry);
    }
    long expected = reader.eightBytes();
    MalformedInput.unless(expected >= 0, "expected mod index is out of range");
    return new Delete(identity, key, expected, omitsEntry);
  }

  private boolean isConditional() {
    return expectedModIndex != ANY;
  }

  @Override
  public CommandKind kind() {
    return CommandKind.DELETE;
  }

  @Override
  public int flags() {
    return (isConditional() ? HAS_MOD_INDEX : 0) | (omitsEntry ? OMITS_ENTRY : 0);
  }

  @Override
  public int neededLevel() {
    return omitsEntry ? FormatLevel.MARGINS.number() : kind().level();
  }

  @Override
  public int bodyBytes() {
    return Integer.BYTES + key.length() + (isConditional() ? Long.BYTES : 0);
  }

  @Override
  public void writeTo(ByteWriter writer) {
    writer.sized(key);
    if (isConditional()) {
      writer.eightBytes(expectedModIndex);
    }
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    fingerprint.bytes(key).number(expectedModIndex);
  }

  @Override
  public @Nullable KvValue value() {
    return null;
  }

  @Override
  public boolean freesSpace() {
    return true;
  }

  @Override
  public boolean answersWithEntry() {
    return !omitsEntry || isConditional();
  }

  @Override
  public void requireValues(Entries entries) {
    KvEntry current = entries.get(key);
    if (current != null && answersWithEntry()) {
      current.requireValue();
    }
  }

  @Override
  public Done applyTo(Entries entries) {
    KvEntry current = entries.get(key);
    boolean succeeds =
        current != null && (!isConditional() || current.modIndex() == expectedModIndex);
    if (current != null && succeeds) {
      entries.remove(current);
    }
    return new Done(entries.index(), succeeds, succeeds && omitsEntry ? null : current, false);
  }

  /**
   * The result.
   *
   * @param succeeded whether the key was removed
   * @param entry the entry before the command; null if the key did not exist, it is omitted, or the
   *     caller may not read it
   */
  public record Done(long index, boolean succeeded, @Nullable KvEntry entry, boolean deduplicated)
      implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(
          reader.number(), reader.hasSucceeded(), reader.entry(), reader.isDeduplicated());
    }

    /** Whether the key existed. */
    public boolean found() {
      return succeeded || entry != null;
    }

    @Override
    public boolean hasEntries() {
      return entry != null;
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.result(CommandKind.DELETE, this, succeeded, entry);
    }
  }
}
