package raftkv.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Recovery;
import raftkv.client.session.RetryPolicy;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;

/**
 * Follows the changes of some keys. When its stream ends, the watch continues at the next endpoint,
 * as often as necessary. When its node no longer serves, its {@link Endpoint} moves it.
 *
 * <pre>
 *   a message                          the receiver
 *   follows the one before             gets its events, once it has asked for them
 *   leaves a gap, or repeats           nothing: the next node is asked from the same place
 *   comes from another cluster         fails
 *   the end of a stream
 *   refused for good, such as          fails
 *   COMPACTED
 *   its token was rejected             nothing: a login, then the next node
 *   any other                          nothing: the next node
 * </pre>
 *
 * <p>A watch that gets no message at all within the client's timeout fails as well. Owned by the
 * loop. Whoever starts a watch also cancels it when the client closes.
 */
final class ResumingWatch implements Endpoint.Movable {
  /** Nodes send a message at least every 5 s. */
  static final long SILENCE_NANOS = 15_000_000_000L;

  static final String TOO_MANY_STREAMS = "TOO_MANY_STREAMS";

  private final Engine engine;
  private final WatchRequest selection;
  private final Receiver receiver;
  private final WatchCursor cursor;
  private Login.Renewals renewals;
  private ErrorReader.@Nullable ParsedError tlsError;
  private long startNanos;
  private int endpoint;
  private int failures;
  private boolean heard;
  private boolean ended;
  private @Nullable Stream stream;

  /** For the stream's silence, or the pause before the next stream. It holds the receiver. */
  private Runnable cancelTimer = () -> {};

  /** A batch that the receiver has not asked for. No other one is fetched until then. */
  private @Nullable WatchBatch ready;

  private long wanted;
  private long progressIndex;

  /** Who is told of the changes, on the loop. */
  interface Receiver {
    /** A node has answered: later changes will be told. */
    default void begun() {}

    /** Some keys changed. */
    void changed(WatchBatch batch);

    /** No key changed between the last batch and this index. */
    default void progressed(long index) {}

    /** Whether a watch that has begun keeps trying, rather than fails, while all nodes are full. */
    default boolean waitsForRoom() {
      return true;
    }

    /** The watch has ended. */
    void failed(KvException why);
  }

  ResumingWatch(Engine engine, KeyRange keys, WatchOptions options, Receiver receiver) {
    this(engine, keys, options, 0, receiver);
  }

  /** Creates a watch for a {@link History} that ends at an index; 0 for an ordinary one. */
  ResumingWatch(
      Engine engine, KeyRange keys, WatchOptions options, long lastIndex, Receiver receiver) {
    this.engine = engine;
    this.selection = selection(keys, options);
    this.receiver = receiver;
    this.cursor = new WatchCursor(options.fromIndex(), lastIndex);
    this.progressIndex = lastIndex;
    this.renewals = engine.login().renewals();
  }

  /** Makes the watch fail at nodes of any other cluster. Call it before the start. */
  void expectCluster(String clusterId) {
    cursor.expectCluster(clusterId);
  }

  /**
   * Asks for a message as soon as the watch has reached an index. Only a new stream can ask, so an
   * open one is replaced, preferably by one to the leader.
   */
  void requestProgress(long index) {
    progressIndex = index;
    moveTo(engine.leaders().target());
  }

  /** Replaces the open stream, if there is one, by a stream on that endpoint's connection. */
  @Override
  public void moveTo(int target) {
    if (stream != null) {
      closeStream();
      endpoint = target;
      open();
    }
  }

  /** Begins the watch. The receiver is never called directly. */
  void start() {
    engine.loop().executeIfOpen(this::begin);
  }

  private void begin() {
    if (ended) {
      return;
    }
    startNanos = engine.loop().nowNanos();
    endpoint = engine.leaders().target();
    open();
  }

  /** The receiver can take more batches. */
  void request(long batches) {
    wanted = wanted + batches < 0 ? Long.MAX_VALUE : wanted + batches;
    deliver();
  }

  /** Ends the watch. The receiver is told nothing more. */
  void cancel() {
    ended = true;
    closeStream();
  }

  private void fail(KvException why) {
    if (!ended) {
      cancel();
      receiver.failed(why);
    }
  }

  private void open() {
    if (!ended) {
      long deadlineNanos = engine.loop().nowNanos() + engine.config().timeout().toNanos();
      engine.node(endpoint).use();
      engine.login().whenReady(engine.node(endpoint), deadlineNanos, this::openStream, this::onEnd);
    }
  }

  private void openStream() {
    if (ended) {
      return;
    }
    cursor.restart();
    Stream next = new Stream();
    // Set before the start, because a callback may come during the start.
    stream = next;
    next.source.add(this);
    engine.trace("Watch from " + cursor.nextIndex() + " to " + engine.node(endpoint));
    next.start();
  }

  private void closeStream() {
    cancelTimer.run();
    Stream open = stream;
    stream = null;
    if (open != null) {
      open.source.remove(this);
      open.call.cancel("the client needs no more changes", null);
    }
  }

  private WatchRequest message() {
    return selection.toBuilder()
        .setFromIndex(cursor.nextIndex())
        .setProgressIndex(progressIndex)
        .setClusterId(cursor.clusterId())
        .build();
  }

  /** Builds the fixed part of a watch's request, which checks the arguments. */
  static WatchRequest selection(KeyRange keys, WatchOptions options) {
    WatchRequest.Builder request =
        WatchRequest.newBuilder().setWithPrevious(options.previous() == Previous.RETURNED);
    KeyFields.setKeys(
        keys,
        request::setKey,
        request::setPrefix,
        request::setFrom,
        request::setTo,
        request::setBinaryKeys);
    return request.build();
  }

  private void take(WatchResponse message) {
    if (!cursor.isSameCluster(message)) {
      fail(
          KvException.permanent(
              KvException.CLUSTER_MISMATCH,
              "the nodes belong to different clusters: list the keys again"));
      return;
    }
    if (!cursor.follows(message)) {
      resume("its changes do not follow those before", 0);
      return;
    }
    if (!heard) {
      heard = true;
      receiver.begun();
    }
    failures = 0;
    renewals = engine.login().renewals();
    ready = cursor.take(message);
    boolean isMark = message.getEventsCount() == 0 && ready == null;
    if (isMark) {
      receiver.progressed(cursor.nextIndex() - 1);
    }
    deliver();
  }

  private void deliver() {
    while (!ended && ready != null && wanted > 0) {
      WatchBatch batch = ready;
      ready = null;
      wanted--;
      receiver.changed(batch);
    }
    Stream open = stream;
    if (ready == null && open != null) {
      open.ask();
    }
  }

  private void onEnd(ErrorReader.ParsedError error) {
    if (ended) {
      return;
    }
    CopyFailure why = error.failure();
    tlsError = error.hasTlsProblem() ? error : tlsError;
    boolean tooLate =
        !heard && engine.loop().nowNanos() - startNanos >= engine.config().timeout().toNanos();
    if (tooLate || (why.recovery() == Recovery.NONE && !anotherNodeMayAccept(why))) {
      fail((tlsError != null && error.isTransportError() ? tlsError : error).asException());
    } else {
      // A node that is stopping asks for a delay, which is no reason to keep the others waiting.
      boolean atOnce = why.recovery() == Recovery.ELSEWHERE && hasUntriedNodes();
      resume(why.reason() + ", " + why.text(), atOnce ? 0 : why.retryAfterNanos());
    }
  }

  /**
   * A node that has just started may not have applied the entry that raised the level. So the
   * others are asked too; and a cluster that had the level keeps it. The limit on streams is per
   * node, and a watch that has begun waits for a node with room.
   */
  private boolean anotherNodeMayAccept(CopyFailure why) {
    boolean waits = heard && (receiver.waitsForRoom() || !why.reason().equals(TOO_MANY_STREAMS));
    return dependsOnNode(why) && (waits || hasUntriedNodes());
  }

  private static boolean dependsOnNode(CopyFailure why) {
    return why.reason().equals(KvException.LEVEL_TOO_LOW) || why.reason().equals(TOO_MANY_STREAMS);
  }

  private boolean hasUntriedNodes() {
    return failures < engine.leaders().size() - 1;
  }

  /** Goes on at the next node; after a round of all nodes, with a pause. */
  private void resume(String why, long pauseNanos) {
    engine.trace(engine.node(endpoint) + ": the watch ended: " + why);
    closeStream();
    endpoint = engine.leaders().following(endpoint);
    failures++;
    RetryPolicy policy = engine.config().policy();
    int rounds = failures / engine.leaders().size();
    long pause =
        rounds == 0
            ? 0
            : Math.min(policy.maxBackoffNanos(), policy.minBackoffNanos() << Math.min(rounds, 16));
    cancelTimer = engine.loop().schedule(this::open, Math.max(pause, pauseNanos));
  }

  /** One call to one node. Brings gRPC's callbacks to the loop. */
  private final class Stream extends ClientCall.Listener<WatchResponse> {
    private final NodeChannel.ConnectionTracer tracer = new NodeChannel.ConnectionTracer();
    private final Endpoint source = engine.node(endpoint);
    private final NodeChannel node = source.connection();
    private final Token token = engine.login().token();
    private final ClientCall<WatchRequest, WatchResponse> call =
        node.newCall(KvServiceGrpc.getWatchMethod(), CallOptions.DEFAULT, tracer);
    private boolean asked;
    private long askedNanos;

    void start() {
      call.start(this, token.headers());
      if (ready == null) {
        ask();
      }
      call.sendMessage(message());
      call.halfClose();
      checkSilence();
    }

    void ask() {
      if (!asked) {
        asked = true;
        askedNanos = engine.loop().nowNanos();
        call.request(1);
      }
    }

    private void checkSilence() {
      if (stream != this) {
        return;
      }
      long silence = asked ? engine.loop().nowNanos() - askedNanos : 0;
      if (silence >= SILENCE_NANOS) {
        onLost();
      } else {
        cancelTimer = engine.loop().schedule(this::checkSilence, SILENCE_NANOS - silence);
      }
    }

    private void onError(ErrorReader.ParsedError error) {
      engine.learn(endpoint, node, error);
      if (heard && dependsOnNode(error.failure()) && !hasUntriedNodes() && source.isCurrent(node)) {
        source.tryAnotherNode();
      }
      onEnd(renewals.renewAfter(token, error.failure().reason()) ? error.untilLogin() : error);
    }

    private void onLost() {
      onEnd(ErrorReader.read(Status.DEADLINE_EXCEEDED, null, true));
    }

    @Override
    public void onMessage(WatchResponse message) {
      // Never directly: a message may come while another one is being delivered.
      engine
          .loop()
          .executeIfOpen(() -> {
            if (stream == this) {
              asked = false;
              engine.learn(endpoint, node, message.getHeader());
              take(message);
            }
          });
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      engine
          .loop()
          .executeIfOpen(() -> {
            if (stream == this) {
              onError(node.errorOf(status, trailers, tracer));
            }
          });
    }
  }
}
