package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/** Ends a lease at the wish of a client and deletes its keys. */
public record RevokeLease(@Nullable RequestIdentity identity, long lease)
    implements KvCommand.Operation {

  static RevokeLease read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    return new RevokeLease(identity, reader.eightBytes());
  }

  @Override
  public CommandKind kind() {
    return CommandKind.REVOKE_LEASE;
  }

  @Override
  public int bodyBytes() {
    return Long.BYTES;
  }

  @Override
  public void writeTo(ByteWriter writer) {
    writer.eightBytes(lease);
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    fingerprint.number(lease);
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
    return new Done(entries.index(), entries.leases().revoke(lease), false);
  }

  /**
   * The lease is gone.
   *
   * @param keys the number of deleted keys
   */
  public record Done(long index, long keys, boolean deduplicated) implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.number(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.numbers(CommandKind.REVOKE_LEASE, this, keys);
    }
  }
}
