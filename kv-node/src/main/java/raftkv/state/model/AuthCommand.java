package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/** Changes users, roles or token keys. Keys, values and the revision stay as they are. */
public record AuthCommand(AuthChange change) implements KvCommand.Operation {
  static AuthCommand read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    MalformedInput.unless(identity == null, "a change of users has no session");
    return new AuthCommand(AuthChange.read(reader));
  }

  @Override
  public @Nullable RequestIdentity identity() {
    return null;
  }

  @Override
  public CommandKind kind() {
    return CommandKind.AUTH;
  }

  @Override
  public int bodyBytes() {
    return Math.toIntExact(ByteWriter.sizeOf(this::writeTo));
  }

  @Override
  public void writeTo(ByteWriter writer) {
    change.writeTo(writer);
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    fingerprint.bytes(CommandCodec.encode(this));
  }

  /** A full store must accept every change that locks somebody out. */
  @Override
  public boolean freesSpace() {
    return !(change instanceof AuthChange.AddUser
        || change instanceof AuthChange.AddRole
        || change instanceof AuthChange.GrantRole
        || change instanceof AuthChange.GrantPermission);
  }

  @Override
  public KvAnswer.@Nullable Refused refusalOf(KvLimits limits) {
    return null;
  }

  @Override
  public Done applyTo(Entries entries) throws Rejection {
    change.applyTo(entries.accounts(), entries.index());
    return new Done(entries.index(), false);
  }

  /** The change is applied. */
  public record Done(long index, boolean deduplicated) implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.numbers(CommandKind.AUTH, this);
    }
  }
}
