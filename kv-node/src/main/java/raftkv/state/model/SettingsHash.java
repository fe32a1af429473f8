package raftkv.state.model;

import raftkv.raft.Membership;
import raftkv.raft.Roster;

/**
 * The part of the state hash that covers cluster, members and limits
 * (docs/internals/storage-format.md).
 */
public final class SettingsHash {
  private SettingsHash() {}

  public static ItemHash of(Membership named, KvLimits limits) {
    ItemHash item =
        new ItemHash(ItemHash.SETTINGS)
            .number(named.clusterId().high())
            .number(named.clusterId().low())
            .bytes(limits.encode())
            .number(named.members().size());
    for (Membership.Named member : named.members()) {
      item.number(member.node().value())
          .number(member.incarnation().high())
          .number(member.incarnation().low())
          .number(member.byAdmission() ? 1 : 0);
    }
    Roster roster = named.roster();
    return roster == null ? item : item.bytes(roster.encode());
  }
}
