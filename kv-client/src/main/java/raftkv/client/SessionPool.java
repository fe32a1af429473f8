package raftkv.client;

import com.google.protobuf.MessageLite;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;
import raftkv.client.session.SessionWindow;

/**
 * The sessions of this client. Each write without a given identity gets a sequence number here, or
 * waits until one is free. There is one session, unless more writes may be in flight than fit into
 * its window; a later session is used only when those before it are full.
 *
 * <p>Before the first write a node is asked for its applied index, and the client ids are chosen
 * after that. So each write of a session carries the session's start, and servers cannot mistake
 * the session for one that they have evicted (safety rule 4.4).
 *
 * <p>Owned by the loop.
 */
final class SessionPool {
  /** The servers' default. If they allow less, the windows are narrowed. */
  private static final int SESSION_WINDOW = 128;

  private static final int ID_BYTES = 16;

  /** Smaller responses are not worth a write to acknowledge them. */
  private static final int LARGE_RESPONSE_BYTES = 1 << 10;

  private final Engine engine;
  private final Set<SessionWindow> withLargeResponses = new LinkedHashSet<>();
  private final Deque<PendingRequest<?, ?, ?>> waiting = new ArrayDeque<>();
  private final List<SessionWindow> windows = new ArrayList<>();
  private final IndexQuestion firstStart;
  private boolean closed;

  SessionPool(Engine engine) {
    this.engine = engine;
    // A start of 0 would count as missing, and no session is opened as early as index 1.
    this.firstStart = new IndexQuestion(engine, waiting, index -> openAll(Math.max(1, index)));
  }

  /** Starts a write with a sequence number, now or when one is free. */
  void admit(PendingRequest<?, ?, ?> write) {
    if (closed) {
      write.fail(Contract.closed());
      return;
    }
    if (waiting.size() >= engine.config().maxWaiting()) {
      write.fail(
          new KvException(
              KvException.CLIENT_BUSY,
              Outcome.NOT_APPLIED,
              Recovery.LATER,
              "overloaded: this client's queue is full, with " + waiting.size() + " writes",
              null,
              Map.of()));
      return;
    }
    waiting.add(write);
    startWaiting();
  }

  /** Narrows all windows, because the servers allow each session only that many writes. */
  void narrow(int width) {
    windows.forEach(window -> window.narrow(width));
  }

  /** Opens a session in place of one that the servers evicted, unless that was done already. */
  void replace(SessionWindow evicted, long sessionStart) {
    withLargeResponses.remove(evicted);
    int place = windows.indexOf(evicted);
    if (place >= 0) {
      windows.set(place, open(evicted.width(), sessionStart));
    }
  }

  void onResponse(SessionWindow session, MessageLite response) {
    if (response.getSerializedSize() >= LARGE_RESPONSE_BYTES) {
      withLargeResponses.add(session);
    }
  }

  /**
   * Lets the servers forget the responses that were delivered, since no later write will (ADR 119).
   * The future never fails.
   */
  CompletableFuture<Void> acknowledge() {
    List<Reply<FateResult>> replies = new ArrayList<>();
    for (SessionWindow session : List.copyOf(withLargeResponses)) {
      if (session.hasRoom()) {
        Reply<FateResult> reply = engine.replyWithin(Contract.CLOSE_NANOS / 2);
        engine.launch(Reads.acknowledge(session.open(), session.ackSeq()), CallStyle.UNARY, reply);
        replies.add(reply);
      }
    }
    return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
        .exceptionally(failure -> null);
  }

  /**
   * Gives out no more numbers. To be called before the requests under way are ended: each of them
   * frees its number, and a waiting write would take it and be sent.
   */
  void close() {
    closed = true;
    waiting.clear();
  }

  /** Starts waiting writes, as many as there are free numbers. */
  void startWaiting() {
    if (windows.isEmpty()) {
      firstStart.ask();
      return;
    }
    SessionWindow window = withRoom();
    while (!waiting.isEmpty() && window != null) {
      PendingRequest<?, ?, ?> write = waiting.remove();
      if (write.isUnderWay()) {
        write.beginIn(window);
        window = withRoom();
      }
    }
  }

  private @Nullable SessionWindow withRoom() {
    for (SessionWindow window : windows) {
      if (window.hasRoom()) {
        return window;
      }
    }
    return null;
  }

  private void openAll(long sessionStart) {
    int left = engine.config().maxInFlight();
    while (left > 0) {
      int width = Math.min(left, SESSION_WINDOW);
      windows.add(open(width, sessionStart));
      left -= width;
    }
    startWaiting();
  }

  private SessionWindow open(int width, long sessionStart) {
    byte[] id = new byte[ID_BYTES];
    new SecureRandom().nextBytes(id);
    String clientId = HexFormat.of().formatHex(id);
    engine.trace("new session " + clientId + ", start " + sessionStart);
    return new SessionWindow(clientId, sessionStart, width);
  }
}
