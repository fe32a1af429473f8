package raftkv.client;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.BadRequest;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.channel.ConnectTimeoutException;
import io.grpc.protobuf.StatusProto;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;
import raftkv.client.session.Sighting;

/**
 * Turns the gRPC status of a failed call into a {@link CopyFailure}. Only the details that a node
 * attached are trusted. Without them the outcome of a copy that reached a connection is unknown,
 * whatever the status code is (safety rule 3.4): proxies and the transport use codes of their own.
 */
final class ErrorReader {
  private static final String DOMAIN = "kv.v1";

  /** Reasons that mean NOT_APPLIED by themselves, should a node leave the outcome out. */
  private static final Set<String> NEVER_PROPOSED =
      Set.of(
          "NOT_LEADER",
          "NO_LEADER",
          "NOT_READY",
          "OVERLOADED",
          "PROPOSAL_DROPPED",
          "SEQ_NUM_AHEAD",
          "DISK_FULL",
          "STORE_FULL",
          "NO_TARGET",
          "TRANSFER_FAILED");

  /** The other reasons for which a node may refuse a write without looking at its session. */
  private static final Set<String> BEFORE_THE_SESSION =
      Set.of(
          "TOO_MANY_OPERATIONS",
          "KEY_TOO_LARGE",
          "VALUE_TOO_LARGE",
          "RESPONSE_TOO_LARGE",
          "LEVEL_TOO_LOW",
          "VALUE_DAMAGED",
          "STATE_DIVERGED",
          "TOO_MANY_STREAMS",
          "NOT_PERMITTED");

  /** How gRPC begins its description of a response that is not gRPC. The whole body follows. */
  private static final Pattern HTTP_STATUS = Pattern.compile("HTTP status code ([0-9]{3})");

  private static final String HTTP_STATUS_DETAIL = "http_status";
  private static final String TOO_LARGE = "413";

  /** HTTP's client errors, except for 408 Request Timeout and 429 Too Many Requests. */
  private static final Pattern PERMANENT_HTTP_STATUS = Pattern.compile("4(?!08|29)..");

  private ErrorReader() {}

  /**
   * What is known of a failed call.
   *
   * @param sighting null if the node did not name a leader
   * @param details as the node gave them, by name
   */
  record ParsedError(
      CopyFailure failure, @Nullable Sighting sighting, Map<String, String> details) {
    /** A number from the details; 0 if it is missing. */
    long number(String name) {
      return ErrorReader.number(details, name);
    }

    /** An error that the client itself found. */
    static ParsedError of(CopyFailure failure) {
      return new ParsedError(failure, null, Map.of());
    }

    /** Whether the connection failed, so that no node explained the error. */
    boolean isTransportError() {
      return ErrorReader.isTransportError(failure);
    }

    boolean isTooLargeForProxy() {
      return TOO_LARGE.equals(details.get(HTTP_STATUS_DETAIL));
    }

    boolean hasTlsProblem() {
      return details.containsKey(KvException.TLS_PROBLEM);
    }

    /** The same error with another outcome and recovery. */
    ParsedError with(Outcome outcome, Recovery recovery) {
      CopyFailure other =
          new CopyFailure(
              failure.reason(),
              outcome,
              recovery,
              failure.retryAfterNanos(),
              failure.index(),
              failure.text());
      return new ParsedError(other, sighting, details);
    }

    /**
     * This rejection of a token, for a call that is repeated after a login. Its caller sees it only
     * if the time runs out first, and must not take that for a permanent error.
     */
    ParsedError untilLogin() {
      String text = "needs a new login: " + failure.text();
      return new ParsedError(
          new CopyFailure(KvException.DEADLINE, failure.outcome(), Recovery.LATER, 0, 0, text),
          sighting,
          details);
    }

    /** The exception of a call that is not a write. */
    KvException asException() {
      return new KvException(
          failure.reason(), Outcome.NOT_APPLIED, failure.recovery(), failure.text(), null, details);
    }
  }

  /**
   * Whether NOT_APPLIED is certain to hold for earlier calls with the same id too (safety rule
   * 3.3). Only a node that has looked at the session can say so. With {@code tracks_attempts}, a
   * node also says NOT_APPLIED of a single attempt that it has not proposed.
   */
  static boolean coversEarlierCalls(KvException failure) {
    String reason = failure.reason();
    return reason.equals(KvException.REQUEST_TOO_LARGE)
        || reason.equals("SEQ_NUM_AHEAD")
        || (!NEVER_PROPOSED.contains(reason)
            && !BEFORE_THE_SESSION.contains(reason)
            && !find(failure.details(), "outcome").isEmpty());
  }

  static boolean isTransportError(CopyFailure failure) {
    return failure.reason().equals(CopyFailure.NOT_CONNECTED)
        || failure.reason().equals(CopyFailure.NO_ANSWER);
  }

  /**
   * Reads the error of a call.
   *
   * @param reachedConnection whether gRPC handed the call to a connection
   */
  static ParsedError read(Status status, @Nullable Metadata trailers, boolean reachedConnection) {
    return read(status, details(status, trailers), reachedConnection);
  }

  /** Reads the error with which a node answered one call of a pipeline. */
  static ParsedError read(com.google.rpc.Status error) {
    Status status = Status.fromCodeValue(error.getCode()).withDescription(error.getMessage());
    return read(status, error.getDetailsList(), true);
  }

  /**
   * Reads a made-up error, as the status of a call and as an answer of a pipeline. The first error
   * loads about a hundred classes, which takes as long as an election; so this is done before there
   * is one. On any thread.
   */
  static ParsedError warmUp() {
    ErrorInfo info =
        ErrorInfo.newBuilder()
            .setDomain(DOMAIN)
            .setReason("NOT_READY")
            .putMetadata("outcome", Outcome.NOT_APPLIED.name())
            .putMetadata("term", "1")
            .build();
    com.google.rpc.Status error =
        com.google.rpc.Status.newBuilder()
            .setCode(Status.Code.UNAVAILABLE.value())
            .addDetails(Any.pack(info))
            .addDetails(Any.pack(RetryInfo.getDefaultInstance()))
            .build();
    StatusRuntimeException thrown = StatusProto.toStatusRuntimeException(error);
    read(thrown.getStatus(), thrown.getTrailers(), true);
    return read(error);
  }

  private static ParsedError read(Status status, Iterable<Any> details, boolean reachedConnection) {
    ErrorInfo info = null;
    long retryAfterNanos = 0;
    String field = "";
    try {
      for (Any detail : details) {
        if (detail.is(ErrorInfo.class)) {
          info = detail.unpack(ErrorInfo.class);
        } else if (detail.is(RetryInfo.class)) {
          var delay = detail.unpack(RetryInfo.class).getRetryDelay();
          retryAfterNanos = delay.getSeconds() * 1_000_000_000L + delay.getNanos();
        } else if (detail.is(BadRequest.class)) {
          BadRequest bad = detail.unpack(BadRequest.class);
          field = bad.getFieldViolationsCount() == 0 ? "" : bad.getFieldViolations(0).getField();
        }
      }
    } catch (InvalidProtocolBufferException unreadable) {
      info = null;
    }
    if (info == null || !info.getDomain().equals(DOMAIN)) {
      return withoutDetails(status, reachedConnection);
    }
    Map<String, String> metadata = new TreeMap<>(info.getMetadataMap());
    if (!field.isEmpty()) {
      metadata.putIfAbsent("field", field);
    }
    CopyFailure failure =
        new CopyFailure(
            info.getReason(),
            outcome(status, info.getReason(), metadata),
            recovery(status, info.getReason()),
            Math.max(0, retryAfterNanos),
            firstNumber(metadata, "current_index", "index"),
            text(status));
    return new ParsedError(failure, sighting(metadata), metadata);
  }

  private static Iterable<Any> details(Status status, @Nullable Metadata trailers) {
    com.google.rpc.Status full = StatusProto.fromStatusAndTrailers(status, trailers);
    return full == null ? List.of() : full.getDetailsList();
  }

  /** The error of a request that never reached a connection. */
  static ParsedError notSent(Status status) {
    return withoutDetails(status, false);
  }

  private static ParsedError withoutDetails(Status status, boolean reachedConnection) {
    Matcher http = HTTP_STATUS.matcher(String.valueOf(status.getDescription()));
    if (http.lookingAt()) {
      return ofProxy(status, http.group(1));
    }
    boolean timedOut =
        status.getCode() == Status.Code.DEADLINE_EXCEEDED
            || status.getCause() instanceof ConnectTimeoutException;
    if (!timedOut) {
      CopyFailure failure =
          reachedConnection ? ofConnection(status) : CopyFailure.notSent(text(status));
      return new ParsedError(failure, null, Map.of());
    }
    // The transport's own text has internal terms, and no more information than this.
    CopyFailure late =
        reachedConnection
            ? CopyFailure.lost("timed out waiting for a response")
            : CopyFailure.notSent("timed out while connecting");
    return new ParsedError(late, null, Map.of(KvException.TIMED_OUT, "true"));
  }

  /** An HTTP error page, which no node sends to a gRPC client. */
  private static ParsedError ofProxy(Status status, String httpStatus) {
    String text =
        "a proxy responded with HTTP status "
            + httpStatus
            + (httpStatus.equals(TOO_LARGE)
                ? ": the request exceeds its size limit, such as nginx's client_max_body_size"
                : "");
    CopyFailure failure = ofConnection(status.withDescription(text).withCause(null));
    if (failure.recovery() != Recovery.NONE
        && PERMANENT_HTTP_STATUS.matcher(httpStatus).matches()) {
      failure = CopyFailure.refused(KvException.REFUSED_BY_PROXY, Outcome.UNKNOWN, text);
    }
    return new ParsedError(failure, null, Map.of(HTTP_STATUS_DETAIL, httpStatus));
  }

  /** The codes listed here will not change by a retry, even if no node of ours sent them. */
  private static CopyFailure ofConnection(Status status) {
    CopyFailure lost = CopyFailure.lost(text(status));
    return switch (status.getCode()) {
      case UNIMPLEMENTED,
          INVALID_ARGUMENT,
          RESOURCE_EXHAUSTED,
          PERMISSION_DENIED,
          UNAUTHENTICATED,
          FAILED_PRECONDITION ->
          new CopyFailure(
              status.getCode().name(), Outcome.UNKNOWN, Recovery.NONE, 0, 0, text(status));
      default -> lost;
    };
  }

  private static Recovery recovery(Status status, String reason) {
    Recovery known = Recovery.of(reason);
    // A cluster reaches the level minutes after its last node was replaced.
    boolean isTemporary =
        !reason.equals(KvException.LEVEL_TOO_LOW)
            && (status.getCode() == Status.Code.UNAVAILABLE
                || status.getCode() == Status.Code.DEADLINE_EXCEEDED);
    return known == Recovery.NONE && isTemporary ? Recovery.LATER : known;
  }

  private static Outcome outcome(Status status, String reason, Map<String, String> metadata) {
    String given = find(metadata, "outcome");
    for (Outcome outcome : Outcome.values()) {
      if (outcome.name().equals(given)) {
        return outcome;
      }
    }
    boolean neverProposed =
        status.getCode() == Status.Code.INVALID_ARGUMENT || NEVER_PROPOSED.contains(reason);
    return neverProposed ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
  }

  private static @Nullable Sighting sighting(Map<String, String> metadata) {
    long term = number(metadata, "term");
    if (term == 0) {
      return null;
    }
    return new Sighting(
        (int) number(metadata, "node_id"),
        term,
        (int) number(metadata, "leader_id"),
        find(metadata, "leader_endpoint"));
  }

  private static long firstNumber(Map<String, String> metadata, String name, String otherName) {
    long first = number(metadata, name);
    return first != 0 ? first : number(metadata, otherName);
  }

  private static long number(Map<String, String> metadata, String name) {
    // Most details are absent, and an exception for each would cost more than the request.
    String text = find(metadata, name);
    try {
      return text.isEmpty() ? 0 : Long.parseLong(text);
    } catch (NumberFormatException notANumber) {
      return 0;
    }
  }

  /** Finds a detail by its name, written leader_id or leaderId. */
  private static String find(Map<String, String> metadata, String name) {
    String exact = metadata.get(name);
    if (exact != null) {
      return exact;
    }
    String plain = name.replace("_", "");
    for (Map.Entry<String, String> entry : metadata.entrySet()) {
      if (entry.getKey().replace("_", "").toLowerCase(Locale.ROOT).equals(plain)) {
        return entry.getValue();
      }
    }
    return "";
  }

  /** The innermost reason, which names the certificate at fault. */
  private static Throwable innermost(Throwable failure) {
    Throwable found = failure;
    while (found.getCause() != null) {
      found = found.getCause();
    }
    return found;
  }

  private static String text(Status status) {
    String description = status.getDescription();
    Throwable cause = status.getCause();
    if (cause instanceof SSLException) {
      return "TLS: " + innermost(cause).getMessage();
    }
    if (cause != null && cause.getMessage() != null) {
      return cause.getMessage();
    }
    return description == null ? status.getCode().name() : description;
  }
}
