package raftkv.admin.etcd;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;
import raftkv.state.model.Permission;

/** Writes databases that etcd would not write, or only slowly. They have no checksum. */
final class DatabaseBuilder {
  private static final int PAGE_BYTES = 512;
  private static final int LEAF_ELEMENTS = 1_000;

  private final ByteArrayOutputStream pages = new ByteArrayOutputStream();
  private final List<Element> keys = new ArrayList<>();
  private final List<Element> leases = new ArrayList<>();
  private final List<Element> meta = new ArrayList<>();
  private final List<Element> auth = new ArrayList<>();
  private final List<Element> users = new ArrayList<>();
  private final List<Element> roles = new ArrayList<>();
  private final List<Element> members = new ArrayList<>();
  private long revision = 1;

  private record Element(ByteString key, ByteString value) {}

  DatabaseBuilder() {
    pages.writeBytes(new byte[2 * PAGE_BYTES]);
  }

  /** Ids have to ascend. */
  DatabaseBuilder lease(long id, long seconds) {
    UnknownFieldSet.Builder lease =
        UnknownFieldSet.newBuilder().addField(1, number(id)).addField(2, number(seconds));
    ByteString key = ByteString.copyFrom(ByteBuffer.allocate(8).putLong(id).flip());
    leases.add(new Element(key, lease.build().toByteString()));
    return this;
  }

  DatabaseBuilder put(String key, int valueBytes, long lease) {
    revision++;
    return record(
        "",
        UnknownFieldSet.newBuilder()
            .addField(1, bytes(key.getBytes(UTF_8)))
            .addField(2, number(revision))
            .addField(3, number(revision))
            .addField(4, number(1))
            .addField(5, bytes(new byte[valueBytes]))
            .addField(6, number(lease)));
  }

  DatabaseBuilder delete(String key) {
    revision++;
    return record("t", UnknownFieldSet.newBuilder().addField(1, bytes(key.getBytes(UTF_8))));
  }

  DatabaseBuilder bumpRevision() {
    revision++;
    return record("", UnknownFieldSet.newBuilder());
  }

  private DatabaseBuilder record(String mark, UnknownFieldSet.Builder message) {
    keys.add(new Element(id(revision, mark), message.build().toByteString()));
    return this;
  }

  /** Records a compaction under that name in the bucket {@code meta}. */
  DatabaseBuilder compaction(String name, long atRevision) {
    meta.add(new Element(ByteString.copyFromUtf8(name), id(atRevision, "")));
    return this;
  }

  /** Takes the record as JSON, with single quotes. At most ten. */
  DatabaseBuilder member(String json) {
    members.add(
        new Element(
            ByteString.copyFromUtf8("a" + members.size()),
            ByteString.copyFromUtf8(json.replace('\'', '"'))));
    return this;
  }

  DatabaseBuilder enableAuth() {
    auth.add(new Element(ByteString.copyFromUtf8("authEnabled"), ByteString.copyFromUtf8("\1")));
    return this;
  }

  /** Names have to ascend. */
  DatabaseBuilder user(String name, String hash, String... granted) {
    Field.Builder names = Field.newBuilder();
    for (String role : granted) {
      names.addLengthDelimited(ByteString.copyFromUtf8(role));
    }
    UnknownFieldSet.Builder user =
        UnknownFieldSet.newBuilder()
            .addField(2, bytes(hash.getBytes(UTF_8)))
            .addField(3, names.build());
    users.add(new Element(ByteString.copyFromUtf8(name), user.build().toByteString()));
    return this;
  }

  /** Names have to ascend. */
  DatabaseBuilder role(String name, Permission... permissions) {
    Field.Builder all = Field.newBuilder();
    for (Permission each : permissions) {
      all.addLengthDelimited(
          permission(
              each.access().ordinal(), each.key().toByteArray(), each.rangeEnd().toByteArray()));
    }
    return role(name, all);
  }

  /** Adds a role with one permission on all keys. etcd stores any number as its access. */
  DatabaseBuilder roleWithAccessNumber(String name, int access) {
    return role(
        name, Field.newBuilder().addLengthDelimited(permission(access, new byte[1], new byte[1])));
  }

  private static ByteString permission(int access, byte[] key, byte[] rangeEnd) {
    return UnknownFieldSet.newBuilder()
        .addField(1, number(access))
        .addField(2, bytes(key))
        .addField(3, bytes(rangeEnd))
        .build()
        .toByteString();
  }

  private DatabaseBuilder role(String name, Field.Builder all) {
    UnknownFieldSet role = UnknownFieldSet.newBuilder().addField(2, all.build()).build();
    roles.add(new Element(ByteString.copyFromUtf8(name), role.toByteString()));
    return this;
  }

  private static ByteString id(long revision, String mark) {
    ByteBuffer id = ByteBuffer.allocate(18).putLong(revision).put((byte) '_').putLong(0);
    return ByteString.copyFrom(id.put(mark.getBytes(UTF_8)).flip());
  }

  byte[] build() {
    return build(LongUnaryOperator.identity());
  }

  /** Lets the caller replace the root page of the bucket {@code key}. */
  byte[] build(LongUnaryOperator keyRoot) {
    long root =
        leaf(
            List.of(
                bucket("auth", leaf(auth)),
                bucket("authRoles", tree(roles)),
                bucket("authUsers", tree(users)),
                bucket("key", keyRoot.applyAsLong(tree(keys))),
                bucket("lease", tree(leases)),
                bucket("members", leaf(members)),
                bucket("meta", leaf(meta))));
    ByteBuffer file = ByteBuffer.wrap(pages.toByteArray()).order(LITTLE_ENDIAN);
    file.putInt(16, 0xED0CDAED).putInt(20, 2).putInt(24, PAGE_BYTES);
    file.putLong(32, root).putLong(56, nextPage());
    return file.putLong(72, BoltMeta.checksum(file)).array();
  }

  long nextPage() {
    return pages.size() / PAGE_BYTES;
  }

  long branch(List<Long> children) {
    ByteBuffer page = page(1, children.size(), 0);
    children.forEach(child -> page.putLong(0).putLong(child));
    return append(page);
  }

  private long tree(List<Element> elements) {
    List<Long> leaves = new ArrayList<>();
    for (int from = 0; from < elements.size(); from += LEAF_ELEMENTS) {
      leaves.add(leaf(elements.subList(from, Math.min(elements.size(), from + LEAF_ELEMENTS))));
    }
    return leaves.isEmpty() ? leaf(elements) : leaves.size() == 1 ? leaves.get(0) : branch(leaves);
  }

  private long leaf(List<Element> elements) {
    int dataBytes = elements.stream().mapToInt(each -> each.key.size() + each.value.size()).sum();
    ByteBuffer page = page(2, elements.size(), dataBytes);
    int data = 16 + 16 * elements.size();
    for (Element each : elements) {
      int offset = data - page.position();
      page.putInt(0).putInt(offset).putInt(each.key.size()).putInt(each.value.size());
      page.put(data, each.key.concat(each.value).toByteArray());
      data += each.key.size() + each.value.size();
    }
    return append(page);
  }

  private ByteBuffer page(int kind, int count, int dataBytes) {
    int overflow = (16 + 16 * count + dataBytes - 1) / PAGE_BYTES;
    ByteBuffer page = ByteBuffer.allocate((1 + overflow) * PAGE_BYTES).order(LITTLE_ENDIAN);
    return page.putLong(nextPage()).putShort((short) kind).putShort((short) count).putInt(overflow);
  }

  private long append(ByteBuffer page) {
    byte[] bytes = new byte[page.capacity()];
    page.get(0, bytes);
    pages.writeBytes(bytes);
    return page.getLong(0);
  }

  private static Element bucket(String name, long root) {
    byte[] header = ByteBuffer.allocate(16).order(LITTLE_ENDIAN).putLong(root).array();
    return new Element(ByteString.copyFromUtf8(name), ByteString.copyFrom(header));
  }

  private static Field number(long value) {
    return Field.newBuilder().addVarint(value).build();
  }

  private static Field bytes(byte[] value) {
    return Field.newBuilder().addLengthDelimited(ByteString.copyFrom(value)).build();
  }
}
