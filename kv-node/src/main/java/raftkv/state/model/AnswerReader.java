package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/** Reads the fields after the head of an answer ({@link AnswerCodec}). */
final class AnswerReader {
  private final ByteReader reader;
  private final int flags;

  AnswerReader(ByteReader reader, int flags) {
    this.reader = reader;
    this.flags = flags;
  }

  boolean isDeduplicated() {
    return (flags & AnswerCodec.DEDUPLICATED) != 0;
  }

  boolean hasSucceeded() {
    return (flags & AnswerCodec.SUCCEEDED) != 0;
  }

  boolean isWithheld() {
    return (flags & AnswerCodec.WITHHELD) != 0;
  }

  int oneByte() {
    return reader.oneByte();
  }

  long number() {
    return reader.eightBytes();
  }

  /** Reads the entry. Returns null if the flags name none. */
  @Nullable KvEntry entry() {
    if ((flags & AnswerCodec.HAS_ENTRY) == 0) {
      return null;
    }
    return KvEntry.of(
        reader.sized(),
        KvValue.read(reader),
        new KvEntry.Versions(reader.eightBytes(), reader.eightBytes(), reader.eightBytes()),
        (flags & AnswerCodec.HAS_LEASE) == 0 ? KvEntry.NO_LEASE : reader.eightBytes());
  }

  /** Reads the results of a transaction. */
  TxnResult.Branch branch() {
    return TxnResult.Branch.read(reader);
  }

  /** Reads the stored answer at the end, or returns null if there is none. */
  KvAnswer.@Nullable Result stored() {
    if (reader.left() == 0) {
      return null;
    }
    Bytes stored = reader.raw(reader.left());
    // Checked before decoding, because damaged bytes could cause a deep recursion.
    int code = stored.length() > 1 ? stored.at(1) : CommandKind.CANCEL.code();
    MalformedInput.unless(code != CommandKind.CANCEL.code(), "only results are stored");
    return (KvAnswer.Result) AnswerCodec.decode(stored);
  }
}
