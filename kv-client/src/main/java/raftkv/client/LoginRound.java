package raftkv.client;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.client.ErrorReader.ParsedError;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.AuthenticateRequest;
import raftkv.proto.etcd.AuthenticateResponse;

/**
 * Exchanges the password for a token. A round tries each endpoint at most once, one at a time; the
 * calls that wait for it decide whether there is another. Owned by the loop.
 */
final class LoginRound {
  // etcd's API identifies errors by their messages.
  private static final String NOT_ENABLED = "etcdserver: authentication is not enabled";
  private static final String WRONG_PASSWORD =
      "etcdserver: authentication failed, invalid user ID or password";

  private static final long MIN_TIMEOUT_NANOS = 1_000_000_000L;
  private static final long MAX_TIMEOUT_NANOS = 5_000_000_000L;

  /** How long a rejected password is not sent again. Nodes throttle repeated failures. */
  private static final long REJECTION_NANOS = 1_000_000_000L;

  private final Engine engine;
  private final Credentials credentials;
  private final Consumer<Token> succeeded;
  private final Consumer<ParsedError> failed;
  private final Deque<Endpoint> untried = new ArrayDeque<>();
  private AuthenticateRequest request = AuthenticateRequest.getDefaultInstance();
  private @Nullable ParsedError bestError;
  private @Nullable Rejection rejection;
  private @Nullable Attempt inFlight;

  private record Rejection(AuthenticateRequest request, ParsedError error, long untilNanos) {}

  LoginRound(
      Engine engine,
      Credentials credentials,
      Consumer<Token> succeeded,
      Consumer<ParsedError> failed) {
    this.engine = engine;
    this.credentials = credentials;
    this.succeeded = succeeded;
    this.failed = failed;
  }

  /** The most informative error of the current round; null before the first. */
  @Nullable ParsedError bestError() {
    return bestError;
  }

  /** Starts a round. The previous one must have ended. */
  void start(Endpoint first) {
    bestError = null;
    Throwable unavailable = engine.contract().call(this::buildRequest);
    if (unavailable != null) {
      failed.accept(loginFailed("cannot get the password: " + unavailable.getMessage()));
      return;
    }
    Rejection known = rejection;
    if (known != null
        && known.request.equals(request)
        && engine.loop().nowNanos() - known.untilNanos < 0) {
      failed.accept(known.error);
      return;
    }
    untried.clear();
    untried.add(first);
    engine.nodesInUse().stream().filter(node -> node != first).forEach(untried::add);
    tryNext();
  }

  private void buildRequest() {
    String password = Objects.requireNonNull(credentials.password().get(), "it is null");
    request =
        AuthenticateRequest.newBuilder().setName(credentials.user()).setPassword(password).build();
  }

  private void tryNext() {
    sendTo(untried.remove());
  }

  /** Repeats a login that waits on a connection which the client has left. */
  void onMove(Endpoint from, Endpoint to) {
    if (inFlight != null && inFlight.node == from) {
      untried.remove(to);
      sendTo(to);
    }
  }

  /** A node gets half of a request's time, so that a silent one leaves enough for the next. */
  private void sendTo(Endpoint node) {
    long half = engine.config().timeout().toNanos() / 2;
    long timeoutNanos = Math.max(MIN_TIMEOUT_NANOS, Math.min(half, MAX_TIMEOUT_NANOS));
    engine.trace("logging in as '" + credentials.user() + "' at " + node);
    Attempt attempt = new Attempt(node);
    inFlight = attempt;
    node.connection()
        .call(AuthGrpc.getAuthenticateMethod(), request, Token.NONE, timeoutNanos, attempt);
  }

  private void onError(ParsedError error) {
    CopyFailure failure = error.failure();
    engine.trace("login: " + failure.reason() + ", " + failure.text());
    if (failure.text().equals(NOT_ENABLED)) {
      succeeded.accept(new Token(""));
    } else if (failure.text().equals(WRONG_PASSWORD)) {
      ParsedError wrong = loginFailed("wrong user name or password");
      rejection = new Rejection(request, wrong, engine.loop().nowNanos() + REJECTION_NANOS);
      failed.accept(wrong);
    } else if (failure.recovery() == Recovery.NONE) {
      failed.accept(forWaiters(error));
    } else {
      ParsedError best = forWaiters(error);
      best = bestError != null && rank(bestError) > rank(best) ? bestError : best;
      bestError = best;
      if (untried.isEmpty()) {
        failed.accept(best);
      } else {
        tryNext();
      }
    }
  }

  /** A node's own error says more than a TLS problem, and that more than a closed port. */
  private static int rank(ParsedError error) {
    return !error.isTransportError() ? 2 : error.hasTlsProblem() ? 1 : 0;
  }

  /** The waiting calls were not sent, and the error may be from another node than theirs. */
  private ParsedError forWaiters(ParsedError error) {
    CopyFailure why = error.failure();
    String text = error.isTransportError() ? why.text() : prefix() + why.text();
    return new ParsedError(
        new CopyFailure(
            why.reason(), Outcome.NOT_APPLIED, why.recovery(), why.retryAfterNanos(), 0, text),
        null,
        error.details());
  }

  private ParsedError loginFailed(String why) {
    return ParsedError.of(
        CopyFailure.refused(KvException.AUTH_FAILED, Outcome.NOT_APPLIED, prefix() + why));
  }

  private String prefix() {
    return "cannot log in as '" + credentials.user() + "': ";
  }

  /** One call. Its end is ignored if another has replaced it. */
  private final class Attempt implements ResponseCallback<AuthenticateResponse> {
    private final Endpoint node;

    Attempt(Endpoint node) {
      this.node = node;
    }

    @Override
    public void onAnswer(AuthenticateResponse response) {
      end(() -> succeeded.accept(new Token(response.getToken())));
    }

    @Override
    public void onFailure(ParsedError error) {
      end(() -> onError(error));
    }

    private void end(Runnable reaction) {
      engine
          .loop()
          .executeIfOpen(() -> {
            if (inFlight == this) {
              inFlight = null;
              reaction.run();
            }
          });
    }
  }
}
