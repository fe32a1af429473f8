package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/** Stores a value. */
public record Put(@Nullable RequestIdentity identity, Bytes key, KvValue value)
    implements KvCommand.OfKey {
  /** Checks the key. */
  public Put {
    MalformedInput.unless(key.length() >= 1, "key is empty");
  }

  static Put read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    return new Put(identity, reader.sized(), KvValue.read(reader));
  }

  @Override
  public CommandKind kind() {
    return CommandKind.PUT;
  }

  @Override
  public int bodyBytes() {
    return Integer.BYTES + key.length() + value.encodedBytes();
  }

  @Override
  public void writeTo(ByteWriter writer) {
    value.writeTo(writer.sized(key));
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    value.addTo(fingerprint.bytes(key));
  }

  @Override
  public boolean answersWithEntry() {
    return false;
  }

  @Override
  public Done applyTo(Entries entries) {
    KvEntry entry = entries.put(key, entries.get(key), value);
    return new Done(entries.index(), entry.createIndex(), entry.version(), false);
  }

  /**
   * The result.
   *
   * @param index the entry's mod index
   */
  public record Done(long index, long createIndex, long version, boolean deduplicated)
      implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.number(), reader.number(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      int flags = deduplicated ? AnswerCodec.DEDUPLICATED : 0;
      return AnswerCodec.begin(CommandKind.PUT.code(), flags, 3 * Long.BYTES)
          .eightBytes(index)
          .eightBytes(createIndex)
          .eightBytes(version)
          .bytes();
    }
  }
}
