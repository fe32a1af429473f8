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
    if (change instanceof AuthChange.Enable) {
      json.fields.add("root_users", roots(after));
    } else if (change instanceof AuthChange.AddUser add) {
      json.put("user", add.name());
    } else if (change instanceof AuthChange.DeleteUser delete) {
      json.put("user", delete.name());
    } else if (change instanceof AuthChange.ChangePassword password) {
      json.put("user", password.name());
    } else if (change instanceof AuthChange.GrantRole grant) {
      json.put("user", grant.user()).put("role", grant.role());
    } else if (change instanceof AuthChange.RevokeRole revoke) {
      json.put("user", revoke.user()).put("role", revoke.role());
    } else if (change instanceof AuthChange.AddRole add) {
      json.put("role", add.name());
    } else if (change instanceof AuthChange.DeleteRole delete) {
      json.put("role", delete.name());
    } else if (change instanceof AuthChange.GrantPermission grant) {
      Permission granted = grant.permission();
      json.put("role", grant.role()).putRange(granted.key(), granted.rangeEnd());
      json.put("access", granted.access().name());
    } else if (change instanceof AuthChange.RevokePermission revoke) {
      json.put("role", revoke.role()).putRange(revoke.key(), revoke.rangeEnd());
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
