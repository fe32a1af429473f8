package raftkv.service.auth;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import java.nio.charset.StandardCharsets;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthState;
import raftkv.state.auth.Role;
import raftkv.state.model.AuthChange;
import raftkv.state.model.Permission;

/** The arguments of a change for the audit log: names and ranges, never hashes or keys. */
final class ChangeDescription {
  /** Longer names and keys are cut off. */
  static final int MAX_CHARS = 1_024;

  private final JsonObject fields = new JsonObject();

  private ChangeDescription() {}

  static JsonObject of(AuthChange change, AuthState after) {
    ChangeDescription json = new ChangeDescription();
    switch (change) {
      case AuthChange.Enable _ -> json.fields.add("root_users", roots(after));
      case AuthChange.AddUser(String name, _) -> json.put("user", name);
      case AuthChange.DeleteUser(String name) -> json.put("user", name);
      case AuthChange.ChangePassword(String name, _) -> json.put("user", name);
      case AuthChange.GrantRole(String user, String role) ->
          json.put("user", user).put("role", role);
      case AuthChange.RevokeRole(String user, String role) ->
          json.put("user", user).put("role", role);
      case AuthChange.AddRole(String name) -> json.put("role", name);
      case AuthChange.DeleteRole(String name) -> json.put("role", name);
      case AuthChange.GrantPermission(String role, Permission granted) -> {
        json.put("role", role).putRange(granted.key(), granted.rangeEnd());
        json.put("access", granted.access().name());
      }
      case AuthChange.RevokePermission revoke ->
          json.put("role", revoke.role()).putRange(revoke.key(), revoke.rangeEnd());
      case AuthChange.Disable _, AuthChange.RotateTokenKey _ -> {}
    }
    return json.fields;
  }

  static JsonObject ofRange(Bytes key, Bytes rangeEnd) {
    ChangeDescription json = new ChangeDescription();
    json.putRange(key, rangeEnd);
    return json.fields;
  }

  /** All users with the root role. Somebody may have added one while authentication was off. */
  static JsonArray roots(AuthState auth) {
    JsonArray names = new JsonArray();
    auth.users().stream()
        .filter(user -> user.hasRole(Role.ROOT))
        .forEach(user -> names.add(user.name()));
    return names;
  }

  /** One character per byte, so that binary keys lose nothing. */
  static String ofKey(byte[] key) {
    return cut(new String(key, StandardCharsets.ISO_8859_1));
  }

  private void putRange(Bytes key, Bytes rangeEnd) {
    fields.addProperty("key", ofKey(key.toByteArray()));
    fields.addProperty("range_end", ofKey(rangeEnd.toByteArray()));
  }

  private ChangeDescription put(String name, String value) {
    fields.addProperty(name, cut(value));
    return this;
  }

  private static String cut(String text) {
    return text.length() <= MAX_CHARS ? text : text.substring(0, MAX_CHARS) + "...";
  }
}
