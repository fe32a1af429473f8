package raftkv.state.model;

import java.util.List;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.values.ValuesNotLoaded;

/**
 * A command that changes the replicated state; the body of a COMMAND entry. Each kind has one file,
 * which contains its format, effect and result, and one line in {@link CommandKind}.
 */
public interface KvCommand {
  /** The identity of the request; null if the request is not deduplicated. */
  @Nullable RequestIdentity identity();

  /** The kind, whose code is part of the format. */
  CommandKind kind();

  /**
   * The flags of this kind. They share a byte with the flags of the identity ({@link
   * CommandCodec}).
   */
  default int flags() {
    return 0;
  }

  /** The number of bytes that {@link #writeTo} writes. */
  int bodyBytes();

  /** Writes the fields after the identity. */
  void writeTo(ByteWriter writer);

  /** A command with a result, which a session stores for duplicates. */
  interface Operation extends KvCommand {
    /** Whether the command makes the state smaller. */
    default boolean freesSpace() {
      return false;
    }

    /** The most leases that the command can create. */
    default int newLeases() {
      return 0;
    }

    /** Returns why the command is refused whatever the entries are, or null. */
    KvAnswer.@Nullable Refused refusalOf(KvLimits limits);

    /** Returns an upper bound for the size of the answer; 0 if it is always small. */
    default int answerBytes(Entries entries) {
      return 0;
    }

    /**
     * Applies the command to the entries and returns its result.
     *
     * @throws Rejection if the state does not allow it; then nothing has changed
     */
    KvAnswer applyTo(Entries entries) throws Rejection;

    /** Throws {@link ValuesNotLoaded} if {@link #applyTo} or its result would. Changes nothing. */
    default void requireValues(Entries entries) {}

    /**
     * Reports the ranges whose values the command may read, each with its revision: 0 for the
     * present.
     */
    default void rangesRead(ObjLongConsumer<KeyRange> ranges) {}

    /** The level that the state needs for this command. */
    default int neededLevel() {
      return kind().level();
    }

    /** The values that the command may store under the key. */
    default List<Bytes> valuesWritten(Bytes key) {
      return List.of();
    }

    /** Adds everything that the client has asked for to the hash. */
    void addTo(ItemHash fingerprint);

    /**
     * Returns a hash that identifies the operation. It does not depend on the client, the route or
     * the format version (safety rule 4.3).
     */
    default ItemHash fingerprint() {
      ItemHash hash = new ItemHash(ItemHash.OPERATION).number(kind().code());
      addTo(hash);
      return hash;
    }
  }

  /** An operation on one key. */
  interface OfKey extends Operation {
    /** The key, at least one byte. */
    Bytes key();

    /** The value to store; null if the command stores none. */
    @Nullable KvValue value();

    /** The size of the value to store. */
    default int valueBytes() {
      KvValue stored = value();
      return stored == null ? 0 : stored.bytes().length();
    }

    /** Whether the result contains an entry, which may be large. */
    boolean answersWithEntry();

    @Override
    default void rangesRead(ObjLongConsumer<KeyRange> ranges) {
      if (answersWithEntry()) {
        ranges.accept(KeyRange.only(key()), 0);
      }
    }

    @Override
    default List<Bytes> valuesWritten(Bytes key) {
      KvValue stored = value();
      return stored != null && key().equals(key) ? List.of(stored.bytes()) : List.of();
    }

    @Override
    default KvAnswer.@Nullable Refused refusalOf(KvLimits limits) {
      return limits.refusalOf(key(), valueBytes());
    }

    /** The answer contains the stored entry or the new one. */
    @Override
    default int answerBytes(Entries entries) {
      if (!answersWithEntry()) {
        return 0;
      }
      KvEntry current = entries.get(key());
      int stored = current == null ? 0 : current.sizeBytes();
      return Math.max(stored, key().length() + valueBytes());
    }

    @Override
    KvAnswer.Result applyTo(Entries entries);
  }
}
