package raftkv.state.model;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * Stores what is left of the leases whose holders are silent, so that the next leader does not
 * count from the beginning (safety rule 10.4). Only the leader proposes it.
 */
public record LeaseTimes(List<Left> leases) implements KvCommand.Operation {
  /**
   * What is left of a lease.
   *
   * @param grantIndex the index of its grant; a later grant under the same id is not changed
   * @param millis the time until it ends without a keep-alive; its full time after a keep-alive
   */
  public record Left(long lease, long grantIndex, long millis) {}

  /** Copies the list. */
  public LeaseTimes {
    leases = List.copyOf(leases);
  }

  static LeaseTimes read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    MalformedInput.unless(identity == null, "the times of leases have no client");
    List<Left> leases = new ArrayList<>();
    for (int left = reader.count(); left > 0; left--) {
      leases.add(new Left(reader.eightBytes(), reader.eightBytes(), reader.eightBytes()));
    }
    return new LeaseTimes(leases);
  }

  @Override
  public @Nullable RequestIdentity identity() {
    return null;
  }

  @Override
  public CommandKind kind() {
    return CommandKind.LEASE_TIMES;
  }

  @Override
  public int bodyBytes() {
    return Integer.BYTES + 3 * Long.BYTES * leases.size();
  }

  @Override
  public void writeTo(ByteWriter writer) {
    writer.fourBytes(leases.size());
    leases.forEach(
        left -> writer.eightBytes(left.lease).eightBytes(left.grantIndex).eightBytes(left.millis));
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    leases.forEach(
        left -> fingerprint.number(left.lease).number(left.grantIndex).number(left.millis));
  }

  @Override
  public KvAnswer.@Nullable Refused refusalOf(KvLimits limits) {
    return null;
  }

  @Override
  public Done applyTo(Entries entries) {
    leases.forEach(left -> entries.leases().left(left.lease, left.grantIndex, left.millis));
    return new Done(entries.index(), false);
  }

  /** The times are stored. */
  public record Done(long index, boolean deduplicated) implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.numbers(CommandKind.LEASE_TIMES, this);
    }
  }
}
