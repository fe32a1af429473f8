package raftkv.state;

import java.util.List;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.ports.LeaseBook;
import raftkv.raft.Bytes;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.CommandKind;
import raftkv.state.model.EndLeases;
import raftkv.state.model.LeaseTick;
import raftkv.state.model.LeaseTimes;

/** The leases of the state machine, also after a snapshot has replaced them. */
final class LeaseCommands implements LeaseBook {
  private final IntSupplier level;
  private LeaseTable table;
  private @Nullable Listener listener;

  LeaseCommands(LeaseTable table, IntSupplier level) {
    this.level = level;
    this.table = table;
  }

  /** Continues with the leases of another state. */
  void replace(LeaseTable other) {
    table.follow(null);
    table = other;
    table.follow(listener);
  }

  @Override
  public void follow(Listener follower) {
    listener = follower;
    table.follow(follower);
  }

  @Override
  public List<Lease> page(long fromId, int limit) {
    return table.page(fromId, limit).stream().map(table::facts).toList();
  }

  @Override
  public int count() {
    return table.count();
  }

  @Override
  public int maxCount() {
    return table.maxCount();
  }

  @Override
  public int silentCount() {
    return table.silentCount();
  }

  @Override
  public @Nullable Lease find(long id) {
    raftkv.state.lease.Lease found = table.get(id);
    return found == null ? null : table.facts(found);
  }

  @Override
  public int keyCount(long id) {
    return table.keyCount(id);
  }

  @Override
  public Bytes endCommand(List<Lease> leases) {
    return CommandCodec.encode(
        new EndLeases(
            leases.stream()
                .map(lease -> new EndLeases.Ended(lease.id(), lease.grantIndex()))
                .toList()));
  }

  @Override
  public Bytes timesCommand(long elapsedMillis, List<Lease> leases) {
    LeaseTimes times = new LeaseTimes(leases.stream().map(LeaseCommands::left).toList());
    boolean hasTicks = level.getAsInt() >= CommandKind.LEASE_TICK.level();
    return CommandCodec.encode(hasTicks ? new LeaseTick(elapsedMillis, times) : times);
  }

  private static LeaseTimes.Left left(Lease lease) {
    return new LeaseTimes.Left(lease.id(), lease.grantIndex(), lease.leftMillis());
  }
}
