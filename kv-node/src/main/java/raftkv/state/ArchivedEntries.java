package raftkv.state;

import org.jspecify.annotations.Nullable;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.state.auth.TokenKey;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.CommandKind;

/**
 * Entries as they leave the cluster for an archive. A token key could sign for root, so a command
 * that sets one carries its SHA-256 instead, which is all that the state hash covers (safety rule
 * 14.7). The command then has a kind that only {@link KvStateMachine#applyArchived} accepts.
 */
public final class ArchivedEntries {
  private static final int KIND_OFFSET = 1;
  private static final byte AUTH = (byte) CommandKind.AUTH.code();
  private static final byte AUTH_WITH_DIGEST = (byte) (AUTH | 0x80);

  private ArchivedEntries() {}

  /** Returns an applied entry without its token key. Its size stays the same. */
  public static LogEntry redact(LogEntry entry) {
    Bytes secret = isCommand(entry, AUTH) ? secretOf(entry.body()) : null;
    if (secret == null) {
      return entry;
    }
    byte[] body = entry.body().toByteArray();
    byte[] digest = TokenKey.digestOf(secret).toByteArray();
    System.arraycopy(digest, 0, body, body.length - secret.length(), secret.length());
    return withKind(entry, body, AUTH_WITH_DIGEST);
  }

  /** Returns a redacted entry as an ordinary one whose secret is the digest; otherwise null. */
  public static @Nullable LogEntry withDigestAsSecret(LogEntry entry) {
    return isCommand(entry, AUTH_WITH_DIGEST)
        ? withKind(entry, entry.body().toByteArray(), AUTH)
        : null;
  }

  /** The secret is the last field of its command. */
  private static @Nullable Bytes secretOf(Bytes command) {
    AuthChange change = ((AuthCommand) CommandCodec.decode(command)).change();
    if (change instanceof AuthChange.Enable enable) {
      return enable.tokenSecret();
    }
    return change instanceof AuthChange.RotateTokenKey rotate ? rotate.tokenSecret() : null;
  }

  private static boolean isCommand(LogEntry entry, byte kind) {
    return entry.kind() == EntryKind.COMMAND
        && entry.sizeBytes() > entry.bodyOffset() + KIND_OFFSET
        && entry.encoded().at(entry.bodyOffset() + KIND_OFFSET) == kind;
  }

  private static LogEntry withKind(LogEntry entry, byte[] body, byte kind) {
    body[KIND_OFFSET] = kind;
    return new EntryCodec().encode(entry.position(), entry.kind(), Bytes.wrap(body));
  }
}
