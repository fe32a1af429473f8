package raftkv.cli.auth;

import com.google.protobuf.ByteString;
import java.util.HexFormat;
import java.util.Locale;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.output.Json;
import raftkv.client.Keys;
import raftkv.client.Permission;

/** Permissions as the user types and reads them. */
final class PermissionText {
  private PermissionText() {}

  static Permission.Access parseAccess(String word) {
    for (Permission.Access access : Permission.Access.values()) {
      if (access.name().equalsIgnoreCase(word)) {
        return access;
      }
    }
    throw new UsageError("invalid access '" + word + "': use read, write or readwrite");
  }

  static String access(Permission permission) {
    return permission.access().name().toLowerCase(Locale.ROOT);
  }

  static String keys(Permission permission) {
    String key = quoted(permission.key());
    if (permission.isAllKeys()) {
      return "all keys";
    }
    if (permission.isSingleKey()) {
      return "key " + key;
    }
    if (permission.isPrefix()) {
      return "prefix " + key;
    }
    String end = permission.isOpenEnded() ? "" : " to " + quoted(permission.rangeEnd());
    return "keys from " + key + end;
  }

  /** Imported permissions may have bounds that are not text. */
  private static String quoted(ByteString key) {
    boolean isText =
        key.isValidUtf8() && key.toStringUtf8().chars().noneMatch(Character::isISOControl);
    return isText
        ? "'" + key.toStringUtf8() + "'"
        : "0x" + HexFormat.of().formatHex(key.toByteArray());
  }

  static Json json(Permission permission) {
    return keysAsJson(permission).with("access", access(permission));
  }

  /** Has the field key, prefix, or from and perhaps to. */
  static Json keysAsJson(Permission permission) {
    if (permission.isAllKeys()) {
      return new Json().with("prefix", "");
    }
    if (permission.isSingleKey() || permission.isPrefix()) {
      return with(new Json(), permission.isSingleKey() ? "key" : "prefix", permission.key());
    }
    Json range = with(new Json(), "from", permission.key());
    return permission.isOpenEnded() ? range : with(range, "to", permission.rangeEnd());
  }

  private static Json with(Json json, String name, ByteString key) {
    return json.withKey(name, Keys.of(key.toByteArray()));
  }
}
