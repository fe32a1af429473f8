package raftkv.api;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.NodeHeader;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.raft.Check;

/**
 * Translates refusals to gRPC errors: a status code, the reason and details. All status codes of
 * the services are here.
 *
 * <p>An error of a write names its outcome: NOT_APPLIED (certain), APPLIED or UNKNOWN.
 */
public final class Errors {
  private static final long PAUSE_NANOS = 100_000_000L;

  private final Endpoints endpoints;
  private final long electionNanos;
  private final RefusalLog log;

  /**
   * Creates the translation of one node.
   *
   * @param electionNanos the approximate duration of an election: the retry delay without a leader
   * @param log gets the faults of this program
   */
  Errors(Endpoints endpoints, long electionNanos, RefusalLog log) {
    this.endpoints = endpoints;
    this.electionNanos = electionNanos;
    this.log = log;
  }

  /** The error of a call whose handler has thrown. */
  public StatusRuntimeException ofFailure(RuntimeException thrown) {
    if (thrown instanceof InvalidRequest invalid) {
      return invalid(invalid);
    }
    return thrown instanceof StatusRuntimeException status ? status : fault(thrown);
  }

  /** The error of a call that cannot be answered because of a fault of this program. */
  private StatusRuntimeException fault(RuntimeException fault) {
    log.fault(fault);
    return new ErrorStatus(Code.INTERNAL, "INTERNAL", "internal error; see the node's log")
        .with("outcome", "UNKNOWN")
        .build();
  }

  /** The error of a malformed request. */
  public StatusRuntimeException invalid(InvalidRequest invalid) {
    return new ErrorStatus(Code.INVALID_ARGUMENT, invalid.reason(), invalid.sentence())
        .with("outcome", "NOT_APPLIED")
        .field(invalid.field())
        .build();
  }

  /** The error of bytes that cannot be parsed. Nothing was done. */
  public StatusRuntimeException malformed(String fault) {
    return unreadable(Status.INTERNAL.withDescription(fault), false);
  }

  /**
   * The error of a message that gRPC rejected: it is too large or cannot be parsed.
   *
   * @param othersUndecided true if earlier messages of the same call are in progress
   */
  StatusRuntimeException unreadable(Status fault, boolean othersUndecided) {
    boolean tooLarge = fault.getCode() == Code.RESOURCE_EXHAUSTED;
    ErrorStatus status =
        tooLarge
            ? new ErrorStatus(
                Code.RESOURCE_EXHAUSTED,
                "MESSAGE_TOO_LARGE",
                String.valueOf(fault.getDescription()))
            : new ErrorStatus(
                Code.INVALID_ARGUMENT,
                "MALFORMED_MESSAGE",
                "cannot parse the request (strings must be valid UTF-8): "
                    + fault.getDescription());
    return status
        .with("outcome", othersUndecided ? "UNKNOWN" : "NOT_APPLIED")
        .field("request")
        .build();
  }

  /**
   * The error of a call above a limit of the transport. No handler has seen it, so a request of the
   * native API may be the retry of an applied write, and gets no outcome. With UNKNOWN, kv-client
   * would stop retrying requests without an id; without an outcome, it knows that this attempt
   * failed.
   */
  StatusRuntimeException overloaded(String limit, MethodDescriptor<?, ?> method) {
    ErrorStatus status = status(Refusal.overloaded(limit));
    boolean mayBeRetry = KvServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
    return (mayBeRetry ? status : status.with("outcome", "NOT_APPLIED")).build();
  }

  /** The error of a request that was not parsed. It gets no outcome, for the same reason. */
  public StatusRuntimeException ofUnparsed(Refusal refusal) {
    return status(refusal).build();
  }

  /**
   * The error of a long-lived call above the limit.
   *
   * @param shouldResume whether etcd's clients should resume it, which they do after UNAVAILABLE
   */
  public static StatusRuntimeException tooManyStreams(String limit, boolean shouldResume) {
    String message = "too many streams and lock waiters: " + limit;
    Code code = shouldResume ? Code.UNAVAILABLE : Code.RESOURCE_EXHAUSTED;
    return new ErrorStatus(code, "TOO_MANY_STREAMS", message)
        .with("outcome", "NOT_APPLIED")
        .build();
  }

  /** Where the errors that a client gets are recorded. */
  public RefusalLog log() {
    return log;
  }

  /** The error of a call that this caller may not make. */
  StatusRuntimeException notPermitted(String sentence) {
    return new ErrorStatus(Code.PERMISSION_DENIED, "NOT_PERMITTED", sentence)
        .with("outcome", "NOT_APPLIED")
        .build();
  }

  /** The error of an unknown method. */
  StatusRuntimeException unknownMethod(String method) {
    return new ErrorStatus(Code.UNIMPLEMENTED, "METHOD_UNKNOWN", "unknown method " + method)
        .with("outcome", "NOT_APPLIED")
        .build();
  }

  /** The error of a refused write. */
  public StatusRuntimeException ofWrite(Refusal refusal, Supplier<NodeHeader> header) {
    return from(header, refusal, status(refusal).with("outcome", refusal.fate().name()));
  }

  /** The error that a write got earlier. */
  public com.google.rpc.Status stored(Refusal refusal) {
    StatusRuntimeException thrown = status(refusal).with("outcome", refusal.fate().name()).build();
    return Check.present(StatusProto.fromThrowable(thrown), "an error has a status");
  }

  /** The error of any other refused request. */
  public StatusRuntimeException of(Refusal refusal, Supplier<NodeHeader> header) {
    return from(header, refusal, status(refusal));
  }

  /** Adds the node's header. OVERLOADED has none, whether a guard or the node raises it. */
  private StatusRuntimeException from(
      Supplier<NodeHeader> header, Refusal refusal, ErrorStatus status) {
    boolean known = refusal.reason() != Reason.OVERLOADED;
    return (known ? status.from(header.get(), endpoints) : status).build();
  }

  private ErrorStatus status(Refusal refusal) {
    ErrorStatus status =
        new ErrorStatus(code(refusal), refusal.reason().name(), refusal.sentence());
    for (Map.Entry<String, String> detail : refusal.details().entrySet()) {
      String name = detail.getKey().equals("number") ? nameOfNumber(refusal) : detail.getKey();
      if (name != null) {
        status.with(name, detail.getValue());
      }
    }
    if (!refusal.field().isEmpty()) {
      status.field(refusal.field());
    }
    return switch (refusal.reason().retry()) {
      case AT_ONCE -> status.retryAfter(0);
      case AFTER_ELECTION -> status.retryAfter(electionNanos);
      case AFTER_PAUSE -> status.pushback(PAUSE_NANOS);
      case UNSAID -> status;
    };
  }

  /** Returns what the number of a rejected command is called here; null if it means nothing. */
  private static @Nullable String nameOfNumber(Refusal refusal) {
    return switch (refusal.reason()) {
      case COMPACTED -> "oldest_index";
      case FUTURE_INDEX -> "current_index";
      case LEASE_NOT_FOUND, LEASE_EXISTS -> "lease_id";
      case ANSWER_TOO_LARGE -> "size_bytes";
      case TOO_MANY_OPERATIONS, TOO_MANY_KEYS, TOO_MANY_LEASES, LEASE_FULL -> "max";
      default -> null;
    };
  }

  // Kept whole: one table, in which a missing reason fails to compile.
  private static Code code(Refusal refusal) {
    return switch (refusal.reason()) {
      case NOT_LEADER,
          NO_LEADER,
          NOT_READY,
          OVERLOADED,
          PROPOSAL_DROPPED,
          TOO_STALE,
          TRANSFER_FAILED,
          CHANGE_IN_PROGRESS,
          LEVEL_TOO_LOW ->
          Code.UNAVAILABLE;
      case UNAUTHENTICATED -> Code.UNAUTHENTICATED;
      case PERMISSION_DENIED -> Code.PERMISSION_DENIED;
      case MEMBERS_CHANGED -> Code.ABORTED;
      case MEMBER_EXISTS, ADDRESS_IN_USE -> Code.ALREADY_EXISTS;
      case DISK_FULL,
          STORE_FULL,
          MESSAGE_TOO_LARGE,
          TOO_MANY_LEASES,
          LEASE_FULL,
          RESPONSE_TOO_LARGE ->
          Code.RESOURCE_EXHAUSTED;
      case STATE_DIVERGED, VALUE_DAMAGED -> Code.DATA_LOSS;
      case FUTURE_INDEX, COMPACTED -> Code.OUT_OF_RANGE;
      case LEASE_NOT_FOUND, KEY_NOT_FOUND, MEMBER_NOT_FOUND -> Code.NOT_FOUND;
      case INVALID_REQUEST,
          KEY_TOO_LARGE,
          VALUE_TOO_LARGE,
          SEQ_NUM_REUSED,
          WRONG_SESSION_KIND,
          DUPLICATE_KEY,
          TOO_MANY_OPERATIONS,
          TOO_MANY_KEYS,
          ANSWER_TOO_LARGE ->
          Code.INVALID_ARGUMENT;
      case NO_TARGET,
          AUTH_CHANGE_REFUSED,
          MEMBER_UNREACHABLE,
          MEMBER_UNFIT,
          MEMBER_NOT_CAUGHT_UP,
          QUORUM_AT_RISK,
          LAST_VOTER,
          LEASE_EXISTS,
          SEQ_NUM_TOO_OLD,
          SEQ_NUM_AHEAD,
          SESSION_EXPIRED,
          ANSWER_FORGOTTEN,
          CANCELLED_BY_CLIENT ->
          Code.FAILED_PRECONDITION;
      case OUTCOME_UNKNOWN -> codeOfUnknown(refusal);
    };
  }

  /**
   * Returns UNAVAILABLE only for writes with an identity: retry policies repeat such calls without
   * asking.
   */
  private static Code codeOfUnknown(Refusal refusal) {
    if (Refusal.Cause.DEADLINE.name().equals(refusal.details().get("cause"))) {
      return Code.DEADLINE_EXCEEDED;
    }
    return "true".equals(refusal.details().get("retrySafe")) ? Code.UNAVAILABLE : Code.UNKNOWN;
  }
}
