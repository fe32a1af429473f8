package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * Forgets the history in front of an index.
 *
 * @param oldest the oldest index that can still be read
 */
public record Compact(@Nullable RequestIdentity identity, long oldest)
    implements KvCommand.Operation {

  static Compact read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    return new Compact(identity, reader.eightBytes());
  }

  @Override
  public CommandKind kind() {
    return CommandKind.COMPACT;
  }

  @Override
  public int bodyBytes() {
    return Long.BYTES;
  }

  @Override
  public void writeTo(ByteWriter writer) {
    writer.eightBytes(oldest);
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    fingerprint.number(oldest);
  }

  @Override
  public boolean freesSpace() {
    return true;
  }

  @Override
  public KvAnswer.@Nullable Refused refusalOf(KvLimits limits) {
    return null;
  }

  @Override
  public Done applyTo(Entries entries) throws Rejection {
    entries.compact(oldest);
    return new Done(entries.index(), false);
  }

  /** The history in front of the index is gone. */
  public record Done(long index, boolean deduplicated) implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.numbers(CommandKind.COMPACT, this);
    }
  }
}
