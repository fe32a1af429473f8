package raftkv.raft;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The body of a CONFIG entry: all members with their addresses, and the ids that were removed
 * (safety rule 13.1). It does not say who votes; {@link Membership} adds that. Snapshots and the
 * state hash use the same encoding.
 *
 * <pre>
 *   size  field
 *      1  format, 1
 *      8  index of the CONFIG entry
 *      1  number of members
 *    ...  per member: node id (1), replica (1), address length n (1), address (n, UTF-8)
 *      1  number of removed ids
 *    ...  per removed id: node id (1), index of the CONFIG entry that removed it (8)
 * </pre>
 *
 * @param index the configuration index: that of the CONFIG entry
 * @param members voters and learners, in ascending order
 * @param removed the ids that were removed and not added again, in ascending order
 */
public record Roster(long index, List<Member> members, List<Removal> removed) {
  /** The size of the longest address in UTF-8. */
  public static final int MAX_ADDRESS_BYTES = 255;

  private static final byte FORMAT = 1;
  private static final int FIXED_BYTES = 11;
  private static final int MEMBER_BYTES = 3;
  private static final int REMOVAL_BYTES = 9;

  /** The size of the largest encoded roster. */
  public static final int MAX_BYTES = FIXED_BYTES + NodeId.MAX * (MEMBER_BYTES + MAX_ADDRESS_BYTES);

  /**
   * One member.
   *
   * @param address {@code host:port}; only a hint (safety rule 13.11)
   * @param replica whether it is a learner that is not to be promoted (safety rule 13.18)
   */
  public record Member(NodeId node, String address, boolean replica) {
    /** Checks that the address can be encoded. */
    public Member {
      Check.that(fits(address), "an address has 1 to 255 bytes");
    }
  }

  /** An id that the CONFIG entry at that index removed. */
  public record Removal(NodeId node, long index) {}

  /** Sorts the lists. */
  public Roster {
    members = sorted(members, Comparator.comparing(Member::node));
    removed = sorted(removed, Comparator.comparing(Removal::node));
  }

  private static <T> List<T> sorted(List<T> items, Comparator<T> order) {
    List<T> copy = new ArrayList<>(items);
    copy.sort(order);
    return List.copyOf(copy);
  }

  /** Whether that address can be encoded. */
  static boolean fits(String address) {
    return !address.isEmpty() && utf8(address).length() <= MAX_ADDRESS_BYTES;
  }

  /** The member with that id, or null if there is none. */
  public @Nullable Member member(NodeId node) {
    for (Member member : members) {
      if (member.node().equals(node)) {
        return member;
      }
    }
    return null;
  }

  /** The index at which that id was removed, or 0 if it is a member or was never used. */
  public long removedAt(NodeId node) {
    for (Removal removal : removed) {
      if (removal.node().equals(node)) {
        return removal.index();
      }
    }
    return 0;
  }

  /** The roster of a CONFIG entry at that index that adds or changes the member. */
  public Roster with(long newIndex, Member member) {
    List<Member> listed = membersExcept(member.node());
    listed.add(member);
    return new Roster(newIndex, listed, removedExcept(member.node()));
  }

  /** The roster of a CONFIG entry at that index that removes the node. */
  public Roster without(long newIndex, NodeId node) {
    List<Removal> removals = removedExcept(node);
    removals.add(new Removal(node, newIndex));
    return new Roster(newIndex, membersExcept(node), removals);
  }

  private List<Member> membersExcept(NodeId node) {
    List<Member> others = new ArrayList<>(members);
    others.removeIf(member -> member.node().equals(node));
    return others;
  }

  private List<Removal> removedExcept(NodeId node) {
    List<Removal> others = new ArrayList<>(removed);
    others.removeIf(removal -> removal.node().equals(node));
    return others;
  }

  /** Encodes the roster. Equal rosters give equal bytes. */
  public Bytes encode() {
    int size = FIXED_BYTES + REMOVAL_BYTES * removed.size();
    for (Member member : members) {
      size += MEMBER_BYTES + utf8(member.address()).length();
    }
    BytesWriter writer = new BytesWriter(size).oneByte(FORMAT).eightBytes(index);
    writer.oneByte(members.size());
    for (Member member : members) {
      Bytes address = utf8(member.address());
      writer.oneByte(member.node().value()).oneByte(member.replica() ? 1 : 0);
      writer.oneByte(address.length()).raw(address);
    }
    writer.oneByte(removed.size());
    for (Removal removal : removed) {
      writer.oneByte(removal.node().value()).eightBytes(removal.index());
    }
    return writer.bytes();
  }

  /**
   * Decodes a roster. The result shares no memory with the bytes.
   *
   * @throws MalformedBody unless the bytes are exactly what {@link #encode} writes for a roster
   *     that has members and mentions no id twice
   */
  public static Roster decode(Bytes body) {
    BytesReader reader = new BytesReader(body, FORMAT);
    long index = reader.eightBytes();
    BitSet ids = new BitSet();
    List<Member> members = new ArrayList<>();
    for (int left = reader.oneByte(); left > 0; left--) {
      NodeId node = readUnique(reader, ids);
      boolean replica = reader.oneByte() != 0;
      String address = reader.text(reader.oneByte());
      if (!fits(address)) {
        throw new MalformedBody("invalid address of node " + node);
      }
      members.add(new Member(node, address, replica));
    }
    List<Removal> removed = new ArrayList<>();
    for (int left = reader.oneByte(); left > 0; left--) {
      removed.add(new Removal(readUnique(reader, ids), reader.eightBytes()));
    }
    reader.end();
    Roster roster = new Roster(index, members, removed);
    if (index <= 0 || members.isEmpty() || !roster.encode().equals(body)) {
      throw new MalformedBody("not a valid list of members");
    }
    return roster;
  }

  private static NodeId readUnique(BytesReader reader, BitSet seen) {
    NodeId node = reader.nodeId();
    if (seen.get(node.value())) {
      throw new MalformedBody("node " + node + " is listed twice");
    }
    seen.set(node.value());
    return node;
  }

  private static Bytes utf8(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
  }
}
