package raftkv.state.image;

import raftkv.raft.Bytes;
import raftkv.state.auth.AuthLimits;
import raftkv.state.auth.AuthSettings;
import raftkv.state.auth.AuthState;
import raftkv.state.model.ByteReader;
import raftkv.state.model.ByteWriter;
import raftkv.state.model.CommandKind;
import raftkv.state.model.MalformedInput;

/**
 * What users add to the first item of a captured state ({@link StateFormat}). Without any, it is
 * the eight zero bytes that level 2 has reserved.
 */
record AuthHead(long revision, int users, int roles, AuthSettings settings) {
  static final AuthHead NONE = of(AuthState.NONE);

  static AuthHead of(AuthState auth) {
    return new AuthHead(auth.revision(), auth.users().size(), auth.roles().size(), auth.settings());
  }

  static AuthHead read(ByteReader reader, int level, long index) {
    long revision = reader.eightBytes();
    if (revision == 0) {
      return NONE;
    }
    MalformedInput.unless(level >= CommandKind.AUTH.level(), "users need level 3");
    AuthHead head =
        new AuthHead(revision, reader.fourBytes(), reader.fourBytes(), AuthSettings.read(reader));
    boolean past = revision > 0 && revision <= index && head.settings.keyIndex() <= index;
    MalformedInput.unless(past, "the users are newer than the state");
    boolean bounded = head.users <= AuthLimits.MAX_USERS && head.roles <= AuthLimits.MAX_ROLES;
    MalformedInput.unless(bounded, "there are too many users or roles");
    return head;
  }

  Bytes encode() {
    return ByteWriter.encode(writer -> {
      writer.eightBytes(revision);
      if (revision != 0) {
        writer.fourBytes(users).fourBytes(roles).raw(settings.encode());
      }
    });
  }

  /** Returns the first piece of a state with zeros in place of the secrets of its token keys. */
  static Bytes withoutSecrets(Bytes firstPiece) {
    ByteReader reader = new ByteReader(firstPiece);
    reader.fourBytes();
    MalformedInput.unless(reader.oneByte() == StateFormat.HEAD, "the state has no head");
    ModelHead model = StateHead.readBeforeRoster(reader).model();
    if (model == null || model.auth().settings.keys().isEmpty()) {
      return firstPiece;
    }
    // The settings are the last fields that were read.
    byte[] settings = model.auth().settings.withoutSecrets().encode().toByteArray();
    byte[] piece = firstPiece.toByteArray();
    int offset = piece.length - reader.left() - settings.length;
    System.arraycopy(settings, 0, piece, offset, settings.length);
    return Bytes.wrap(piece);
  }
}
