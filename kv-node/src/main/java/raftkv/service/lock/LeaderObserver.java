package raftkv.service.lock;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.raft.Bytes;
import raftkv.service.ValueLoader;
import raftkv.service.auth.Permit;
import raftkv.service.lock.WaitingLine.Tenure;
import raftkv.service.watch.ChangeFeed;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History;
import raftkv.values.ValueUnavailable;

/**
 * One stream of an election's leaders. It is a cursor that buffers nothing: the line says who led
 * at its position, and a feed of that one key supplies the values until the key is deleted. If the
 * history no longer reaches back to the position, the stream continues with the current leader.
 */
final class LeaderObserver implements Lines.Task, ChangeFeed.Listener {
  private final Lines lines;
  private final WaitingLine line;
  private final LockService.LeaderSink sink;
  private final Permit permit;

  /** The index whose leader is reported next; 0 for the present. */
  private long position;

  private @Nullable ChangeFeed feed;
  private @Nullable Place sentLeader;
  private long sentModIndex;
  private boolean readInFlight;
  private boolean loading;
  private boolean closed;

  LeaderObserver(Lines lines, Bytes name, LockService.LeaderSink sink) {
    this.lines = lines;
    this.line = lines.open(name);
    this.sink = sink;
    this.permit = Permit.read(LockCommands.line(name));
  }

  void start() {
    line.addObserver(this);
    lines.wake(this);
  }

  @Override
  public void advance() {
    if (closed || line.dismiss(this) || dismissIfDenied() || readInFlight || feed != null) {
      return;
    }
    readInFlight = true;
    ReadRequest.Consistency consistency =
        position == 0 ? new ReadRequest.Linearizable() : new ReadRequest.Stale(position, 0);
    lines.read(this, consistency, this::findLeader, this::retry);
  }

  private boolean dismissIfDenied() {
    return lines.dismissIfDenied(this, permit, sink.credentials());
  }

  private void retry() {
    readInFlight = false;
    lines.wake(this);
  }

  private void findLeader() {
    readInFlight = false;
    if (position == 0) {
      position = lines.machine.appliedIndex();
    }
    Tenure tenure = line.tenureAt(position);
    if (tenure != null && tenure.leader() == null) {
      tenure = line.tenureAfter(tenure.since());
    }
    if (!closed && tenure != null && tenure.leader() != null) {
      position = Math.max(position, tenure.since());
      follow(tenure.leader());
    }
  }

  private void follow(Place leader) {
    KvEntry current = leader.entryIn(lines.machine);
    if (current == null && line.tenureAfter(position) == null) {
      // The line lags. It wakes this observer when it learns at which index the key was deleted.
      return;
    }
    // If the key has changed since the position, its next change carries the entry of that time.
    if ((current == null || current.modIndex() > position || send(current)) && !closed) {
      feed = lines.watches.follow(KeyRange.only(leader.key()), position + 1, this);
    }
  }

  @Override
  public boolean changes(List<History.Change> changes) {
    for (History.Change change : changes) {
      if (!send(change.before()) || !send(change.after())) {
        return false;
      }
      if (change.after() == null) {
        continueAt(change.index());
        break;
      }
    }
    return true;
  }

  /** Sends an entry unless it was sent before. Returns false if it has to wait. */
  private boolean send(@Nullable KvEntry entry) {
    if (entry == null || (Place.of(entry).equals(sentLeader) && entry.modIndex() <= sentModIndex)) {
      return true;
    }
    if (closed || loading) {
      return false;
    }
    List<KvEntry> entries = List.of(entry);
    if (ValueLoader.areCached(entries)) {
      return offer(entry);
    }
    loading = true;
    lines
        .service
        .loader()
        .load(
            sink.credentials().client(),
            entries,
            values -> onLoaded(entry, values.failureOf(entries)));
    return false;
  }

  private void onLoaded(KvEntry entry, @Nullable ValueUnavailable failure) {
    loading = false;
    try {
      if (failure != null) {
        refuse(failure.refusal());
      } else if (offer(entry)) {
        resume();
      }
    } catch (RuntimeException thrown) {
      fail(thrown);
    }
  }

  private boolean offer(KvEntry entry) {
    if (closed || dismissIfDenied() || !sink.offer(entry, this::resume)) {
      return false;
    }
    sentLeader = Place.of(entry);
    sentModIndex = entry.modIndex();
    return true;
  }

  private void resume() {
    if (feed != null) {
      feed.resume();
    } else {
      lines.wake(this);
    }
  }

  @Override
  public void ended(Refusal refusal) {
    if (refusal.reason() == Refusal.Reason.COMPACTED) {
      continueAt(0);
    } else {
      refuse(refusal);
    }
  }

  private void continueAt(long index) {
    closeFeed();
    position = index;
    lines.wake(this);
  }

  @Override
  public void refuse(Refusal refusal) {
    if (!closed) {
      close();
      sink.refuse(refusal);
    }
  }

  @Override
  public void fail(RuntimeException failure) {
    close();
    sink.fail(failure);
  }

  void close() {
    closed = true;
    closeFeed();
    line.removeObserver(this);
  }

  private void closeFeed() {
    if (feed != null) {
      feed.close();
      feed = null;
    }
  }
}
