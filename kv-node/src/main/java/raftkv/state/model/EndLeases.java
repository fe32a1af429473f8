package raftkv.state.model;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * Ends leases whose time has passed on the leader's clock, and deletes their keys. Only the leader
 * proposes it (safety rule 10.1).
 */
public record EndLeases(List<Ended> leases) implements KvCommand.Operation {
  /**
   * A lease whose time has passed.
   *
   * @param grantIndex the index of its grant. A lease that was granted again under the same id
   *     stays
   */
  public record Ended(long lease, long grantIndex) {}

  /** Copies the list. */
  public EndLeases {
    leases = List.copyOf(leases);
  }

  static EndLeases read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    MalformedInput.unless(identity == null, "the end of a lease has no client");
    List<Ended> leases = new ArrayList<>();
    for (int left = reader.count(); left > 0; left--) {
      leases.add(new Ended(reader.eightBytes(), reader.eightBytes()));
    }
    return new EndLeases(leases);
  }

  @Override
  public @Nullable RequestIdentity identity() {
    return null;
  }

  @Override
  public CommandKind kind() {
    return CommandKind.END_LEASES;
  }

  @Override
  public int bodyBytes() {
    return Integer.BYTES + 2 * Long.BYTES * leases.size();
  }

  @Override
  public void writeTo(ByteWriter writer) {
    writer.fourBytes(leases.size());
    leases.forEach(ended -> writer.eightBytes(ended.lease).eightBytes(ended.grantIndex));
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    leases.forEach(ended -> fingerprint.number(ended.lease).number(ended.grantIndex));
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
    long keys = 0;
    for (Ended ended : leases) {
      keys += entries.leases().end(ended.lease, ended.grantIndex);
    }
    return new Done(entries.index(), keys, false);
  }

  /**
   * Those leases are gone.
   *
   * @param keys the number of deleted keys
   */
  public record Done(long index, long keys, boolean deduplicated) implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.number(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.numbers(CommandKind.END_LEASES, this, keys);
    }
  }
}
