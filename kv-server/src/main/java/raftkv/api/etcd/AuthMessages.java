package raftkv.api.etcd;

import com.google.protobuf.ByteString;
import java.util.Base64;
import java.util.List;
import raftkv.errors.Refusal;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthLimits;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.Role;
import raftkv.state.model.Access;
import raftkv.state.model.Permission;

/** Converts permissions and password hashes. A malformed one throws its error. */
final class AuthMessages {
  private AuthMessages() {}

  static Bytes bytes(ByteString bytes) {
    return Bytes.wrap(bytes.toByteArray());
  }

  static Permission permission(raftkv.proto.etcd.Permission message) {
    Access access =
        switch (message.getPermType()) {
          case READ -> Access.READ;
          case WRITE -> Access.WRITE;
          case READWRITE -> Access.READ_WRITE;
          case UNRECOGNIZED -> throw EtcdErrors.INVALID_AUTH_MANAGEMENT.status();
        };
    return new Permission(bytes(message.getKey()), bytes(message.getRangeEnd()), access);
  }

  static List<raftkv.proto.etcd.Permission> permissionsOf(String name, AuthState auth) {
    Role role = auth.role(name);
    if (role == null) {
      throw EtcdErrors.ROLE_NOT_FOUND.status();
    }
    return role.permissions().stream().map(AuthMessages::message).toList();
  }

  private static raftkv.proto.etcd.Permission message(Permission permission) {
    return raftkv.proto.etcd.Permission.newBuilder()
        .setPermType(
            switch (permission.access()) {
              case READ -> raftkv.proto.etcd.Permission.Type.READ;
              case WRITE -> raftkv.proto.etcd.Permission.Type.WRITE;
              case READ_WRITE -> raftkv.proto.etcd.Permission.Type.READWRITE;
            })
        .setKey(ByteString.copyFrom(permission.key().toByteArray()))
        .setRangeEnd(ByteString.copyFrom(permission.rangeEnd().toByteArray()))
        .build();
  }

  /** Decodes a hash that the client has computed. */
  static Bytes passwordHash(String base64) {
    Bytes hash;
    try {
      hash = Bytes.wrap(Base64.getDecoder().decode(base64));
    } catch (IllegalArgumentException notBase64) {
      hash = Bytes.EMPTY;
    }
    if (!AuthLimits.isUsableHash(hash)) {
      throw EtcdErrors.of(
          Refusal.invalid("hashedPassword must be a bcrypt hash with a cost up to 14, in base64"));
    }
    return hash;
  }
}
