package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.raft.Check;

/**
 * The format of an answer. The state machine returns answers in this format, nodes forward them,
 * and sessions store them.
 *
 * <pre>
 *   size  field
 *      1  format, 1
 *      1  kind: that of the command ({@link CommandKind}), or the code of a refusal
 *      1  flags: 1 deduplicated, 2 succeeded, 4 entry, 8 entry with a lease, 16 withheld
 *  the result of a command:
 *     ..  see the command's class
 *  wrong session kind:  1 kind
 *  limit exceeded:      1 limit, 8 size, 8 max
 *  rejected:            1 reason, 8 index, 8 number
 *  unknown caller:      1 reason
 *  expired with cause:  8 index, 1 cause
 *  other refusals:      8 or 8 + 8, the numbers of the record in its order
 *  an entry:            4 length and key, 1 kind of value, 4 length and value,
 *                       8 create index, 8 mod index, 8 version, 8 lease if it has one
 * </pre>
 */
public final class AnswerCodec {
  static final int DEDUPLICATED = 1;
  static final int SUCCEEDED = 2;
  static final int HAS_ENTRY = 4;
  static final int HAS_LEASE = 8;
  static final int WITHHELD = 16;

  static final int SEQ_NUM_REUSED = 16;
  static final int SEQ_NUM_TOO_OLD = 17;
  static final int SEQ_NUM_AHEAD = 18;
  static final int SESSION_EXPIRED = 19;
  static final int ANSWER_FORGOTTEN = 20;
  static final int CANCELLED_BY_CLIENT = 21;
  static final int WRONG_SESSION_KIND = 22;
  static final int LIMIT_EXCEEDED = 23;
  static final int REJECTED = 24;
  static final int UNKNOWN_CALLER = 25;

  /** Only from level 7 on, because the node that has forwarded the write decodes the answer. */
  static final int EXPIRED_WITH_CAUSE = 26;

  private static final int FORMAT = 1;
  private static final int HEAD_BYTES = 3;
  private static final int CODE_OFFSET = 1;
  private static final int FLAGS_OFFSET = 2;

  private AnswerCodec() {}

  /** Encodes an answer in a new array. */
  public static Bytes encode(KvAnswer answer) {
    return answer.encode();
  }

  /**
   * Decodes an answer.
   *
   * @throws MalformedInput if it has a newer format or is malformed
   */
  public static KvAnswer decode(Bytes body) {
    ByteReader reader = new ByteReader(body).format(FORMAT, "format of answers");
    int code = reader.oneByte();
    int flags = reader.oneByte();
    CommandKind kind = CommandKind.ofCode(code);
    KvAnswer answer =
        kind == null
            ? refused(code, flags, reader)
            : kind.readResult(new AnswerReader(reader, flags));
    reader.end();
    return answer;
  }

  /** Returns a copy of the answer that is marked as deduplicated. */
  public static Bytes deduplicated(byte[] stored) {
    byte[] copy = stored.clone();
    copy[FLAGS_OFFSET] |= DEDUPLICATED;
    return Bytes.wrap(copy);
  }

  /** Whether the answer is a {@link Txn.Withheld}. */
  public static boolean isWithheld(Bytes answer) {
    return answer.length() > HEAD_BYTES && (answer.at(FLAGS_OFFSET) & WITHHELD) != 0;
  }

  /** Whether the bytes are an answer that a session may store. */
  public static boolean isResult(byte[] stored) {
    return stored.length > HEAD_BYTES
        && (stored[FLAGS_OFFSET] & (DEDUPLICATED | WITHHELD)) == 0
        && decode(Bytes.wrap(stored)) instanceof KvAnswer.Result;
  }

  /** Whether an answer that a session stored is a rejection. */
  public static boolean isRejection(byte[] stored) {
    return stored[CODE_OFFSET] == REJECTED;
  }

  /** Decodes an answer that a session stored. */
  public static KvAnswer.Result decodeStored(byte[] stored) {
    KvAnswer answer = decode(deduplicated(stored));
    Check.that(answer instanceof KvAnswer.Result, "only results are stored");
    return (KvAnswer.Result) answer;
  }

  private static KvAnswer refused(int code, int flags, ByteReader reader) {
    return switch (code) {
      case SEQ_NUM_REUSED -> new KvAnswer.SeqNumReused(reader.eightBytes());
      case SEQ_NUM_TOO_OLD -> new KvAnswer.SeqNumTooOld(reader.eightBytes(), reader.eightBytes());
      case SEQ_NUM_AHEAD -> new KvAnswer.SeqNumAhead(reader.eightBytes(), reader.eightBytes());
      case SESSION_EXPIRED ->
          new KvAnswer.SessionExpired(reader.eightBytes(), ExpiryCause.IDS_UNKNOWN);
      case EXPIRED_WITH_CAUSE ->
          new KvAnswer.SessionExpired(reader.eightBytes(), ExpiryCause.ofCode(reader.oneByte()));
      case ANSWER_FORGOTTEN -> new KvAnswer.AnswerForgotten(reader.eightBytes());
      case CANCELLED_BY_CLIENT -> new KvAnswer.CancelledByClient(reader.eightBytes());
      case WRONG_SESSION_KIND ->
          new KvAnswer.WrongSessionKind(SessionKind.ofCode(reader.oneByte()));
      case LIMIT_EXCEEDED ->
          new KvAnswer.LimitExceeded(
              SizeLimit.ofCode(reader.oneByte()), reader.eightBytes(), reader.eightBytes());
      case REJECTED -> KvAnswer.Rejected.read(new AnswerReader(reader, flags));
      case UNKNOWN_CALLER -> new KvAnswer.UnknownCaller(Rejection.Reason.ofCode(reader.oneByte()));
      default -> throw MalformedInput.newer("kind of answer", code, CommandKind.newestCode());
    };
  }

  /** Starts an answer with {@code restBytes} bytes after the head. */
  static ByteWriter begin(int code, int flags, int restBytes) {
    return new ByteWriter(HEAD_BYTES + restBytes).oneByte(FORMAT).oneByte(code).oneByte(flags);
  }

  /** Encodes a refusal that consists of numbers. */
  static Bytes refusal(int code, long... numbers) {
    ByteWriter writer = begin(code, 0, numbers.length * Long.BYTES);
    for (long number : numbers) {
      writer.eightBytes(number);
    }
    return writer.bytes();
  }

  /** Encodes a result that consists of its index and other numbers. */
  static Bytes numbers(CommandKind kind, KvAnswer.Result result, long... numbers) {
    int flags = result.deduplicated() ? DEDUPLICATED : 0;
    ByteWriter writer = begin(kind.code(), flags, (1 + numbers.length) * Long.BYTES);
    writer.eightBytes(result.index());
    for (long number : numbers) {
      writer.eightBytes(number);
    }
    return writer.bytes();
  }

  /** Encodes a result that consists of its index and an optional entry. */
  static Bytes result(
      CommandKind kind, KvAnswer.Result result, boolean succeeded, @Nullable KvEntry entry) {
    int flags = (result.deduplicated() ? DEDUPLICATED : 0) | (succeeded ? SUCCEEDED : 0);
    if (entry == null) {
      return begin(kind.code(), flags, Long.BYTES).eightBytes(result.index()).bytes();
    }
    boolean leased = entry.lease() != KvEntry.NO_LEASE;
    int numberBytes = (leased ? 4 : 3) * Long.BYTES;
    int entryBytes = 2 * Integer.BYTES + 1 + entry.sizeBytes() + numberBytes;
    ByteWriter writer =
        begin(kind.code(), flags | HAS_ENTRY | (leased ? HAS_LEASE : 0), Long.BYTES + entryBytes)
            .eightBytes(result.index())
            .sized(entry.key());
    entry
        .value()
        .writeTo(writer)
        .eightBytes(entry.createIndex())
        .eightBytes(entry.modIndex())
        .eightBytes(entry.version());
    return (leased ? writer.eightBytes(entry.lease()) : writer).bytes();
  }
}
