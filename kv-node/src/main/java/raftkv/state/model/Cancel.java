package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * Seals a request's sequence number, so that the request can never take effect. Has no effect if
 * the request was already answered (safety rule 4.6).
 */
public record Cancel(RequestIdentity identity) implements KvCommand {
  static Cancel read(@Nullable RequestIdentity identity, int flags, ByteReader reader) {
    if (identity == null) {
      throw MalformedInput.because("a cancel names no request");
    }
    return new Cancel(identity);
  }

  @Override
  public CommandKind kind() {
    return CommandKind.CANCEL;
  }

  @Override
  public int bodyBytes() {
    return 0;
  }

  @Override
  public void writeTo(ByteWriter writer) {
    // The identity is written by CommandCodec.
  }

  /** The final outcome of the request. */
  public record Done(RequestOutcome outcome) implements KvAnswer {
    private static final RequestOutcome.Kind[] OUTCOMES = RequestOutcome.Kind.values();

    static Done read(AnswerReader reader) {
      int code = reader.oneByte();
      if (code >= OUTCOMES.length) {
        throw MalformedInput.because("unknown outcome " + code);
      }
      return new Done(new RequestOutcome(OUTCOMES[code], reader.number(), reader.stored()));
    }

    @Override
    public boolean deduplicated() {
      return false;
    }

    @Override
    public Bytes encode() {
      KvAnswer.Result answer = outcome.answer();
      Bytes stored = answer == null ? Bytes.EMPTY : answer.encode();
      return AnswerCodec.begin(CommandKind.CANCEL.code(), 0, 1 + Long.BYTES + stored.length())
          .oneByte(outcome.kind().ordinal())
          .eightBytes(outcome.index())
          .raw(stored)
          .bytes();
    }
  }
}
