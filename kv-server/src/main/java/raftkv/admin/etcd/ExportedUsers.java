package raftkv.admin.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.Role;
import raftkv.state.auth.User;
import raftkv.state.model.Permission;

/** Writes users, roles and the authentication switch, as {@link ImportedUsers} reads them. */
final class ExportedUsers {
  /** etcd treats a request at revision 0 as one without a user. */
  private static final long AUTH_REVISION = 1;

  private ExportedUsers() {}

  static void write(AuthState auth, BoltWriter database) throws IOException {
    BoltWriter.Bucket settings = database.bucket("auth");
    settings.put(utf8("authEnabled"), new byte[] {(byte) (auth.isEnabled() ? 1 : 0)});
    settings.put(
        utf8("authRevision"), ByteBuffer.allocate(Long.BYTES).putLong(AUTH_REVISION).array());
    settings.finish();

    BoltWriter.Bucket users = database.bucket("authUsers");
    for (User user : bytewise(auth.users(), User::name)) {
      users.put(utf8(user.name()), encode(user));
    }
    users.finish();

    BoltWriter.Bucket roles = database.bucket("authRoles");
    for (Role role : bytewise(auth.roles(), Role::name)) {
      roles.put(utf8(role.name()), encode(role));
    }
    roles.finish();
  }

  private static byte[] encode(User user) {
    ProtoWriter message =
        new ProtoWriter().bytes(1, utf8(user.name())).bytes(2, user.passwordHash().toByteArray());
    // etcd finds a user's roles by binary search.
    bytewise(user.roles(), name -> name).forEach(name -> message.bytes(3, utf8(name)));
    byte[] options = new ProtoWriter().number(1, user.hasPassword() ? 0 : 1).toArray();
    return message.bytes(4, options).toArray();
  }

  private static byte[] encode(Role role) {
    ProtoWriter message = new ProtoWriter().bytes(1, utf8(role.name()));
    for (Permission permission : role.permissions()) {
      ProtoWriter granted =
          new ProtoWriter()
              .number(1, permission.access().ordinal())
              .bytes(2, permission.key().toByteArray());
      if (permission.rangeEnd().length() > 0) {
        granted.bytes(3, permission.rangeEnd().toByteArray());
      }
      message.bytes(2, granted.toArray());
    }
    return message.toArray();
  }

  /** Java orders strings by their UTF-16 code units, which differs for characters above U+FFFF. */
  private static <T> List<T> bytewise(Collection<T> items, Function<T, String> name) {
    return items.stream()
        .sorted(Comparator.comparing(item -> utf8(name.apply(item)), Arrays::compareUnsigned))
        .toList();
  }

  private static byte[] utf8(String text) {
    return text.getBytes(UTF_8);
  }
}
