package raftkv.state.image;

import java.util.ArrayList;
import java.util.List;
import raftkv.raft.Membership;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.KvEntry;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.SettingsHash;
import raftkv.state.sessions.Session;
import raftkv.state.sessions.Sessions;
import raftkv.state.store.CapturedTable;
import raftkv.state.store.HashSum;
import raftkv.state.store.History;
import raftkv.state.store.KvStore;

/**
 * The first state of a restored cluster (safety rule 5.10). It has the keys, values and limits of
 * an earlier state. Its leases have ended, together with their keys; its history begins at its
 * index; and all its sessions count as evicted, so that no request from before is taken for a new
 * one.
 */
public final class NewBeginning {
  private NewBeginning() {}

  /**
   * Makes the state.
   *
   * @param old the earlier state
   * @param index the index of the new state, above all that the earlier cluster has used
   * @param members the members of the new cluster
   */
  public static KvImage of(KvCapture old, long index, Membership members) {
    HashSum sum = new HashSum();
    List<KvEntry> entries = new ArrayList<>();
    old.entries()
        .scan(
            entry -> {
              if (entry.lease() == KvEntry.NO_LEASE) {
                entries.add(entry);
                sum.add(entry);
              }
              return true;
            });
    sum.add(SettingsHash.of(members, old.limits()));
    Sessions sessions = noSessions(sum, index - 1);
    sessions.limit(old.limits());
    KvImage.Model model = null;
    ModelCapture more = old.model();
    if (more != null) {
      sessions.limit(more.limits());
      model = model(more.level(), more.limits().withoutHeaps(), index, sum);
    }
    KvImage.Parts parts = new KvImage.Parts(KvStore.bulkLoad(entries), sessions, sum, model);
    return new KvImage(index, sum.value(), members, old.limits(), parts);
  }

  private static Sessions noSessions(HashSum sum, long evictedThrough) {
    sum.add(Sessions.hashOfEvictedThrough(evictedThrough));
    return new Sessions(sum, new CapturedTable<Session>(), evictedThrough);
  }

  private static KvImage.Model model(int level, ModelLimits limits, long index, HashSum sum) {
    sum.add(limits.hash(level));
    LeaseTable leases = new LeaseTable(sum);
    leases.limit(limits);
    return new KvImage.Model(
        level, limits, leases, History.beginningAt(index, limits.maxHistoryBytes(), sum));
  }
}
