package raftkv.state.model;

import java.util.List;
import raftkv.raft.Bytes;

/** An operation of a transaction. Format: one byte for the kind, then the fields. */
public sealed interface TxnStep {
  void writeTo(ByteWriter writer);

  void addTo(ItemHash fingerprint);

  /**
   * Performs the operation.
   *
   * @throws Rejection if the state does not allow it; then the whole transaction has no effect
   */
  TxnResult applyTo(TxnEntries entries) throws Rejection;

  static TxnStep read(ByteReader reader) {
    int kind = reader.oneByte();
    return switch (kind) {
      case Store.KIND -> Store.read(reader);
      case Remove.KIND -> new Remove(KeyRange.read(reader), reader.flag("with previous"));
      case Read.KIND -> Read.read(reader);
      case Nested.KIND -> new Nested(TxnBranches.read(reader));
      default -> throw MalformedInput.newer("kind of operation", kind, Nested.KIND);
    };
  }

  /** What becomes of the lease of a stored key. */
  enum LeaseChange {
    /** The key has no lease afterwards. */
    NONE,
    /** The key keeps the lease that it has. */
    KEEP,
    /** The key gets an existing lease. */
    ATTACH,
    /** The key gets a new lease of its own, which goes when the key leaves it. */
    OWN
  }

  /**
   * Stores a value.
   *
   * @param value the value; ignored if the present one is kept
   * @param keepsValue the key has to exist and keeps its value
   * @param leaseNumber the lease to attach, or the time of the own lease in milliseconds; else 0
   * @param withPrevious whether the result contains the entry before
   */
  record Store(
      Bytes key,
      KvValue value,
      boolean keepsValue,
      LeaseChange lease,
      long leaseNumber,
      boolean withPrevious)
      implements TxnStep {
    private static final int KIND = 1;
    private static final int KEEPS_VALUE = 1;
    private static final int WITH_PREVIOUS = 2;

    /** Checks key and lease. */
    public Store {
      MalformedInput.unless(key.length() >= 1, "key is empty");
      switch (lease) {
        case NONE, KEEP -> MalformedInput.unless(leaseNumber == 0, "a put has no new lease");
        case ATTACH -> MalformedInput.unless(leaseNumber != 0, "the id of a lease is 0");
        case OWN -> GrantLease.checkTtl(leaseNumber);
      }
    }

    /** Stores a value without a lease. */
    public static Store of(Bytes key, KvValue value) {
      return new Store(key, value, false, LeaseChange.NONE, 0, false);
    }

    static Store read(ByteReader reader) {
      int flags = reader.oneByte();
      MalformedInput.unless(flags <= 3, "unknown flags of a put");
      int lease = reader.oneByte();
      if (lease >= LeaseChange.values().length) {
        throw MalformedInput.newer("change of a lease", lease, LeaseChange.values().length - 1);
      }
      long number = reader.eightBytes();
      return new Store(
          reader.sized(),
          KvValue.read(reader),
          (flags & KEEPS_VALUE) != 0,
          LeaseChange.values()[lease],
          number,
          (flags & WITH_PREVIOUS) != 0);
    }

    @Override
    public void writeTo(ByteWriter writer) {
      int flags = (keepsValue ? KEEPS_VALUE : 0) | (withPrevious ? WITH_PREVIOUS : 0);
      writer.oneByte(KIND).oneByte(flags).oneByte(lease.ordinal()).eightBytes(leaseNumber);
      value.writeTo(writer.sized(key));
    }

    @Override
    public void addTo(ItemHash fingerprint) {
      fingerprint.number(KIND).bytes(key).number(keepsValue ? 1 : 0);
      fingerprint.number(lease.ordinal()).number(leaseNumber).number(withPrevious ? 1 : 0);
      value.addTo(fingerprint);
    }

    @Override
    public TxnResult.Stored applyTo(TxnEntries entries) throws Rejection {
      KvEntry current = entries.get(key);
      boolean keepsLease = lease == LeaseChange.KEEP;
      if (current == null && (keepsValue || keepsLease)) {
        throw new Rejection(Rejection.Reason.KEY_NOT_FOUND, 0);
      }

      long attached =
          switch (lease) {
            case NONE -> KvEntry.NO_LEASE;
            case KEEP -> current == null ? KvEntry.NO_LEASE : current.lease();
            case ATTACH -> leaseNumber;
            case OWN -> entries.ownLease(leaseNumber);
          };
      KvEntry entry = entries.put(key, keepsValue ? null : value, attached);
      return new TxnResult.Stored(
          entry.createIndex(), entry.version(), attached, withPrevious ? current : null);
    }
  }

  /**
   * Deletes the keys of a range.
   *
   * @param withPrevious whether the result contains the deleted entries
   */
  record Remove(KeyRange range, boolean withPrevious) implements TxnStep {
    private static final int KIND = 2;

    @Override
    public void writeTo(ByteWriter writer) {
      range.writeTo(writer.oneByte(KIND));
      writer.oneByte(withPrevious ? 1 : 0);
    }

    @Override
    public void addTo(ItemHash fingerprint) {
      range.addTo(fingerprint.number(KIND));
      fingerprint.number(withPrevious ? 1 : 0);
    }

    @Override
    public TxnResult.Removed applyTo(TxnEntries entries) throws Rejection {
      List<KvEntry> removed = entries.remove(range);
      return new TxnResult.Removed(removed.size(), withPrevious ? removed : List.of());
    }
  }

  /**
   * Reads a range. It contains what earlier operations of the transaction have changed.
   *
   * @param atIndex reads the state after this earlier index instead; 0 for the present one
   */
  record Read(RangeQuery query, long atIndex) implements TxnStep {
    private static final int KIND = 3;

    /** Checks the index. */
    public Read {
      MalformedInput.unless(atIndex >= 0, "the index of a read is negative");
    }

    static Read read(ByteReader reader) {
      long atIndex = reader.eightBytes();
      return new Read(RangeQuery.read(reader), atIndex);
    }

    @Override
    public void writeTo(ByteWriter writer) {
      query.writeTo(writer.oneByte(KIND).eightBytes(atIndex));
    }

    @Override
    public void addTo(ItemHash fingerprint) {
      query.addTo(fingerprint.number(KIND).number(atIndex));
    }

    @Override
    public TxnResult.Found applyTo(TxnEntries entries) throws Rejection {
      return found(entries.range(query, atIndex));
    }

    /** The result of this operation if its query selected these entries. */
    public TxnResult.Found found(RangeResult range) {
      return new TxnResult.Found(
          query.content() == RangeQuery.Content.KEYS ? range.withoutValues() : range);
    }
  }

  /** A transaction inside another. Its conditions look at the state before the outer one. */
  record Nested(TxnBranches branches) implements TxnStep {
    private static final int KIND = 4;

    @Override
    public void writeTo(ByteWriter writer) {
      branches.writeTo(writer.oneByte(KIND));
    }

    @Override
    public void addTo(ItemHash fingerprint) {
      branches.addTo(fingerprint.number(KIND));
    }

    @Override
    public TxnResult.Branch applyTo(TxnEntries entries) throws Rejection {
      return branches.applyTo(entries);
    }
  }
}
