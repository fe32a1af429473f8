package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateMachine.Mark;
import raftkv.raft.Bytes;

/**
 * The format of a command. Bodies of COMMAND entries and forwarded writes have this format.
 *
 * <pre>
 *   size  field
 *      1  format, 1
 *      1  kind ({@link CommandKind})
 *      1  flags: 1 identity, 2 ack_seq, 64 mark, 128 user; others are the kind's own
 *  with a mark, at level 2:
 *      8  run, 4 number of the copy
 *  with a user, at level 3:
 *     ..  the caller ({@link Principal})
 *  with an identity:
 *      1  length of client_id, then client_id
 *      8  seq_num
 *      8  ack_seq, if flagged
 *      8  session_start, 0 if none
 *  the rest:
 *     ..  see the command's class, and docs/internals/storage-format.md
 * </pre>
 */
public final class CommandCodec {
  /** The format that this version writes, and the newest that it reads. */
  public static final int FORMAT = 1;

  private static final int HAS_IDENTITY = 1;
  private static final int HAS_ACK = 2;

  private static final int HAS_MARK = 64;

  private static final int HAS_USER = 128;

  private static final int FLAGS_OFFSET = 2;
  private static final int HEAD_BYTES = 3;
  private static final int MARK_BYTES = Long.BYTES + Integer.BYTES;

  private CommandCodec() {}

  /** Encodes a command without a caller. */
  public static Bytes encode(KvCommand command) {
    return encode(command, Principal.ANONYMOUS);
  }

  /**
   * Encodes a command. A caller other than the anonymous one needs {@link FormatLevel#hasUsers}.
   */
  public static Bytes encode(KvCommand command, Principal caller) {
    RequestIdentity identity = command.identity();
    int identityBytes = identity == null ? 0 : identityBytes(identity);
    Bytes user = caller.isAnonymous() ? Bytes.EMPTY : ByteWriter.encode(caller::writeTo);
    int flags = flagsOf(command) | (caller.isAnonymous() ? 0 : HAS_USER);
    ByteWriter writer =
        new ByteWriter(HEAD_BYTES + user.length() + identityBytes + command.bodyBytes());
    writer.oneByte(FORMAT).oneByte(command.kind().code()).oneByte(flags).raw(user);
    if (identity != null) {
      writer.oneByte(identity.clientId().length()).raw(identity.clientId());
      writer.eightBytes(identity.seqNum());
      if (identity.isWindowed()) {
        writer.eightBytes(identity.ackSeq());
      }
      writer.eightBytes(identity.sessionStart());
    }
    command.writeTo(writer);
    return writer.bytes();
  }

  /**
   * Decodes a command. Keys and values share the array of {@code body}.
   *
   * @throws MalformedInput if it has a newer format or is malformed
   */
  public static KvCommand decode(Bytes body) {
    ByteReader reader = new ByteReader(body).format(FORMAT, "format of commands");
    int code = reader.oneByte();
    int marked = reader.oneByte();
    if ((marked & HAS_MARK) != 0) {
      reader.raw(MARK_BYTES);
    }
    if ((marked & HAS_USER) != 0) {
      Principal.read(reader);
    }
    int flags = marked & ~(HAS_MARK | HAS_USER);
    RequestIdentity identity = identity(reader, flags);
    CommandKind kind = CommandKind.ofCode(code);
    if (kind == null) {
      throw MalformedInput.newer("kind of command", code, CommandKind.newestCode());
    }
    KvCommand command = kind.readCommand(identity, flags, reader);
    reader.end();
    MalformedInput.unless(flags == flagsOf(command), "flags of the command do not fit");
    return command;
  }

  /** Returns the caller of a well-formed command. */
  public static Principal callerOf(Bytes command) {
    int flags = command.at(FLAGS_OFFSET);
    if ((flags & HAS_USER) == 0) {
      return Principal.ANONYMOUS;
    }
    int offset = HEAD_BYTES + ((flags & HAS_MARK) == 0 ? 0 : MARK_BYTES);
    return Principal.read(new ByteReader(command.from(offset)));
  }

  /** Returns the level to which the command raises the state, or 0. Decodes nothing else. */
  public static int levelRaisedBy(Bytes command) {
    if (command.length() <= HEAD_BYTES || command.at(1) != CommandKind.RAISE_LEVEL.code()) {
      return 0;
    }
    return command.at(HEAD_BYTES + (markOf(command) == null ? 0 : MARK_BYTES));
  }

  /** Whether the command turns authentication on. False if it cannot be decoded. */
  public static boolean enablesAuth(Bytes command) {
    try {
      return decode(command) instanceof AuthCommand auth
          && auth.change() instanceof AuthChange.Enable;
    } catch (MalformedInput reportedAtApply) {
      return false;
    }
  }

  /** Returns the command with a mark. It changes neither effect nor fingerprint. */
  public static Bytes marked(Bytes command, Mark mark) {
    return new ByteWriter(command.length() + MARK_BYTES)
        .raw(Bytes.wrap(command.array(), command.offset(), FLAGS_OFFSET))
        .oneByte(command.at(FLAGS_OFFSET) | HAS_MARK)
        .eightBytes(mark.run())
        .fourBytes(mark.number())
        .raw(command.from(HEAD_BYTES))
        .bytes();
  }

  /** Returns the mark of a command, or null. */
  public static @Nullable Mark markOf(Bytes command) {
    if (command.length() < HEAD_BYTES + MARK_BYTES || (command.at(FLAGS_OFFSET) & HAS_MARK) == 0) {
      return null;
    }
    ByteReader reader = new ByteReader(command.from(HEAD_BYTES));
    return new Mark(reader.eightBytes(), reader.fourBytes());
  }

  private static @Nullable RequestIdentity identity(ByteReader reader, int flags) {
    if ((flags & HAS_IDENTITY) == 0) {
      return null;
    }
    Bytes clientId = reader.raw(reader.oneByte());
    long seqNum = reader.eightBytes();
    boolean windowed = (flags & HAS_ACK) != 0;
    long ackSeq = windowed ? reader.eightBytes() : RequestIdentity.NO_ACK;
    MalformedInput.unless(!windowed || ackSeq >= 0, "ack_seq is out of range");
    return new RequestIdentity(clientId, seqNum, ackSeq, reader.eightBytes());
  }

  private static int flagsOf(KvCommand command) {
    RequestIdentity identity = command.identity();
    if (identity == null) {
      return command.flags();
    }
    return command.flags() | HAS_IDENTITY | (identity.isWindowed() ? HAS_ACK : 0);
  }

  private static int identityBytes(RequestIdentity identity) {
    int numbers = identity.isWindowed() ? 3 : 2;
    return 1 + identity.clientId().length() + numbers * Long.BYTES;
  }
}
