package raftkv.state.model;

import java.util.Collection;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;

/**
 * The limits that came with level 2 of the state. {@link RaiseLevel} contains them, so all nodes
 * have the same ones.
 *
 * <pre>
 *   8 maxHistoryBytes   4 maxLeases   4 maxLeaseKeys   4 maxTouchedKeys   8 maxLargeAnswerBytes
 *   from level 3 on: OnlineLimits
 * </pre>
 *
 * @param maxHistoryBytes the maximum size of the history, by the count of the store's history
 * @param maxLeases the maximum number of leases
 * @param maxLeaseKeys the maximum number of keys of a lease
 * @param maxTouchedKeys the maximum number of keys that a command deletes or looks at
 * @param maxLargeAnswerBytes the maximum size of the stored answers above {@value
 *     #LARGE_ANSWER_BYTES} bytes
 * @param online what level 3 adds or overrides
 */
public record ModelLimits(
    long maxHistoryBytes,
    int maxLeases,
    int maxLeaseKeys,
    int maxTouchedKeys,
    long maxLargeAnswerBytes,
    OnlineLimits online) {
  /** Larger answers have a budget of their own, so that they do not push out all others. */
  public static final int LARGE_ANSWER_BYTES = 16 << 10;

  /** The limits for a history of that size. */
  public static ModelLimits withHistory(long maxHistoryBytes) {
    return new ModelLimits(maxHistoryBytes, 1 << 20, 10_000, 10_000, 32L << 20);
  }

  /** Checks the ranges. */
  public ModelLimits {
    MalformedInput.unless(maxHistoryBytes >= 0, "max history bytes is negative");
    MalformedInput.unless(maxLeases >= 1, "max leases is not positive");
    MalformedInput.unless(maxLeaseKeys >= 1, "max lease keys is not positive");
    MalformedInput.unless(maxTouchedKeys >= 1, "max touched keys is not positive");
    MalformedInput.unless(maxLargeAnswerBytes >= 0, "max large answer bytes is negative");
  }

  /** The limits of level 2. */
  public ModelLimits(
      long maxHistoryBytes,
      int maxLeases,
      int maxLeaseKeys,
      int maxTouchedKeys,
      long maxLargeAnswerBytes) {
    this(
        maxHistoryBytes,
        maxLeases,
        maxLeaseKeys,
        maxTouchedKeys,
        maxLargeAnswerBytes,
        OnlineLimits.NONE);
  }

  /** Returns the limits after a change. */
  public ModelLimits with(OnlineLimits change) {
    return replacing(online.with(change));
  }

  /** Returns these limits without the heaps of nodes that are not members. */
  public ModelLimits withHeapsOf(Collection<NodeId> members) {
    return replacing(online.withHeapsOf(members));
  }

  private ModelLimits replacing(OnlineLimits all) {
    return new ModelLimits(
        maxHistoryBytes,
        maxLeases,
        all.orElse(Limit.LEASE_KEYS, maxLeaseKeys),
        all.orElse(Limit.TOUCHED_KEYS, maxTouchedKeys),
        maxLargeAnswerBytes,
        all);
  }

  /** Reads what {@link #writeTo} wrote. */
  public static ModelLimits read(ByteReader reader, int level) {
    return new ModelLimits(
        reader.eightBytes(),
        reader.fourBytes(),
        reader.fourBytes(),
        reader.fourBytes(),
        reader.eightBytes(),
        FormatLevel.of(level).hasOnlineLimits() ? OnlineLimits.read(reader) : OnlineLimits.NONE);
  }

  void writeTo(ByteWriter writer, int level) {
    writer
        .eightBytes(maxHistoryBytes)
        .fourBytes(maxLeases)
        .fourBytes(maxLeaseKeys)
        .fourBytes(maxTouchedKeys)
        .eightBytes(maxLargeAnswerBytes);
    if (FormatLevel.of(level).hasOnlineLimits()) {
      online.writeTo(writer);
    }
  }

  /** The part of the state hash that covers the level and its limits. */
  public ItemHash hash(int level) {
    return new ItemHash(ItemHash.LEVEL).number(level).bytes(encode(level));
  }

  /** The encoded limits. */
  public Bytes encode(int level) {
    ByteWriter writer = new ByteWriter(ByteWriter.sizeOf(sizer -> writeTo(sizer, level)));
    writeTo(writer, level);
    return writer.bytes();
  }
}
