package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * An operator's statement that no request of an ended session will return. It lifts the bar on new
 * client ids, and empties the filter of evicted ones (ADR 133). The state machine does that,
 * because operations cannot reach the sessions.
 */
public record ForgetClientIds() implements KvCommand.Operation {
  static ForgetClientIds read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    MalformedInput.unless(identity == null, "forgetting client ids has no session");
    return new ForgetClientIds();
  }

  @Override
  public @Nullable RequestIdentity identity() {
    return null;
  }

  @Override
  public CommandKind kind() {
    return CommandKind.FORGET_CLIENT_IDS;
  }

  @Override
  public int bodyBytes() {
    return 0;
  }

  @Override
  public void writeTo(ByteWriter writer) {
    // The command has no fields.
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    // The kind is all that identifies it.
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
    return new Done(entries.index(), false);
  }

  /** The ids of the sessions that ended before the index are forgotten. */
  public record Done(long index, boolean deduplicated) implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.numbers(CommandKind.FORGET_CLIENT_IDS, this);
    }
  }
}
