package raftkv.service.watch;

import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.ports.EventLoop;
import raftkv.raft.Check;
import raftkv.service.ValueLoader;
import raftkv.service.WatchStarts;
import raftkv.service.activity.Activity;
import raftkv.service.auth.Permit;
import raftkv.state.model.KeyRange;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Quota;
import raftkv.state.watch.Selection;
import raftkv.state.watch.Watch;
import raftkv.values.ValueUnavailable;

/** One watch of a {@link Subscription}. Owned by the loop. */
public final class ClientWatch {
  /**
   * What the client asked for.
   *
   * @param from the first index to report; 0 for the present, as {@link WatchStarts} defines it
   * @param withProgress whether the watch sends progress notifications while it is quiet
   */
  public record Request(Selection selection, long from, boolean withProgress) {}

  /** Frames a watch's messages. Each call may send one message, for which memory is reserved. */
  public interface Receiver {
    /**
     * The first call.
     *
     * @param from the first index that the watch reports
     * @param available false if that index is before the history, or this node has not reached it
     */
    void started(long from, boolean available);

    /** The start was before the history, but the watch has missed nothing. Precedes all events. */
    default void crossedGap() {}

    /** The only call, in place of {@link #started}: the caller may not read the range. */
    default void refused(Refusal denial) {
      undeliverable(denial);
    }

    /**
     * Sends at least one event. The values are available during this call or, if the message {@link
     * ValueLoader#isStreamed is streamed}, in a task that it gives to the read worker.
     */
    void events(Batch batch);

    /** Every change of the watch up to this log index has been sent. */
    void progress(long through);

    /** The last call: changes that were not sent are gone, and the history begins at that index. */
    void compacted(long oldest);

    /**
     * The last call: the next message exceeds the outbound budget or has a lost value, or the
     * caller has lost its permission.
     */
    void undeliverable(Refusal refusal);
  }

  /** How much a watch has sent. What its client has processed is unknown. */
  public enum State {
    /** Its client has stopped reading. */
    STALLED,

    BEHIND,

    /** Every change that this node has applied has left the node. */
    CURRENT
  }

  private static final long STALL_NANOS = 1_000_000_000L;

  final long heapBytes;

  private final WatchRegistry registry;
  private final Subscription stream;
  private final Request request;
  private final Receiver receiver;

  /** Null if the request names the start. */
  private final WatchStarts.@Nullable Start present;

  private boolean ready;
  private @Nullable Watch cursor;
  private EventLoop.@Nullable Timer progressTimer;
  private boolean progressDue;
  private boolean startsInGap;
  private boolean closed;

  /** The revision of users and roles at which the caller was last seen to have READ. */
  private long permittedAt = -1;

  /** Whether no event was sent since a progress notification was last due. */
  private boolean quiet = true;

  ClientWatch(WatchRegistry registry, Subscription stream, Request request, Receiver receiver) {
    this.registry = registry;
    this.stream = stream;
    this.request = request;
    this.receiver = receiver;
    this.heapBytes = WatchLimits.heapBytes(request.selection().range());
    this.present = request.from() == 0 ? registry.service.watchStarts().begin() : null;
  }

  /**
   * Closes the watch, from {@link Subscription#respondInOrder}. The receiver is not called again.
   */
  public void close() {
    closed = true;
    if (present != null) {
      present.cancel();
    }
    if (cursor != null) {
      cursor.close();
    }
    if (progressTimer != null) {
      progressTimer.cancel();
    }
    stream.remove(this);
  }

  public KeyRange range() {
    return request.selection().range();
  }

  public State state() {
    if (stream.allowance.unreadNanos() >= STALL_NANOS) {
      return State.STALLED;
    }
    boolean isMatched = registry.watches.matchedThrough() >= registry.machine.appliedIndex();
    return isMatched && isSynced() && stream.allowance.heldBytes() == 0
        ? State.CURRENT
        : State.BEHIND;
  }

  /** The read that precedes the watch has completed. */
  void confirm() {
    if (present == null) {
      onReady();
    } else {
      present.confirm(this::onReady);
    }
  }

  private void onReady() {
    ready = true;
    registry.schedule(stream);
  }

  boolean isReadyToStart() {
    return ready;
  }

  void start() {
    if (closed) {
      return;
    }
    Refusal denial = denial();
    if (denial != null) {
      close();
      receiver.refused(denial);
      return;
    }
    long next = registry.machine.appliedIndex() + 1;
    long from = present == null ? request.from() : present.index();
    Watch opened =
        registry.watches.open(
            request.selection(), from, /* crossesGaps= */ true, () -> stream.onDue(this));
    cursor = opened;
    startsInGap = opened.isProving();
    if (request.withProgress()) {
      scheduleProgress();
    }
    receiver.started(from, from <= next && !opened.isCompacted() && !startsInGap);
  }

  private @Nullable Refusal denial() {
    long revision = registry.machine.auth().revision();
    if (revision == permittedAt) {
      return null;
    }
    Refusal denial =
        Permit.read(request.selection().range()).enforce(stream.credentials, registry.machine);
    if (denial == null) {
      permittedAt = revision;
    }
    return denial;
  }

  /** A caller who is no longer a valid user has to log in and open another stream. */
  private void revoke(Refusal denial) {
    if (denial.reason() == Refusal.Reason.UNAUTHENTICATED) {
      stream.end(denial);
    } else if (stream.reserve(0)) {
      close();
      receiver.undeliverable(denial);
    }
  }

  private void scheduleProgress() {
    progressTimer = registry.loop.schedule(this::onProgressDue, registry.limits.progressNanos());
  }

  private void onProgressDue() {
    if (closed) {
      return;
    }
    scheduleProgress();
    progressDue = quiet;
    quiet = true;
    stream.onDue(this);
    registry.schedule(stream);
  }

  boolean hasStarted() {
    return cursor != null;
  }

  boolean isSynced() {
    return cursor != null && cursor.isSynced() && !startsInGap;
  }

  boolean isInRevision() {
    return cursor != null && cursor.isInRevision();
  }

  boolean hasUnread() {
    return cursor != null && cursor.hasUnread();
  }

  /** Sends the next message, if there is one and the stream can reserve memory for it. */
  void sendNext(Quota quota) {
    Watch open = Check.present(cursor, "a watch is due only after its start");
    // A revision that has begun precedes the change of rights, and clients need it whole.
    Refusal denial = open.isInRevision() ? null : denial();
    if (denial != null) {
      revoke(denial);
    } else if (open.isCompacted()) {
      if (stream.reserve(0)) {
        close();
        receiver.compacted(registry.history().oldest);
      }
    } else if (startsInGap) {
      if (!open.isProving() && stream.reserve(0)) {
        startsInGap = false;
        receiver.crossedGap();
      }
    } else if (open.hasUnread()) {
      sendEvents(open, quota);
    } else if (progressDue && open.isSynced() && stream.reserve(0)) {
      progressDue = false;
      receiver.progress(registry.watches.matchedThrough());
    }
  }

  private void sendEvents(Watch open, Quota quota) {
    long maxBytes = stream.maxEventBytes();
    Batch batch = open.peek(Math.min(registry.limits.messageBytes(), maxBytes), quota);
    if (batch.changes().isEmpty()) {
      open.advance(batch);
    } else if (batch.bytes() > maxBytes) {
      if (stream.reserve(0)) {
        close();
        receiver.undeliverable(tooLarge(batch.bytes(), maxBytes));
      }
    } else if (stream.reserve(batch.bytes())) {
      quota.spendBytes(batch.bytes());
      registry
          .service
          .activity()
          .count(
              Activity.Operation.WATCH,
              stream.credentials,
              request.selection().range(),
              batch.changes().size(),
              batch.bytes());
      quiet = false;
      progressDue = false;
      open.advance(batch);
      stream.send(EventMessage.of(this, batch, request.selection().withPrevious()));
    }
  }

  /** Sends events, unless one of their values has failed to load. */
  void deliver(Batch batch, @Nullable ValueUnavailable failure) {
    if (closed) {
      return;
    }
    if (failure == null) {
      receiver.events(batch);
    } else if (failure.isDamaged() && registry.requests.hasLostValues()) {
      close();
      receiver.undeliverable(failure.refusal());
    } else {
      // This passes, as does a repair. Clients resume a broken stream, but not a cancelled watch.
      stream.end(failure.refusal());
    }
  }

  private static Refusal tooLarge(long bytes, long maxBytes) {
    String sentence =
        "the events of one revision take "
            + bytes
            + " bytes, and this node's limit is "
            + maxBytes
            + ": watch with fragments or without previous values, or raise KV_DIRECT";
    return new Refusal(Refusal.Reason.RESPONSE_TOO_LARGE, Refusal.Fate.NOT_APPLIED, sentence)
        .with("size_bytes", bytes)
        .with("max", maxBytes);
  }
}
