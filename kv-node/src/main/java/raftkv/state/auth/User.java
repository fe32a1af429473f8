package raftkv.state.auth;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import raftkv.raft.Bytes;
import raftkv.state.model.ByteReader;
import raftkv.state.model.ByteWriter;
import raftkv.state.model.ItemHash;
import raftkv.state.model.MalformedInput;

/**
 * A user. Immutable; for any thread.
 *
 * @param id the index of the user's creation. A later user with the same name has another
 * @param passwordIndex the index of the creation or of the last change of the password
 * @param passwordHash empty if the user has no password
 * @param roles the names in ascending order. {@link Role#ROOT} need not exist as a role
 */
public record User(
    String name, long id, long passwordIndex, Bytes passwordHash, List<String> roles) {
  /** The user that must exist while authentication is on. */
  public static final String ROOT = "root";

  /** A well-formed bcrypt hash of the usual cost. Its digest is zero, which no password gives. */
  public static final String UNMATCHABLE_HASH = "$2a$10$" + ".".repeat(53);

  private static final int HEAP_BYTES = 256;
  private static final int ROLE_HEAP_BYTES = 56;

  /** Copies the hash and sorts the roles. */
  public User {
    MalformedInput.unless(1 <= id && id <= passwordIndex, "a password is older than its user");
    passwordHash = Bytes.wrap(passwordHash.toByteArray());
    roles = List.copyOf(new TreeSet<>(roles));
  }

  /** Reads what {@link #encode} wrote. */
  public static User read(ByteReader reader) {
    String name = reader.text();
    long id = reader.eightBytes();
    long passwordIndex = reader.eightBytes();
    Bytes passwordHash = reader.sized();
    List<String> roles = new ArrayList<>();
    for (int left = reader.count(); left > 0; left--) {
      roles.add(reader.text());
    }
    return new User(name, id, passwordIndex, passwordHash, roles);
  }

  /** The fields of its item in a captured state (docs/internals/storage-format.md). */
  public Bytes encode() {
    return ByteWriter.encode(writer -> {
      writer.text(name).eightBytes(id).eightBytes(passwordIndex).sized(passwordHash);
      writer.fourBytes(roles.size());
      roles.forEach(writer::text);
    });
  }

  public boolean hasPassword() {
    return passwordHash.length() > 0;
  }

  public boolean hasRole(String role) {
    return roles.contains(role);
  }

  User withPassword(Bytes hash, long index) {
    return new User(name, id, index, hash, roles);
  }

  User withRole(String role) {
    List<String> more = new ArrayList<>(roles);
    more.add(role);
    return new User(name, id, passwordIndex, passwordHash, more);
  }

  User withoutRole(String role) {
    List<String> rest = new ArrayList<>(roles);
    rest.remove(role);
    return new User(name, id, passwordIndex, passwordHash, rest);
  }

  /** Reserves the longest hash, so that no limit prevents a change of the password. */
  public long heapBytes() {
    long bytes = HEAP_BYTES + 2L * name.length() + AuthLimits.MAX_PASSWORD_HASH_BYTES;
    for (String role : roles) {
      bytes += ROLE_HEAP_BYTES + 2L * role.length();
    }
    return bytes;
  }

  ItemHash hash() {
    return new ItemHash(ItemHash.USER).bytes(encode());
  }
}
