package raftkv.service.watch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.ports.EventLoop;
import raftkv.ports.StreamHeap;
import raftkv.service.Allowance;
import raftkv.service.LoadedValues;
import raftkv.service.Responder;
import raftkv.service.ValueLoader;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.Permit;
import raftkv.service.auth.Requester;
import raftkv.state.model.KvEntry;
import raftkv.state.watch.Quota;

/**
 * One client stream with any number of watches. Its requests are answered in the order of their
 * arrival, and its watches take turns. It buffers no events: while its allowance refuses, it sends
 * nothing and its watches stay where they are. Owned by the loop.
 *
 * <p>Events whose values are on disk reserve their memory first, and the stream pauses until they
 * are loaded and sent. So loaded values and pinned files never wait for a client.
 *
 * <p>The limits on watches bound the unanswered requests that create or cancel one. The caller
 * bounds all others, by reading more only as responses are sent.
 */
public final class Subscription extends Subscriber {
  /** Reserved for each message in addition to its events: framing, header and control fields. */
  public static final int MESSAGE_OVERHEAD_BYTES = 512;

  private static final long PROGRESS_RECHECK_NANOS = 50_000_000L;

  /** The API's side of a stream. */
  public interface Listener extends Requester {
    /** Whether the stream waits while this node cannot serve it. Otherwise it ends. */
    boolean waitsForNode();

    /** The node has ended the stream. */
    void ended(Refusal refusal);

    /** The stream has ended because one of its callbacks threw. */
    void failed(RuntimeException failure);
  }

  /** A response that waits for its turn, and perhaps for a read to be confirmed. */
  private record Response(BooleanSupplier ready, Runnable send) {}

  private record ProgressRequest(long appliedIndex, LongConsumer respond) {}

  final Credentials credentials;
  final Allowance allowance;

  private final WatchRegistry registry;
  private final Listener listener;
  private final Queue<Response> responses = new ArrayDeque<>();
  private final Set<ClientWatch> watches = new LinkedHashSet<>();
  private final Confirmation linearizable = new Confirmation(new ReadRequest.Linearizable());
  private final Confirmation local = new Confirmation(new ReadRequest.Stale(0, 0));

  /** The watches that may have something to send, in the order in which they will. */
  private final SequencedSet<ClientWatch> due = new LinkedHashSet<>();

  /** The messages that will share the next load, bounded by the window of the allowance. */
  private final List<EventMessage> unloaded = new ArrayList<>();

  private @Nullable ProgressRequest progressRequest;
  private EventLoop.@Nullable Timer progressRecheck;
  private long heapBytes;
  private boolean rightsChanged;
  private boolean blocked;
  private boolean closed;

  Subscription(WatchRegistry registry, Allowance allowance, Listener listener) {
    this.registry = registry;
    this.allowance = allowance.forEvents();
    this.listener = listener;
    this.credentials = listener.credentials();
  }

  /**
   * Creates a watch, unless the stream or the node has too many.
   *
   * @param deadlineNanos how long the first attempt to start it may take
   */
  public Outcome<ClientWatch> create(
      ClientWatch.Request request, long deadlineNanos, ClientWatch.Receiver receiver) {
    long bytes = WatchLimits.heapBytes(request.selection().range());
    if (closed) {
      return Outcome.refused(Refusal.notReady("the stream has ended"));
    }
    if (heapBytes + bytes > registry.limits.streamBytes()) {
      return Outcome.refused(Refusal.overloaded("watches on this stream"));
    }
    if (registry.heapBytes + bytes > registry.limits.nodeBytes()
        || !registry.heap.hasRoomFor(quietBytes())) {
      return Outcome.refused(Refusal.overloaded("watches on this node"));
    }
    ClientWatch watch = new ClientWatch(registry, this, request, receiver);
    watches.add(watch);
    heapBytes += bytes;
    registry.heapBytes += bytes;
    registry.heap.charge(bytes - WatchLimits.BACKLOG_BYTES);
    responses.add(new Response(watch::isReadyToStart, watch::start));
    (request.from() == 0 ? linearizable : local).add(watch, deadlineNanos);
    return Outcome.of(watch);
  }

  /** The open watches, oldest first. */
  public Collection<ClientWatch> watches() {
    return closed ? List.of() : Collections.unmodifiableSet(watches);
  }

  /** Whether this stream, with that watch, is itself the cause of a refusal to create it. */
  public boolean hasLargeShareWith(ClientWatch.Request request) {
    long bytes = heapBytes + WatchLimits.heapBytes(request.selection().range());
    return StreamHeap.isLargeShare(bytes, registry.limits.nodeBytes())
        || registry.heap.isLargeShare(quietBytes());
  }

  /** What the watches take without their backlogs. */
  private long quietBytes() {
    return heapBytes - watches.size() * WatchLimits.BACKLOG_BYTES;
  }

  /**
   * The reads that precede watches. Without a start index, only a leader knows where "now" is. One
   * read is in flight at a time, and the watches that arrive meanwhile share the next.
   */
  private final class Confirmation implements Responder<Boolean> {
    private final ReadRequest.Consistency consistency;
    private final List<ClientWatch> waiting = new ArrayList<>();

    /** How many of the waiting watches arrived before the read in flight. */
    private int covered;

    Confirmation(ReadRequest.Consistency consistency) {
      this.consistency = consistency;
    }

    void add(ClientWatch watch, long deadlineNanos) {
      waiting.add(watch);
      if (waiting.size() == 1) {
        attempt(deadlineNanos);
      }
    }

    private void attempt(long deadlineNanos) {
      covered = waiting.size();
      ReadRequest read = new ReadRequest(consistency, deadlineNanos).withHistory();
      registry.service.read(read, Permit.PUBLIC, this, machine -> true);
    }

    @Override
    public Credentials credentials() {
      return credentials;
    }

    @Override
    public void succeed(Boolean readable) {
      List<ClientWatch> confirmed = List.copyOf(waiting.subList(0, covered));
      waiting.subList(0, covered).clear();
      boolean more = !waiting.isEmpty();
      confirmed.forEach(ClientWatch::confirm);
      if (more && !closed) {
        attempt(registry.readDeadline());
      }
    }

    @Override
    public void refuse(Refusal refusal) {
      onUnavailable(refusal);
      if (!closed) {
        registry.loop.schedule(() -> attempt(registry.readDeadline()), WatchRegistry.RETRY_NANOS);
      }
    }

    @Override
    public void fail(RuntimeException failure) {
      Subscription.this.fail(failure);
    }
  }

  /** Runs the action once all earlier requests are answered. It must send one small message. */
  public void respondInOrder(Runnable action) {
    if (!closed) {
      responses.add(new Response(() -> true, action));
      registry.schedule(this);
    }
  }

  /**
   * Responds with a log index once all watches have sent everything up to it, and nothing after it.
   * The index is at least the one applied now. Requests that wait together share one response.
   */
  public void requestProgress(LongConsumer respond) {
    progressRequest = new ProgressRequest(registry.machine.appliedIndex(), respond);
    registry.schedule(this);
  }

  /** Closes the stream and its watches. No callback runs afterwards. */
  public void close() {
    if (!closed) {
      closed = true;
      responses.clear();
      if (progressRecheck != null) {
        progressRecheck.cancel();
      }
      registry.unregister(this);
      registry.closeGradually(watches);
    }
  }

  @Override
  boolean serve(Quota quota) {
    if (blocked) {
      return false;
    }
    if (rightsChanged) {
      rightsChanged = false;
      quota.spend(watches.size());
      watches.stream().filter(ClientWatch::hasStarted).forEach(due::add);
    }
    if (hasResponse() && !isInRevision()) {
      if (reserve(0)) {
        responses.remove().send.run();
      }
    } else if (!due.isEmpty()) {
      serveNextWatch(quota);
      if (!unloaded.isEmpty()) {
        load(quota);
      }
    } else {
      answerProgressRequest(quota);
      return false;
    }
    return !blocked && hasWork();
  }

  private boolean hasWork() {
    return hasResponse() || !due.isEmpty() || progressRequest != null || rightsChanged;
  }

  private boolean hasResponse() {
    return !responses.isEmpty() && responses.element().ready.getAsBoolean();
  }

  /** Nothing may come between the fragments of a revision: clients join adjacent messages. */
  private boolean isInRevision() {
    return !due.isEmpty() && due.getFirst().isInRevision();
  }

  private void serveNextWatch(Quota quota) {
    ClientWatch watch = due.getFirst();
    watch.sendNext(quota);
    if (!blocked && !watch.isInRevision() && due.remove(watch) && watch.hasUnread()) {
      due.add(watch);
    }
  }

  void send(EventMessage message) {
    if (unloaded.isEmpty() && ValueLoader.areCached(message.stored())) {
      message.watch().deliver(message.batch(), null);
    } else {
      unloaded.add(message);
    }
  }

  /** Adds the events of the other watches, so that they do not take one trip each. */
  private void load(Quota quota) {
    boolean streamed = unloaded.get(0).isStreamed();
    for (; !streamed && !blocked && !due.isEmpty() && !quota.isSpent(); quota.spendOperation()) {
      serveNextWatch(quota);
    }
    List<EventMessage> messages = List.copyOf(unloaded);
    unloaded.clear();
    List<KvEntry> entries = new ArrayList<>();
    messages.forEach(message -> entries.addAll(message.stored()));
    blocked = true;
    allowance.retain(true);
    ValueLoader loader = registry.service.loader();
    if (loader.isOverloaded()) {
      end(Refusal.overloaded("pending disk reads"));
    } else if (streamed) {
      loader.verify(entries, values -> onLoaded(messages, values));
    } else {
      loader.load(credentials.client(), entries, values -> onLoaded(messages, values));
    }
  }

  private void onLoaded(List<EventMessage> messages, LoadedValues values) {
    allowance.retain(false);
    try {
      for (EventMessage message : messages) {
        if (!closed && !allowance.isClosed()) {
          message.watch().deliver(message.batch(), values.failureOf(message.stored()));
        }
      }
    } catch (RuntimeException failure) {
      fail(failure);
    }
    blocked = false;
    if (hasWork()) {
      registry.schedule(this);
    }
  }

  private void answerProgressRequest(Quota quota) {
    ProgressRequest request = progressRequest;
    if (request == null) {
      return;
    }
    long through = registry.watches.matchedThrough();
    quota.spend(watches.size());
    if (through < request.appliedIndex || !watches.stream().allMatch(ClientWatch::isSynced)) {
      if (progressRecheck == null) {
        progressRecheck = registry.loop.schedule(this::recheckProgress, PROGRESS_RECHECK_NANOS);
      }
    } else if (reserve(0)) {
      progressRequest = null;
      request.respond.accept(through);
    }
  }

  private void recheckProgress() {
    progressRecheck = null;
    registry.schedule(this);
  }

  /** Reserves memory for a message with events of that size, or pauses until there is some. */
  boolean reserve(long eventBytes) {
    long bytes = MESSAGE_OVERHEAD_BYTES + eventBytes;
    if (!unloaded.isEmpty()) {
      // Anything else would overtake the events. The end of the load resumes the stream.
      boolean sharesLoad = eventBytes > 0 && eventBytes <= ValueLoader.MAX_BYTES_ON_LOOP;
      blocked = !(sharesLoad && allowance.tryReserve(bytes));
      return !blocked;
    }
    if (allowance.tryReserve(bytes)) {
      return true;
    }
    blocked = true;
    allowance.whenAvailable(bytes, this::unblock);
    return false;
  }

  private void unblock() {
    blocked = false;
    registry.schedule(this);
  }

  /** The size of the largest events that {@link #reserve} can ever accept. */
  long maxEventBytes() {
    return registry.service.budget().limits().maxResponseBytes() - MESSAGE_OVERHEAD_BYTES;
  }

  void onDue(ClientWatch watch) {
    if (due.add(watch) && !blocked) {
      registry.enqueue(this);
    }
  }

  void remove(ClientWatch watch) {
    if (watches.remove(watch)) {
      due.remove(watch);
      heapBytes -= watch.heapBytes;
      registry.heapBytes -= watch.heapBytes;
      registry.heap.charge(WatchLimits.BACKLOG_BYTES - watch.heapBytes);
    }
  }

  @Override
  void onRightsChanged() {
    rightsChanged = true;
  }

  @Override
  void onUnavailable(Refusal refusal) {
    if (!listener.waitsForNode()) {
      end(refusal);
    }
  }

  @Override
  void end(Refusal refusal) {
    if (!closed) {
      close();
      listener.ended(refusal);
    }
  }

  @Override
  void fail(RuntimeException failure) {
    if (!closed) {
      close();
      listener.failed(failure);
    }
  }
}
