package raftkv.api.etcd;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import raftkv.api.ErrorStatus;
import raftkv.errors.Refusal;
import raftkv.node.contract.Condition;
import raftkv.service.auth.AuthRefusals;

/** Errors in etcd's words. Programs compare code and text, so neither may differ. */
enum EtcdErrors {
  EMPTY_KEY(Code.INVALID_ARGUMENT, "key is not provided"),
  VALUE_PROVIDED(Code.INVALID_ARGUMENT, "value is provided"),
  LEASE_PROVIDED(Code.INVALID_ARGUMENT, "lease is provided"),
  KEY_NOT_FOUND(Code.INVALID_ARGUMENT, "key not found"),
  TOO_MANY_OPS(Code.INVALID_ARGUMENT, "too many operations in txn request"),
  DUPLICATE_KEY(Code.INVALID_ARGUMENT, "duplicate key given in txn request"),
  BAD_SORT(Code.INVALID_ARGUMENT, "invalid sort option"),
  TOO_LARGE(Code.INVALID_ARGUMENT, "request is too large"),
  COMPACTED(Code.OUT_OF_RANGE, "mvcc: required revision has been compacted"),
  FUTURE_REVISION(Code.OUT_OF_RANGE, "mvcc: required revision is a future revision"),
  NO_SPACE(Code.RESOURCE_EXHAUSTED, "mvcc: database space exceeded"),
  LEASE_NOT_FOUND(Code.NOT_FOUND, "requested lease not found"),
  LEASE_EXISTS(Code.FAILED_PRECONDITION, "lease already exists"),
  TTL_TOO_LARGE(Code.OUT_OF_RANGE, "too large lease TTL"),
  TOO_MANY_REQUESTS(Code.RESOURCE_EXHAUSTED, "too many requests"),
  NO_LEADER(Code.UNAVAILABLE, "no leader"),
  /** Not one of etcd's, which accepts no clients while it starts. */
  STARTING(Code.UNAVAILABLE, "server is starting"),
  STOPPED(Code.UNAVAILABLE, "server stopped"),
  LEADER_CHANGED(Code.UNAVAILABLE, "leader changed"),
  TIMED_OUT(Code.UNAVAILABLE, "request timed out"),
  CORRUPT(Code.DATA_LOSS, "corrupt cluster"),
  NOT_CAPABLE(Code.UNAVAILABLE, "not capable"),
  AUTH_NOT_ENABLED(Code.FAILED_PRECONDITION, "authentication is not enabled"),
  AUTH_FAILED(Code.INVALID_ARGUMENT, "authentication failed, invalid user ID or password"),
  INVALID_TOKEN(Code.UNAUTHENTICATED, "invalid auth token"),
  PERMISSION_DENIED(Code.PERMISSION_DENIED, "permission denied"),
  PERMISSION_NOT_GIVEN(Code.INVALID_ARGUMENT, "permission not given"),
  INVALID_AUTH_MANAGEMENT(Code.INVALID_ARGUMENT, "invalid auth management"),
  USER_EMPTY(Code.INVALID_ARGUMENT, "user name is empty"),
  ROLE_EMPTY(Code.INVALID_ARGUMENT, "role name is empty"),
  USER_EXISTS(Code.FAILED_PRECONDITION, "user name already exists"),
  ROLE_EXISTS(Code.FAILED_PRECONDITION, "role name already exists"),
  USER_NOT_FOUND(Code.FAILED_PRECONDITION, "user name not found"),
  ROLE_NOT_FOUND(Code.FAILED_PRECONDITION, "role name not found"),
  ROLE_NOT_GRANTED(Code.FAILED_PRECONDITION, "role is not granted to the user"),
  PERMISSION_NOT_GRANTED(Code.FAILED_PRECONDITION, "permission is not granted to the role"),
  ROOT_USER_MISSING(Code.FAILED_PRECONDITION, "root user does not exist"),
  ROOT_ROLE_MISSING(Code.FAILED_PRECONDITION, "root user does not have root role"),
  NOT_LEADER(Code.FAILED_PRECONDITION, "not leader"),
  BAD_LEADER_TRANSFEREE(Code.FAILED_PRECONDITION, "bad leader transferee"),
  MEMBER_EXISTS(Code.FAILED_PRECONDITION, "member ID already exist"),
  PEER_URL_EXISTS(Code.FAILED_PRECONDITION, "Peer URLs already exists"),
  BAD_MEMBER_URLS(Code.INVALID_ARGUMENT, "given member URLs are invalid"),
  MEMBER_NOT_FOUND(Code.NOT_FOUND, "member not found"),
  NOT_LEARNER(Code.FAILED_PRECONDITION, "can only promote a learner member"),
  LEARNER_NOT_READY(
      Code.FAILED_PRECONDITION, "can only promote a learner member which is in sync with leader"),
  NOT_ENOUGH_STARTED(
      Code.FAILED_PRECONDITION, "re-configuration failed due to not enough started members"),
  UNHEALTHY(Code.UNAVAILABLE, "unhealthy cluster");

  private final Code code;
  private final String text;

  EtcdErrors(Code code, String text) {
    this.code = code;
    this.text = "etcdserver: " + text;
  }

  /** The text without the code. */
  String text() {
    return text;
  }

  /** The error, for a request that had no effect. */
  StatusRuntimeException status() {
    return new ErrorStatus(code, name(), text).with("outcome", "NOT_APPLIED").build();
  }

  /**
   * The error for the "hasleader" metadata. A node that has not served since its start may only be
   * the first to return after an outage. etcd accepts no clients in that state, so they keep
   * trying. This node turns them away with an error after which they do the same.
   */
  static StatusRuntimeException leaderless(boolean hasServed, boolean hasStarted) {
    StatusRuntimeException error = (hasServed ? NO_LEADER : STARTING).status();
    // The usual details would claim that a started call had no effect.
    return hasStarted ? error.getStatus().asRuntimeException() : error;
  }

  /** The same error with our own reason and outcome in its details. */
  private StatusRuntimeException status(Refusal refusal) {
    return new ErrorStatus(code, refusal.reason().name(), text)
        .with("outcome", refusal.fate().name())
        .build();
  }

  /** Translates a refusal. */
  // Kept whole: one table, in which a missing reason fails to compile.
  static StatusRuntimeException of(Refusal refusal) {
    return switch (refusal.reason()) {
      case NOT_READY -> refusal.isTimeout() ? TIMED_OUT.status(refusal) : ofUnreadyNode(refusal);
      case NOT_LEADER, NO_LEADER, NO_TARGET, TRANSFER_FAILED, TOO_STALE ->
          NO_LEADER.status(refusal);
      case OVERLOADED, LEASE_FULL -> TOO_MANY_REQUESTS.status(refusal);
      case DISK_FULL, STORE_FULL -> NO_SPACE.status(refusal);
      case LEVEL_TOO_LOW -> NOT_CAPABLE.status(refusal);
      case STATE_DIVERGED -> CORRUPT.status(refusal);
      case PROPOSAL_DROPPED -> LEADER_CHANGED.status(refusal);
      case OUTCOME_UNKNOWN -> TIMED_OUT.status(refusal);
      case FUTURE_INDEX -> FUTURE_REVISION.status(refusal);
      case COMPACTED -> COMPACTED.status(refusal);
      case DUPLICATE_KEY -> DUPLICATE_KEY.status(refusal);
      case TOO_MANY_OPERATIONS -> TOO_MANY_OPS.status(refusal);
      case KEY_NOT_FOUND -> KEY_NOT_FOUND.status(refusal);
      case LEASE_NOT_FOUND -> LEASE_NOT_FOUND.status(refusal);
      case LEASE_EXISTS -> LEASE_EXISTS.status(refusal);
      case TOO_MANY_KEYS, ANSWER_TOO_LARGE, KEY_TOO_LARGE, VALUE_TOO_LARGE, MESSAGE_TOO_LARGE ->
          TOO_LARGE.status(refusal);
      case MEMBER_NOT_FOUND -> MEMBER_NOT_FOUND.status(refusal);
      case MEMBER_EXISTS -> MEMBER_EXISTS.status(refusal);
      case ADDRESS_IN_USE -> PEER_URL_EXISTS.status(refusal);
      case MEMBER_NOT_CAUGHT_UP -> LEARNER_NOT_READY.status(refusal);
      case LAST_VOTER -> NOT_ENOUGH_STARTED.status(refusal);
      case QUORUM_AT_RISK, CHANGE_IN_PROGRESS -> UNHEALTHY.status(refusal);
      case MEMBERS_CHANGED, MEMBER_UNREACHABLE, MEMBER_UNFIT ->
          inOurWords(Code.FAILED_PRECONDITION, refusal);
      case PERMISSION_DENIED -> PERMISSION_DENIED.status(refusal);
      case UNAUTHENTICATED, AUTH_CHANGE_REFUSED -> ofUsers(refusal);
      case VALUE_DAMAGED -> inOurWords(Code.DATA_LOSS, refusal);
      case RESPONSE_TOO_LARGE, TOO_MANY_LEASES -> inOurWords(Code.RESOURCE_EXHAUSTED, refusal);
      case INVALID_REQUEST,
          SEQ_NUM_REUSED,
          SEQ_NUM_TOO_OLD,
          SEQ_NUM_AHEAD,
          SESSION_EXPIRED,
          ANSWER_FORGOTTEN,
          CANCELLED_BY_CLIENT,
          WRONG_SESSION_KIND ->
          inOurWords(Code.INVALID_ARGUMENT, refusal);
    };
  }

  private static StatusRuntimeException ofUsers(Refusal refusal) {
    EtcdErrors error =
        switch (AuthRefusals.causeOf(refusal)) {
          case AuthRefusals.LOGIN_FAILED -> AUTH_FAILED;
          case AuthRefusals.NOT_ENABLED -> AUTH_NOT_ENABLED;
          case "NO_CREDENTIALS", "USER_NAME_EMPTY" -> USER_EMPTY;
          case "STALE_CREDENTIALS" -> INVALID_TOKEN;
          case "ROLE_NAME_EMPTY" -> ROLE_EMPTY;
          case "USER_EXISTS" -> USER_EXISTS;
          case "ROLE_EXISTS" -> ROLE_EXISTS;
          case "USER_NOT_FOUND" -> USER_NOT_FOUND;
          case "ROLE_NOT_FOUND" -> ROLE_NOT_FOUND;
          case "ROLE_NOT_GRANTED" -> ROLE_NOT_GRANTED;
          case "PERMISSION_NOT_GRANTED" -> PERMISSION_NOT_GRANTED;
          case "INVALID_RANGE", "ROOT_MUST_STAY" -> INVALID_AUTH_MANAGEMENT;
          case "ROOT_USER_MISSING" -> ROOT_USER_MISSING;
          case "ROOT_ROLE_MISSING" -> ROOT_ROLE_MISSING;
          default -> null;
        };
    return error == null ? inOurWords(Code.FAILED_PRECONDITION, refusal) : error.status(refusal);
  }

  /**
   * A node that is starting, stopping or not a member must not say "no leader": Go's client would
   * then give up its watches and sessions instead of resuming them at another node (safety rule
   * 13.17).
   */
  private static StatusRuntimeException ofUnreadyNode(Refusal refusal) {
    return switch (Condition.parse(refusal.details().getOrDefault("waits_for", "")).kind()) {
      case RECOVERING, FORMING, NEW_DATA -> STARTING.status(refusal);
      case JOINING, REMOVED, SUSPENDED, STOPPING -> STOPPED.status(refusal);
      case CHECKPOINT_WAIT -> TIMED_OUT.status(refusal);
      // No error of etcd's would tell the operator what to do.
      case OLD_FORMAT -> inOurWords(Code.UNAVAILABLE, refusal);
      // The cause is in the call, not in the node's condition.
      case UNKNOWN -> inOurWords(Code.UNAVAILABLE, refusal);
      default -> NO_LEADER.status(refusal);
    };
  }

  /** An error that etcd does not have. */
  static StatusRuntimeException inOurWords(Code code, Refusal refusal) {
    return new ErrorStatus(code, refusal.reason().name(), refusal.sentence())
        .with("outcome", refusal.fate().name())
        .build();
  }
}
