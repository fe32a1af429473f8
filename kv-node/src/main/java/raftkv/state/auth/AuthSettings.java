package raftkv.state.auth;

import java.util.ArrayList;
import java.util.List;
import raftkv.raft.Bytes;
import raftkv.state.model.ByteReader;
import raftkv.state.model.ByteWriter;
import raftkv.state.model.ItemHash;
import raftkv.state.model.MalformedInput;

/**
 * Whether authentication is on, and the token keys. Immutable; for any thread.
 *
 * <pre>
 *   1 if enabled else 0   1 number of keys   the keys ({@link TokenKey})
 * </pre>
 *
 * @param keys the current key, then the previous one. None while authentication is off, or after a
 *     restore until the first leader has set one
 */
public record AuthSettings(boolean enabled, List<TokenKey> keys) {
  public static final AuthSettings OFF = new AuthSettings(false, List.of());

  /** Checks the number of keys. */
  public AuthSettings {
    MalformedInput.unless(keys.size() <= (enabled ? 2 : 0), "there are too many token keys");
    keys = List.copyOf(keys);
  }

  /** Reads what {@link #encode} wrote. */
  public static AuthSettings read(ByteReader reader) {
    boolean enabled = reader.flag("authentication");
    List<TokenKey> keys = new ArrayList<>();
    for (int left = reader.oneByte(); left > 0; left--) {
      keys.add(TokenKey.read(reader));
    }
    return new AuthSettings(enabled, keys);
  }

  public Bytes encode() {
    return ByteWriter.encode(writer -> {
      writer.oneByte(enabled ? 1 : 0).oneByte(keys.size());
      keys.forEach(key -> key.writeTo(writer));
    });
  }

  /** The index at which the current key was set; 0 if there is none. */
  public long keyIndex() {
    return keys.isEmpty() ? 0 : keys.get(0).index();
  }

  /** The same settings, with the same size and hash, as a backup has them. */
  public AuthSettings withoutSecrets() {
    return new AuthSettings(enabled, keys.stream().map(TokenKey::withoutSecret).toList());
  }

  AuthSettings rotatedTo(TokenKey key) {
    return new AuthSettings(enabled, keys.isEmpty() ? List.of(key) : List.of(key, keys.get(0)));
  }

  ItemHash hash(long revision) {
    return new ItemHash(ItemHash.AUTH_SETTINGS).number(revision).bytes(withoutSecrets().encode());
  }
}
