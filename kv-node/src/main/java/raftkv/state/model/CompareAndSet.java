package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/** Stores a value if a condition holds. */
public record CompareAndSet(
    @Nullable RequestIdentity identity, Bytes key, Condition condition, KvValue value)
    implements KvCommand.OfKey {
  /** Checks the key. */
  public CompareAndSet {
    MalformedInput.unless(key.length() >= 1, "key is empty");
  }

  static CompareAndSet read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    return new CompareAndSet(
        identity, reader.sized(), Condition.read(reader), KvValue.read(reader));
  }

  @Override
  public CommandKind kind() {
    return CommandKind.COMPARE_AND_SET;
  }

  @Override
  public int bodyBytes() {
    return Integer.BYTES + key.length() + condition.encodedBytes() + value.encodedBytes();
  }

  @Override
  public void writeTo(ByteWriter writer) {
    condition.writeTo(writer.sized(key));
    value.writeTo(writer);
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    condition.addTo(fingerprint.bytes(key));
    value.addTo(fingerprint);
  }

  @Override
  public boolean answersWithEntry() {
    return true;
  }

  @Override
  public void requireValues(Entries entries) {
    KvEntry current = entries.get(key);
    if (current != null && !condition.holds(current)) {
      current.requireValue();
    }
  }

  @Override
  public Done applyTo(Entries entries) {
    KvEntry current = entries.get(key);
    if (!condition.holds(current)) {
      return new Done(entries.index(), false, current, false);
    }
    return new Done(entries.index(), true, entries.put(key, current, value), false);
  }

  /**
   * The result: the value was stored, or the condition did not hold.
   *
   * @param entry the entry after the command; null if the key does not exist
   */
  public record Done(long index, boolean succeeded, @Nullable KvEntry entry, boolean deduplicated)
      implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(
          reader.number(), reader.hasSucceeded(), reader.entry(), reader.isDeduplicated());
    }

    @Override
    public boolean hasEntries() {
      return entry != null;
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.result(CommandKind.COMPARE_AND_SET, this, succeeded, entry);
    }
  }
}
