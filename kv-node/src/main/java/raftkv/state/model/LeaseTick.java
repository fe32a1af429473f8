package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * Counts down all leases that are recorded as silent, then records or clears the listed ones
 * (safety rule 10.4). It never ends a lease. Only the leader proposes it.
 *
 * @param elapsedMillis the time since this leader's previous tick, or since it took over
 * @param times the remaining times as of this tick
 */
public record LeaseTick(long elapsedMillis, LeaseTimes times) implements KvCommand.Operation {
  /** Checks the range. */
  public LeaseTick {
    boolean valid = elapsedMillis >= 0 && elapsedMillis <= GrantLease.MAX_TTL_MILLIS;
    MalformedInput.unless(valid, "the elapsed time of a lease tick is out of range");
  }

  static LeaseTick read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    return new LeaseTick(reader.eightBytes(), LeaseTimes.read(identity, flags, reader));
  }

  @Override
  public @Nullable RequestIdentity identity() {
    return null;
  }

  @Override
  public CommandKind kind() {
    return CommandKind.LEASE_TICK;
  }

  @Override
  public int bodyBytes() {
    return Long.BYTES + times.bodyBytes();
  }

  @Override
  public void writeTo(ByteWriter writer) {
    times.writeTo(writer.eightBytes(elapsedMillis));
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    times.addTo(fingerprint.number(elapsedMillis));
  }

  @Override
  public KvAnswer.@Nullable Refused refusalOf(KvLimits limits) {
    return null;
  }

  @Override
  public Done applyTo(Entries entries) {
    entries.leases().tick(elapsedMillis);
    times.applyTo(entries);
    return new Done(entries.index(), entries.leases().silentCount(), false);
  }

  /**
   * The tick is applied.
   *
   * @param silent the number of leases that the next tick counts down
   */
  public record Done(long index, long silent, boolean deduplicated) implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.number(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.numbers(CommandKind.LEASE_TICK, this, silent);
    }
  }
}
