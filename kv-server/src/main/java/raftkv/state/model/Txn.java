package raftkv.state.model;

import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ValueHandle;
import raftkv.raft.Bytes;

/**
 * A transaction: conditions, and the operations to perform if they hold or do not. It takes effect
 * as a whole or not at all.
 */
public record Txn(@Nullable RequestIdentity identity, TxnBranches branches)
    implements KvCommand.Operation {

  /** The maximum size of the answer to a transaction that can write. */
  public static final int MAX_ANSWER_BYTES = 1 << 20;

  static Txn read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    return new Txn(identity, TxnBranches.read(reader));
  }

  @Override
  public CommandKind kind() {
    return CommandKind.TRANSACTION;
  }

  @Override
  public int bodyBytes() {
    return Math.toIntExact(ByteWriter.sizeOf(branches::writeTo));
  }

  @Override
  public void writeTo(ByteWriter writer) {
    branches.writeTo(writer);
  }

  @Override
  public void addTo(ItemHash fingerprint) {
    branches.addTo(fingerprint);
  }

  @Override
  public boolean freesSpace() {
    return branches.onlyRemoves();
  }

  @Override
  public KvAnswer.@Nullable Refused refusalOf(KvLimits limits) {
    return TxnRules.refusalOf(branches, limits);
  }

  @Override
  public int answerBytes(Entries entries) {
    return (int) Math.min(MAX_ANSWER_BYTES, branches.answerBytes(entries));
  }

  @Override
  public void keysRead(Consumer<Bytes> keys) {
    branches.rangesRead(
        range -> {
          if (range.isOneKey()) {
            keys.accept(Bytes.wrap(range.from()));
          }
        });
  }

  /**
   * A transaction changes nothing before its commit, but its session changes first. So only one
   * with an identity needs a trial run.
   */
  @Override
  public void requireValues(Entries entries) {
    if (identity != null && entries.level() >= ValueHandle.FIRST_LEVEL && branches.readsValues()) {
      try {
        prepare(entries.begin(), entries.level());
      } catch (Rejection alsoWhenApplied) {
        return;
      }
    }
  }

  @Override
  public KvAnswer applyTo(Entries entries) throws Rejection {
    TxnEntries changes = entries.begin();
    TxnResult.Branch result = prepare(changes, entries.level());
    changes.commit();
    return new Done(entries.index(), entries.newestChange(), result, false);
  }

  private TxnResult.Branch prepare(TxnEntries changes, int level) throws Rejection {
    TxnResult.Branch result = branches.applyTo(changes);
    List<KvEntry> returned = result.entries();
    long answerBytes = ByteWriter.sizeOf(result::writeFields);
    boolean singleEntry = level >= 3 && returned.size() == 1;
    if (answerBytes > MAX_ANSWER_BYTES && !singleEntry) {
      throw new Rejection(Rejection.Reason.ANSWER_TOO_LARGE, reportedSize(answerBytes, level));
    }
    changes.requireValues(returned);
    return result;
  }

  /**
   * Level 2 reports a size modulo 4 GiB if that is above the limit too. Sessions store the
   * rejection, so the number is part of the state hash.
   */
  private static long reportedSize(long answerBytes, int level) {
    int truncated = (int) answerBytes;
    return level == 2 && truncated > MAX_ANSWER_BYTES ? truncated : answerBytes;
  }

  /**
   * The result.
   *
   * @param revision the index of the newest change that the state then contained: this one's, if it
   *     has changed anything
   */
  public record Done(long index, long revision, TxnResult.Branch result, boolean deduplicated)
      implements KvAnswer.Result {
    static Done read(AnswerReader reader) {
      return new Done(reader.number(), reader.number(), reader.branch(), reader.isDeduplicated());
    }

    @Override
    public Bytes encode() {
      int flags = deduplicated ? AnswerCodec.DEDUPLICATED : 0;
      int bytes = Math.toIntExact(2 * Long.BYTES + ByteWriter.sizeOf(result::writeFields));
      ByteWriter writer = AnswerCodec.begin(CommandKind.TRANSACTION.code(), flags, bytes);
      writer.eightBytes(index).eightBytes(revision);
      result.writeFields(writer);
      return writer.bytes();
    }
  }
}
