package raftkv.state.image;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.Membership;
import raftkv.state.auth.AuthState;
import raftkv.state.lease.Lease;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.SettingsHash;
import raftkv.state.sessions.Session;
import raftkv.state.sessions.Sessions;
import raftkv.state.store.CapturedTable;
import raftkv.state.store.HashSum;
import raftkv.state.store.History;
import raftkv.state.store.KvStore;

/**
 * The first state of a restored cluster (safety rule 5.10). It has the keys, values, limits and
 * users of an earlier state, but no token key. Its history begins at its index, and all its
 * sessions count as evicted, so that no request from before is taken for a new one. A lease that is
 * kept starts with its full TTL.
 */
public final class NewBeginning {
  /** Fixed, so that members that import with different versions get the same state. */
  public static final int IMPORT_LEVEL = FormatLevel.ON_DISK.number();

  /** The defaults. The size of the history applies only until a member has reported its heap. */
  public static final ModelLimits IMPORT_LIMITS =
      RaiseLevel.withDefaults(IMPORT_LEVEL, 32L << 20).limits();

  private final List<KvEntry> entries;
  private final List<Lease> keptLeases;
  private final HashSum sum = new HashSum();
  private final KvLimits keyLimits;
  private final int level;
  private AuthState auth;
  private final @Nullable ModelLimits modelLimits;

  /**
   * Collects the entries. Nothing else of the earlier state is retained, so its tree and history
   * can be freed before the new tree is built.
   *
   * @param filter sees every entry once, and selects those to keep. Only their leases are kept
   */
  public NewBeginning(KvCapture old, Predicate<KvEntry> filter) {
    ModelCapture model = old.model();
    auth = model == null ? AuthState.NONE : model.auth().withoutTokenKeys();
    keyLimits = old.limits();
    level = model == null ? 1 : model.level();
    // The members of the new cluster have yet to report their heaps.
    modelLimits = model == null ? null : model.limits().withHeapsOf(List.of());
    entries = new ArrayList<>(Math.toIntExact(old.entries().count()));
    old.entries()
        .scan(entry -> {
          if (filter.test(entry)) {
            entries.add(entry);
            sum.add(entry);
          }
          return true;
        });
    keptLeases = model == null ? List.of() : leasesOf(entries, model.leasesInOrder());
  }

  /** Returns the leases that have one of the entries, each with its full TTL. */
  public static List<Lease> leasesOf(List<KvEntry> entries, List<Lease> leases) {
    Set<Long> used = new TreeSet<>();
    entries.forEach(entry -> used.add(entry.lease()));
    return leases.stream()
        .filter(lease -> used.contains(lease.id()))
        .map(old -> Lease.granted(old.id(), old.ttlMillis(), old.grantIndex(), old.ofOneKey()))
        .toList();
  }

  private NewBeginning(List<KvEntry> entries, List<Lease> leases, AuthState auth) {
    this.auth = auth;
    this.entries = entries;
    keptLeases = leases;
    keyLimits = KvLimits.DEFAULTS;
    level = IMPORT_LEVEL;
    modelLimits = IMPORT_LIMITS;
    entries.forEach(sum::add);
  }

  /**
   * Begins with the data of another system.
   *
   * @param entries in key order
   * @param leases all that the entries name
   */
  public static NewBeginning imported(List<KvEntry> entries, List<Lease> leases, AuthState auth) {
    return new NewBeginning(entries, leases, auth);
  }

  /** Replaces the users and roles. {@link AuthState#NONE} turns authentication off. */
  public void replaceUsers(AuthState others) {
    auth = others;
  }

  /**
   * Builds the state. Called once.
   *
   * @param index the index of the new state, above all that the earlier cluster has used
   * @param members the members of the new cluster
   */
  public KvImage at(long index, Membership members) {
    sum.add(SettingsHash.of(members, keyLimits));
    Sessions sessions = noSessions(sum, index - 1);
    sessions.limit(keyLimits);
    KvImage.Model model = null;
    if (modelLimits != null) {
      sessions.limit(modelLimits, level);
      model = model(modelLimits, index);
    }
    KvImage.Parts parts = new KvImage.Parts(KvStore.bulkLoad(entries), sessions, sum, model);
    return new KvImage(index, sum.value(), members, keyLimits, parts);
  }

  private static Sessions noSessions(HashSum sum, long evictedThrough) {
    sum.add(Sessions.hashOfEvictedThrough(evictedThrough));
    return new Sessions(sum, new CapturedTable<Session>(), evictedThrough);
  }

  private KvImage.Model model(ModelLimits limits, long index) {
    sum.add(limits.hash(level));
    auth.addTo(sum);
    LeaseTable leases = new LeaseTable(sum);
    leases.limit(limits);
    keptLeases.forEach(leases::add);
    entries.stream().filter(leases::owns).forEach(leases::attach);
    return new KvImage.Model(
        level, limits, leases, History.beginningAt(index, limits.maxHistoryBytes(), sum), auth);
  }
}
