package raftkv.state.image;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.MalformedBody;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;
import raftkv.state.model.ByteReader;
import raftkv.state.model.KvLimits;
import raftkv.state.model.MalformedInput;

/**
 * The first item of a captured state ({@link StateFormat}).
 *
 * @param filterPages of the filters of evicted ids, or {@link StateFormat#NO_FILTER}
 * @param model what level 2 adds; null at level 1
 */
public record StateHead(
    long index,
    long evictedThrough,
    long entries,
    long sessions,
    int filterPages,
    boolean hasHexFilter,
    KvLimits limits,
    Membership membership,
    @Nullable ModelHead model) {

  /** Reads the fields after the kind. */
  static StateHead read(ByteReader reader) {
    StateHead head = readBeforeRoster(reader);
    if (head.model == null
        || !FormatLevel.of(head.model.level()).changesMembers()
        || reader.isAtEnd()) {
      return head;
    }
    List<Membership.Named> voters = head.membership.members();
    Membership membership =
        new Membership(head.membership.clusterId(), voters, roster(reader, voters, head.index));
    return new StateHead(
        head.index,
        head.evictedThrough,
        head.entries,
        head.sessions,
        head.filterPages,
        head.hasHexFilter,
        head.limits,
        membership,
        head.model);
  }

  /** Reads the fields up to the roster, which alone can make the head longer than a piece. */
  static StateHead readBeforeRoster(ByteReader reader) {
    int level = reader.formatUpTo(FormatLevel.NEWEST.number(), "format of states");
    long index = reader.eightBytes();
    long evictedThrough = reader.eightBytes();
    long entries = reader.eightBytes();
    long sessions = reader.eightBytes();
    int filterPages =
        FormatLevel.of(level).remembersEvictedIds() ? reader.fourBytes() : StateFormat.NO_FILTER;
    boolean hasHexFilter = FormatLevel.of(level).remembersHexIds() && reader.flag("hex filter");
    KvLimits limits = KvLimits.decode(reader.sized());
    ClusterId cluster = new ClusterId(reader.eightBytes(), reader.eightBytes());
    List<Membership.Named> voters = members(reader);
    MalformedInput.unless(index >= 1, "the state's index is not positive");
    boolean evictedBefore = evictedThrough >= 0 && evictedThrough < index;
    MalformedInput.unless(evictedBefore, "sessions were evicted that were not opened yet");
    MalformedInput.unless(entries >= 0 && sessions >= 0, "counts are negative");
    MalformedInput.unless(
        filterPages == StateFormat.NO_FILTER
            ? !hasHexFilter
            : filterPages >= 0 && evictedThrough > 0,
        "the filter of evicted ids does not fit the evictions");
    ModelHead model =
        FormatLevel.of(level).hasHistory() ? ModelHead.read(reader, level, index) : null;
    Membership membership = new Membership(cluster, voters, null);
    return new StateHead(
        index,
        evictedThrough,
        entries,
        sessions,
        filterPages,
        hasHexFilter,
        limits,
        membership,
        model);
  }

  private static Roster roster(ByteReader reader, List<Membership.Named> voters, long index) {
    Roster roster;
    try {
      roster = Roster.decode(reader.sized());
    } catch (MalformedBody malformed) {
      throw MalformedInput.in("the list of members", malformed);
    }
    MalformedInput.unless(roster.index() <= index, "the configuration is newer than the state");
    MalformedInput.unless(!voters.isEmpty(), "the configuration has no voter");
    for (Membership.Named voter : voters) {
      MalformedInput.unless(roster.member(voter.node()) != null, "a voter is not a member");
    }
    return roster;
  }

  private static List<Membership.Named> members(ByteReader reader) {
    int count = reader.oneByte();
    List<Membership.Named> members = new ArrayList<>();
    int last = 0;
    for (int i = 0; i < count; i++) {
      int node = reader.oneByte();
      MalformedInput.unless(node > last, "members do not ascend");
      last = node;
      Incarnation incarnation = new Incarnation(reader.eightBytes(), reader.eightBytes());
      members.add(new Membership.Named(new NodeId(node), incarnation, reader.flag("by admission")));
    }
    return members;
  }
}
