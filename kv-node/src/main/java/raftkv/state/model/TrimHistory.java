package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * Drops the history before a revision, because of its age or to free space (ADR 63). Unlike {@link
 * Compact}, it never fails, and a client can still compact at an earlier revision.
 */
public record TrimHistory(long oldest) implements KvCommand.Operation {
  static TrimHistory read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    MalformedInput.unless(identity == null, "the command is idempotent and has no session");
    return new TrimHistory(reader.eightBytes());
  }

  @Override
  public @Nullable RequestIdentity identity() {
    return null;
  }

  @Override
  public CommandKind kind() {
    return CommandKind.TRIM_HISTORY;
  }

  @Override
  public int bodyBytes() {
    return Math.toIntExact(ByteWriter.sizeOf(this::writeTo));
  }

  @Override
  public void writeTo(ByteWriter writer) {
    writer.eightBytes(oldest);
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    fingerprint.bytes(CommandCodec.encode(this));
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
  public Done applyTo(Entries entries) {
    entries.trimHistory(oldest);
    return new Done(entries.index(), false);
  }

  /** The command is applied. */
  public record Done(long index, boolean deduplicated) implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.numbers(CommandKind.TRIM_HISTORY, this);
    }
  }
}
