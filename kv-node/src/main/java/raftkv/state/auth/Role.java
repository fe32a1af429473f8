package raftkv.state.auth;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.Access;
import raftkv.state.model.ByteReader;
import raftkv.state.model.ByteWriter;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KeyRange;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.Permission;

/** A named set of permissions. Immutable; for any thread. */
public final class Role {
  /** The role that may do everything, whether or not it exists. */
  public static final String ROOT = "root";

  private static final int HEAP_BYTES = 256;
  private static final int PERMISSION_HEAP_BYTES = 240;

  private final String name;
  private final List<Permission> permissions;
  private final RangeSet readable;
  private final RangeSet writable;

  /** Creates a role. Of several permissions with the same range, the last one counts. */
  public Role(String name, List<Permission> granted) {
    this.name = name;
    this.permissions = sortedByRange(granted);
    this.readable = rangesWith(Access.READ, permissions);
    this.writable = rangesWith(Access.WRITE, permissions);
  }

  /**
   * Every grant and revocation rebuilds its role on the loop, from a list that is almost sorted. A
   * stable merge sort does that in linear time.
   */
  private static List<Permission> sortedByRange(List<Permission> granted) {
    List<Permission> sorted = new ArrayList<>(granted);
    sorted.sort(Permission.BY_RANGE);
    List<Permission> distinct = new ArrayList<>(sorted.size());
    for (Permission next : sorted) {
      MalformedInput.unless(next.isValid(), "a permission has no keys");
      int last = distinct.size() - 1;
      if (last >= 0 && Permission.BY_RANGE.compare(distinct.get(last), next) == 0) {
        distinct.set(last, next);
      } else {
        distinct.add(next);
      }
    }
    return List.copyOf(distinct);
  }

  private static RangeSet rangesWith(Access access, List<Permission> permissions) {
    return new RangeSet(
        permissions.stream()
            .filter(permission -> permission.access().includes(access))
            .map(Permission::range)
            .toList());
  }

  /** Reads what {@link #encode} wrote. */
  public static Role read(ByteReader reader) {
    String name = reader.text();
    List<Permission> permissions = new ArrayList<>();
    for (int left = reader.count(); left > 0; left--) {
      permissions.add(Permission.read(reader));
    }
    return new Role(name, permissions);
  }

  /** The fields of its item in a captured state (docs/internals/storage-format.md). */
  public Bytes encode() {
    return ByteWriter.encode(writer -> {
      writer.text(name).fourBytes(permissions.size());
      permissions.forEach(permission -> permission.writeTo(writer));
    });
  }

  public String name() {
    return name;
  }

  /** The permissions, ordered by key and range end. */
  public List<Permission> permissions() {
    return permissions;
  }

  /** Returns the widest range around the key with READ or with WRITE, or null. */
  @Nullable KeyRange grantAround(byte[] key, Access access) {
    return (access == Access.READ ? readable : writable).around(key);
  }

  Role with(Permission permission) {
    List<Permission> more = new ArrayList<>(permissions);
    more.add(permission);
    return new Role(name, more);
  }

  Role without(Bytes key, Bytes rangeEnd) {
    List<Permission> rest = new ArrayList<>(permissions);
    rest.removeIf(granted -> granted.key().equals(key) && granted.rangeEnd().equals(rangeEnd));
    return new Role(name, rest);
  }

  long rangeBytes() {
    long bytes = 0;
    for (Permission permission : permissions) {
      bytes += permission.key().length() + permission.rangeEnd().length();
    }
    return bytes;
  }

  /** A single key is held three times: as itself, and as the end of a range in both sets. */
  public long heapBytes() {
    return HEAP_BYTES
        + 2L * name.length()
        + (long) PERMISSION_HEAP_BYTES * permissions.size()
        + 3 * rangeBytes();
  }

  ItemHash hash() {
    return new ItemHash(ItemHash.ROLE).bytes(encode());
  }
}
