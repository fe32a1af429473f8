package raftkv.ports;

import java.util.List;
import java.util.stream.IntStream;
import raftkv.raft.Admission;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;

/** The bodies of CONFIG and ADMIT entries, for tests whose founders are 1, 2 and 3. */
public final class Rosters {
  private Rosters() {}

  /** Lists these ids, each at {@code kvN:9001}. */
  public static Roster listing(long index, int... ids) {
    return new Roster(
        index, IntStream.of(ids).mapToObj(id -> member(id, false)).toList(), List.of());
  }

  /** All 255 ids, with addresses of the greatest length. */
  public static Roster largest(long index) {
    String address = "h".repeat(Roster.MAX_ADDRESS_BYTES - 5) + ":9001";
    return new Roster(
        index,
        IntStream.rangeClosed(1, NodeId.MAX)
            .mapToObj(id -> new Roster.Member(new NodeId(id), address, false))
            .toList(),
        List.of());
  }

  public static Roster.Member member(int id, boolean replica) {
    return new Roster.Member(new NodeId(id), "kv" + id + ":9001", replica);
  }

  public static Admission admission(int id) {
    return new Admission(new NodeId(id), new Incarnation(id, id));
  }

  public static List<NodeId> ids(int... ids) {
    return IntStream.of(ids).mapToObj(NodeId::new).toList();
  }
}
