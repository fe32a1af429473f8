package raftkv.state.image;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.raft.Membership;
import raftkv.state.auth.AuthState;
import raftkv.state.lease.Lease;
import raftkv.state.model.ByteReader;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.MalformedInput;
import raftkv.state.model.ValueKind;
import raftkv.state.store.HashSum;
import raftkv.values.ValueHandle;

/**
 * Builds a state from the intact pieces of a damaged checkpoint, for a salvage. A node writes only
 * whole items into a piece, so each piece can be read alone. The state has the surviving keys and
 * leases, the users if all of them survive, and neither sessions nor history.
 */
public final class PartialState {
  private final long index;
  private final Consumer<ValueHandle> handles;
  private final StateBuilder builder = new StateBuilder(null);
  private final HashSum sum = new HashSum();
  private final AuthReader accounts = new AuthReader();
  private final List<KeyRange> lostKeys = new ArrayList<>();
  private StateHead head;
  private boolean hasHead;
  private boolean hasUsers;
  private boolean hasGap;
  private long entries;
  private Bytes lastKey = Bytes.EMPTY;

  /** Whether a piece was lost since the last item. */
  private boolean afterGap;

  private boolean pastEntries;

  /**
   * Begins with an empty state of the newest level.
   *
   * @param members used, with the default limits, if the first piece is lost
   * @param handles is told of each value that is stored in another file
   */
  public PartialState(long index, Membership members, Consumer<ValueHandle> handles) {
    this.index = index;
    this.handles = handles;
    ModelHead model =
        new ModelHead(
            FormatLevel.NEWEST.number(),
            NewBeginning.IMPORT_LIMITS,
            0,
            0,
            index,
            0,
            0,
            AuthHead.NONE);
    head =
        new StateHead(
            index, 0, 0, 0, StateFormat.NO_FILTER, false, KvLimits.DEFAULTS, members, model);
    builder.begin(head, sum);
  }

  /** Takes the next intact piece. */
  public void take(Bytes piece) {
    try {
      new ItemCutter(item -> takeItem(new ByteReader(item))).take(piece);
    } catch (MalformedInput notWholeItems) {
      lose();
    }
  }

  /** Notes that pieces may be missing here. */
  public void lose() {
    afterGap = true;
    hasGap = true;
  }

  private void takeItem(ByteReader reader) {
    int kind = reader.oneByte();
    StoredItems.Reference stored =
        kind == StateFormat.STORED ? StoredItems.Reference.read(reader) : null;
    switch (stored == null ? kind : reader.oneByte()) {
      case StateFormat.ENTRY -> takeEntry(reader, stored);
      case StateFormat.SESSION,
          StateFormat.COMPLETED,
          StateFormat.FILTER_PAGE,
          StateFormat.CHANGE ->
          endEntries();
      case StateFormat.LEASE -> takeLease(reader);
      default -> takeSettings(kind, reader);
    }
    afterGap = false;
  }

  /** After a gap, a piece was found by searching, and might be part of a client's value. */
  private void takeSettings(int kind, ByteReader reader) {
    if (hasGap) {
      return;
    }
    switch (kind) {
      case StateFormat.HEAD -> takeHead(StateHead.read(reader));
      case StateFormat.USER -> accounts.takeUser(reader);
      case StateFormat.ROLE -> accounts.takeRole(reader);
      default -> throw MalformedInput.newer("kind of item", kind, StateFormat.FILTER_PAGE);
    }
  }

  private void takeHead(StateHead read) {
    MalformedInput.unless(read.index() == index, "the state has another index than its file");
    ModelHead model = read.model();
    if (model != null) {
      accounts.expect(model.auth());
      model =
          new ModelHead(
              model.level(), model.limits(), 0, 0, index, 0, model.tickedMillis(), model.auth());
    }
    head =
        new StateHead(
            index,
            0,
            read.entries(),
            0,
            StateFormat.NO_FILTER,
            false,
            read.limits(),
            read.membership(),
            model);
    hasHead = true;
    builder.begin(head, sum);
  }

  private void takeLease(ByteReader reader) {
    ModelHead model = head.model();
    if (model != null && entries == 0) {
      builder.add(Lease.read(reader, model.level()));
    }
  }

  private void takeEntry(ByteReader reader, StoredItems.@Nullable Reference stored) {
    Bytes key = reader.sized();
    MalformedInput.unless(KvStateReader.isAfter(key, lastKey), "keys do not ascend");
    KvValue value = new KvValue(ValueKind.ofCode(reader.oneByte()), reader.sized());
    KvEntry.Versions versions =
        new KvEntry.Versions(reader.eightBytes(), reader.eightBytes(), reader.eightBytes());
    long lease = reader.isAtEnd() ? KvEntry.NO_LEASE : reader.eightBytes();
    KvEntry entry = KvStateReader.resolved(KvEntry.of(key, value, versions, lease), stored);
    if (stored != null) {
      handles.accept(stored.handle());
    }
    if (afterGap) {
      lostKeys.add(KeyRange.between(lastKey, key));
    }
    lastKey = key;
    entries++;
    sum.add(entry);
    builder.add(entry);
  }

  private void endEntries() {
    if (afterGap && !pastEntries) {
      lostKeys.add(KeyRange.between(lastKey, null));
    }
    pastEntries = true;
  }

  /** Builds the state. Called once, after the last piece. */
  public KvImage finish() {
    endEntries();
    if (hasHead && entries == head.entries()) {
      lostKeys.clear();
    }
    AuthState auth = AuthState.NONE;
    try {
      auth = accounts.finish(null);
      hasUsers = hasHead;
    } catch (MalformedInput incomplete) {
      hasUsers = false;
    }
    auth.addTo(sum);
    KvImage.Parts parts = builder.build(auth, null);
    return new KvImage(index, sum.value(), head.membership(), head.limits(), parts);
  }

  /** Whether the limits, the level and the members are those of the checkpoint. */
  public boolean hasHead() {
    return hasHead;
  }

  /** Whether the users, the roles and the authentication switch are those of the checkpoint. */
  public boolean hasUsers() {
    return hasUsers;
  }

  /** The ranges in which keys may be missing. Each begins with the last key that is not. */
  public List<KeyRange> lostKeys() {
    return lostKeys;
  }
}
