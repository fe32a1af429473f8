package raftkv.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.client.ErrorReader.ParsedError;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;

/**
 * Holds the client's token. All calls that need a new one wait for the same {@link LoginRound}.
 *
 * <pre>
 *   needed --a call waits--&gt; logging in --token, or authentication is off--&gt; done
 *     ^                          |                                            |
 *     '---- the waiters fail ----'                                            |
 *     '------------------------- a node rejects the token --------------------'
 * </pre>
 *
 * <p>Without credentials, a login is never needed. Owned by the loop, except for {@link #token}.
 */
final class Login {
  /** Logins for one call. More than one helps if the password changes again, or a node lags. */
  static final int MAX_RENEWALS = 3;

  private static final ParsedError TIMED_OUT =
      new ParsedError(
          new CopyFailure(
              CopyFailure.NO_ANSWER,
              Outcome.NOT_APPLIED,
              Recovery.ELSEWHERE,
              0,
              0,
              "timed out while logging in"),
          null,
          Map.of(KvException.TIMED_OUT, "true"));

  /** Whether a rejected password may be followed by another one. */
  final boolean canPasswordChange;

  private final Engine engine;
  private final @Nullable LoginRound round;
  private final SharedTimer deadlines;
  private final List<Waiter> waiters = new ArrayList<>();
  private volatile Token token = Token.NONE;
  private boolean needed;
  private boolean inFlight;

  private record Waiter(long deadlineNanos, Runnable ready, Consumer<ParsedError> failed) {}

  Login(Engine engine, @Nullable Credentials credentials) {
    this.engine = engine;
    this.round =
        credentials == null ? null : new LoginRound(engine, credentials, this::succeed, this::fail);
    this.deadlines = new SharedTimer(engine.loop(), this::failOverdue);
    this.needed = credentials != null;
    this.canPasswordChange = credentials != null && !credentials.isFixed();
  }

  private boolean hasCredentials() {
    return round != null;
  }

  Token token() {
    return token;
  }

  /** Whether calls have to wait for a login. */
  boolean isNeeded() {
    return needed;
  }

  /**
   * Runs {@code ready} once there is a token, immediately if no login is needed. Otherwise {@code
   * failed} gets an error with the outcome NOT_APPLIED, by the deadline but never immediately.
   *
   * @param first the node to try first, if this starts a login
   */
  void whenReady(Endpoint first, long deadlineNanos, Runnable ready, Consumer<ParsedError> failed) {
    LoginRound next = round;
    if (!needed || next == null) {
      ready.run();
      return;
    }
    waiters.add(new Waiter(deadlineNanos, ready, failed));
    deadlines.fireBy(deadlineNanos);
    if (!inFlight) {
      inFlight = true;
      engine.loop().executeIfOpen(() -> next.start(first));
    }
  }

  /** The client has left an endpoint for another, or for a new connection of the same. */
  void onMove(Endpoint from, Endpoint to) {
    if (round != null) {
      round.onMove(from, to);
    }
  }

  private void succeed(Token issued) {
    token = issued;
    needed = false;
    takeWaiters().forEach(waiter -> waiter.ready.run());
  }

  private void fail(ParsedError error) {
    takeWaiters().forEach(waiter -> waiter.failed.accept(error));
  }

  private List<Waiter> takeWaiters() {
    inFlight = false;
    List<Waiter> all = List.copyOf(waiters);
    waiters.clear();
    return all;
  }

  private long failOverdue(long now) {
    List<Waiter> overdue = waiters.stream().filter(each -> now - each.deadlineNanos >= 0).toList();
    waiters.removeIf(each -> now - each.deadlineNanos >= 0);
    ParsedError cause = round == null ? null : round.bestError();
    overdue.forEach(waiter -> waiter.failed.accept(cause == null ? TIMED_OUT : cause));
    return waiters.stream()
        .mapToLong(waiter -> waiter.deadlineNanos - now)
        .min()
        .orElse(SharedTimer.NEVER);
  }

  /** Fails the calls that still wait. */
  void close() {
    String text = "the client was closed";
    fail(ParsedError.of(CopyFailure.refused(KvException.CLOSED, Outcome.NOT_APPLIED, text)));
  }

  /** Returns the state that one request or stream keeps about its logins. */
  Renewals renewals() {
    return new Renewals();
  }

  /** Limits the logins of one request or stream to {@link #MAX_RENEWALS}. */
  final class Renewals {
    private @Nullable Token lastRejected;
    private int count;

    /**
     * Discards the token if the error suggests that a login would help, and returns whether to
     * retry. That includes a denial without a token: authentication may have been enabled since,
     * and the node went by the client's certificate.
     *
     * @param sent the token of the failed call
     */
    boolean renewAfter(Token sent, String reason) {
      boolean denied =
          reason.equals(KvException.PERMISSION_DENIED) || reason.equals(KvException.NOT_PERMITTED);
      boolean mayHelp = reason.equals(KvException.UNAUTHENTICATED) || (denied && sent.isEmpty());
      if (!hasCredentials() || !mayHelp) {
        return false;
      }
      if (sent != lastRejected) {
        lastRejected = sent;
        count++;
      }
      needed |= sent == token;
      return count <= MAX_RENEWALS;
    }
  }
}
