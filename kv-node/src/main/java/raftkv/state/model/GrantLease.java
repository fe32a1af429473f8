package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * Creates a lease. Keys that are attached to it are deleted when it ends.
 *
 * @param lease the id, which the client or the node that took the request has chosen
 * @param ttlMillis the time without a keep-alive after which the lease ends
 */
public record GrantLease(@Nullable RequestIdentity identity, long lease, long ttlMillis)
    implements KvCommand.Operation {
  /** The maximum time of a lease, as in etcd: about 285 years. */
  public static final long MAX_TTL_MILLIS = 9_000_000_000_000L;

  /** Checks the ranges. */
  public GrantLease {
    MalformedInput.unless(lease != KvEntry.NO_LEASE, "the id of a lease is 0");
    checkTtl(ttlMillis);
  }

  static void checkTtl(long ttlMillis) {
    boolean allowed = ttlMillis >= 1 && ttlMillis <= MAX_TTL_MILLIS;
    MalformedInput.unless(allowed, "the time of a lease is out of range");
  }

  static GrantLease read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    return new GrantLease(identity, reader.eightBytes(), reader.eightBytes());
  }

  @Override
  public CommandKind kind() {
    return CommandKind.GRANT_LEASE;
  }

  @Override
  public int bodyBytes() {
    return 2 * Long.BYTES;
  }

  @Override
  public void writeTo(ByteWriter writer) {
    writer.eightBytes(lease).eightBytes(ttlMillis);
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    fingerprint.number(lease).number(ttlMillis);
  }

  @Override
  public int newLeases() {
    return 1;
  }

  @Override
  public KvAnswer.@Nullable Refused refusalOf(KvLimits limits) {
    return null;
  }

  @Override
  public Done applyTo(Entries entries) throws Rejection {
    entries.leases().grant(lease, ttlMillis, entries.index());
    return new Done(entries.index(), lease, ttlMillis, false);
  }

  /** The lease exists. */
  public record Done(long index, long lease, long ttlMillis, boolean deduplicated)
      implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.number(), reader.number(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.numbers(CommandKind.GRANT_LEASE, this, lease, ttlMillis);
    }
  }
}
