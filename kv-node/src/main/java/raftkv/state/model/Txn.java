package raftkv.state.model;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;

/**
 * A transaction: conditions, and the operations to perform if they hold or do not. It takes effect
 * as a whole or not at all.
 *
 * @param ticket names the request that waits on the responding node, which takes a large result
 *     from its own apply: see {@link Withheld}. Needs level 3, and no identity, because sessions
 *     store whole results
 */
public record Txn(@Nullable RequestIdentity identity, TxnBranches branches, long ticket)
    implements KvCommand.Operation {

  /** The maximum size of the answer to a transaction that can write and has no ticket. */
  public static final int MAX_ANSWER_BYTES = 1 << 20;

  public static final long NO_TICKET = 0;

  /** The ticket precedes the branches. */
  private static final int HAS_TICKET = 4;

  /** Checks the ticket. */
  public Txn {
    MalformedInput.unless(
        ticket == NO_TICKET || identity == null, "a transaction has both an identity and a ticket");
  }

  /** A transaction without a ticket. */
  public Txn(@Nullable RequestIdentity identity, TxnBranches branches) {
    this(identity, branches, NO_TICKET);
  }

  static Txn read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    long ticket = (flags & HAS_TICKET) == 0 ? NO_TICKET : reader.eightBytes();
    return new Txn(identity, TxnBranches.read(reader), ticket);
  }

  @Override
  public int flags() {
    return ticket == NO_TICKET ? 0 : HAS_TICKET;
  }

  @Override
  public CommandKind kind() {
    return CommandKind.TRANSACTION;
  }

  @Override
  public int bodyBytes() {
    return Math.toIntExact(ByteWriter.sizeOf(this::writeTo));
  }

  @Override
  public void writeTo(ByteWriter writer) {
    if (ticket != NO_TICKET) {
      writer.eightBytes(ticket);
    }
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
  public int newLeases() {
    return branches.newLeases();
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
  public void rangesRead(ObjLongConsumer<KeyRange> ranges) {
    branches.rangesRead(ranges);
  }

  @Override
  public List<Bytes> valuesWritten(Bytes key) {
    return branches.valuesWritten(key);
  }

  /** The reads whose values apply may need. With a ticket, it needs none just to return them. */
  public List<TxnStep.Read> readsAtApply() {
    List<TxnStep.Read> reads = new ArrayList<>();
    branches.addReadsAtApply(ticket == NO_TICKET, reads);
    return reads;
  }

  /**
   * A transaction changes nothing before its commit, but its session changes first. So only one
   * with an identity needs a trial run.
   */
  @Override
  public void requireValues(Entries entries) {
    if (identity != null
        && FormatLevel.of(entries.level()).storesValuesOnDisk()
        && branches.readsValues()) {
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
    boolean singleEntry = FormatLevel.of(level).hasCorrectedResults() && returned.size() == 1;
    // No gRPC message can exceed 2 GiB.
    long maxBytes = ticket == NO_TICKET ? MAX_ANSWER_BYTES : Integer.MAX_VALUE;
    if (answerBytes > maxBytes && !singleEntry) {
      throw new Rejection(Rejection.Reason.ANSWER_TOO_LARGE, reportedSize(answerBytes, level));
    }
    if (ticket == NO_TICKET) {
      changes.requireValues(returned);
    }
    return result;
  }

  /**
   * Level 2 reports a size modulo 4 GiB if that is above the limit too. Sessions store the
   * rejection, so the number is part of the state hash.
   */
  private static long reportedSize(long answerBytes, int level) {
    int truncated = (int) answerBytes;
    return !FormatLevel.of(level).hasCorrectedResults() && truncated > MAX_ANSWER_BYTES
        ? truncated
        : answerBytes;
  }

  /** Whether apply reports this result as {@link Withheld}. It does not depend on the cache. */
  public boolean withholds(Done done) {
    if (ticket == NO_TICKET) {
      return false;
    }
    return done.result.entries().stream().anyMatch(entry -> entry.handle() != null)
        || ByteWriter.sizeOf(done.result::writeFields) > MAX_ANSWER_BYTES;
  }

  /**
   * Stands for a result that is large or has large values, so that no replica loads or encodes them
   * at apply.
   */
  public record Withheld(long index) implements KvAnswer.Result {
    @Override
    public boolean deduplicated() {
      return false;
    }

    @Override
    public Bytes encode() {
      return AnswerCodec.begin(CommandKind.TRANSACTION.code(), AnswerCodec.WITHHELD, Long.BYTES)
          .eightBytes(index)
          .bytes();
    }
  }

  /**
   * The result.
   *
   * @param revision the index of the newest change that the state then contained: this one's, if it
   *     has changed anything
   */
  public record Done(long index, long revision, TxnResult.Branch result, boolean deduplicated)
      implements KvAnswer.Result {
    static KvAnswer.Result read(AnswerReader reader) {
      if (reader.isWithheld()) {
        return new Withheld(reader.number());
      }
      return new Done(reader.number(), reader.number(), reader.branch(), reader.isDeduplicated());
    }

    @Override
    public boolean succeeded() {
      return result.succeeded();
    }

    @Override
    public boolean hasEntries() {
      return !result.entries().isEmpty();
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
