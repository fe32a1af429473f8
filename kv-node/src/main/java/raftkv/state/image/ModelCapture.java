package raftkv.state.image;

import java.util.Comparator;
import java.util.List;
import raftkv.state.auth.AuthState;
import raftkv.state.lease.Lease;
import raftkv.state.model.ModelLimits;
import raftkv.state.store.CapturedTable;
import raftkv.state.store.History;

/** What the levels above 1 add to a captured state. Immutable; for any thread. */
public record ModelCapture(
    int level,
    ModelLimits limits,
    CapturedTable.View<Lease> leases,
    long tickedMillis,
    History.View history,
    AuthState auth) {

  /** Returns the leases by ascending id. */
  List<Lease> leasesInOrder() {
    List<Lease> all = leases.all();
    all.sort(Comparator.comparingLong(Lease::id));
    return all;
  }
}
