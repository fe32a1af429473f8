package raftkv.errors;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * Why a request was refused. Created where the request is refused; other nodes, the API and
 * simulated clients pass it on unchanged.
 *
 * @param fate whether the request took effect, if it was a write
 * @param sentence the message for people
 * @param field the invalid field of the request, or empty
 * @param details facts for programs, under the names of the public API
 */
public record Refusal(
    Reason reason, Fate fate, String sentence, String field, Map<String, String> details) {
  private static final String DISK_ADVICE =
      "remove other files from the volumes, enlarge them, or delete keys";

  private static final Refusal SHED = overloaded("time in the node's queue");
  private static final Refusal TIMED_OUT =
      notApplied(Reason.NOT_READY, "request timed out waiting for replication")
          .with("waits_for", "replication");

  /**
   * Whether a write took effect. Considers all copies of the write that the answering node has
   * sent.
   */
  public enum Fate {
    /** It took effect. */
    APPLIED,
    /** It had no effect and never will. */
    NOT_APPLIED,
    /** It may have taken effect, or may still do so. */
    UNKNOWN
  }

  /** When a client should send the same request again. */
  public enum Retry {
    AT_ONCE,
    AFTER_ELECTION,
    AFTER_PAUSE,
    /** Depends on more than the reason. */
    UNSAID
  }

  /** All reasons. Their names are a part of the public API. */
  public enum Reason {
    // The node does not lead, or cannot serve.
    NOT_LEADER(Retry.AT_ONCE),
    NO_LEADER(Retry.AFTER_ELECTION),
    NOT_READY(Retry.AFTER_ELECTION),
    OVERLOADED(Retry.AFTER_PAUSE),
    DISK_FULL(Retry.UNSAID),
    STORE_FULL(Retry.UNSAID),
    STATE_DIVERGED(Retry.UNSAID),
    PROPOSAL_DROPPED(Retry.UNSAID),
    OUTCOME_UNKNOWN(Retry.UNSAID),
    // Reads and requests of operators.
    TOO_STALE(Retry.AFTER_ELECTION),
    FUTURE_INDEX(Retry.UNSAID),
    COMPACTED(Retry.UNSAID),
    VALUE_DAMAGED(Retry.UNSAID),
    NO_TARGET(Retry.UNSAID),
    TRANSFER_FAILED(Retry.AFTER_ELECTION),
    // Membership changes.
    MEMBERS_CHANGED(Retry.UNSAID),
    MEMBER_NOT_FOUND(Retry.UNSAID),
    MEMBER_EXISTS(Retry.UNSAID),
    ADDRESS_IN_USE(Retry.UNSAID),
    MEMBER_UNREACHABLE(Retry.UNSAID),
    MEMBER_UNFIT(Retry.UNSAID),
    MEMBER_NOT_CAUGHT_UP(Retry.UNSAID),
    QUORUM_AT_RISK(Retry.UNSAID),
    LAST_VOTER(Retry.UNSAID),
    CHANGE_IN_PROGRESS(Retry.AFTER_ELECTION),

    // Sessions.
    SEQ_NUM_REUSED(Retry.UNSAID),
    SEQ_NUM_TOO_OLD(Retry.UNSAID),
    SEQ_NUM_AHEAD(Retry.UNSAID),
    SESSION_EXPIRED(Retry.UNSAID),
    ANSWER_FORGOTTEN(Retry.UNSAID),
    CANCELLED_BY_CLIENT(Retry.UNSAID),
    WRONG_SESSION_KIND(Retry.UNSAID),
    // Transactions and leases.
    LEVEL_TOO_LOW(Retry.UNSAID),
    DUPLICATE_KEY(Retry.UNSAID),
    TOO_MANY_OPERATIONS(Retry.UNSAID),
    TOO_MANY_KEYS(Retry.UNSAID),
    ANSWER_TOO_LARGE(Retry.UNSAID),
    KEY_NOT_FOUND(Retry.UNSAID),
    LEASE_NOT_FOUND(Retry.UNSAID),
    LEASE_EXISTS(Retry.UNSAID),
    LEASE_FULL(Retry.UNSAID),
    TOO_MANY_LEASES(Retry.UNSAID),
    // Users and rights.
    UNAUTHENTICATED(Retry.UNSAID),
    PERMISSION_DENIED(Retry.UNSAID),
    AUTH_CHANGE_REFUSED(Retry.UNSAID),
    // Limits of the cluster.
    KEY_TOO_LARGE(Retry.UNSAID),
    VALUE_TOO_LARGE(Retry.UNSAID),
    MESSAGE_TOO_LARGE(Retry.UNSAID),
    RESPONSE_TOO_LARGE(Retry.UNSAID),
    INVALID_REQUEST(Retry.UNSAID);

    private final Retry retry;

    Reason(Retry retry) {
      this.retry = retry;
    }

    public Retry retry() {
      return retry;
    }
  }

  /** Why an outcome is unknown. */
  public enum Cause {
    /** The deadline passed while the entry waited to be committed. */
    DEADLINE,
    /** Another node leads, and the entry was not decided in time. */
    LEADERSHIP_LOST,
    /** The link to the leader broke, or its answer did not arrive. */
    LINK_LOST,
    /** A snapshot covers the entry's index. */
    SNAPSHOT,
    /** This replica's state differs from the majority's, so its answers are not used. */
    FENCED,
    /** The result was dropped: too many responses are unread, or this node cannot load it. */
    RESPONSE_DROPPED,
    /** The process ends. */
    STOPPING,
    /** This node is no longer a member, so it does not receive the entry. */
    REMOVED
  }

  /** A refusal without a field and details. */
  public Refusal(Reason reason, Fate fate, String sentence) {
    this(reason, fate, sentence, "", Map.of());
  }

  /** The node does not lead, and the client did not allow it to forward the write. */
  public static Refusal notLeader() {
    return notApplied(
        Reason.NOT_LEADER, "this node is not the leader: send the request to the leader");
  }

  /** No leader accepted the request within the deadline. */
  public static Refusal noLeader() {
    return notApplied(
        Reason.NO_LEADER, "timed out waiting for a leader: check that a quorum is up");
  }

  /**
   * The deadline passed although the node has a leader. The reason is one for which the clients of
   * all releases try another node.
   */
  public static Refusal timedOut() {
    return TIMED_OUT;
  }

  /** Whether this is {@link #timedOut}, with any outcome. */
  public boolean isTimeout() {
    return reason == Reason.NOT_READY && details.equals(TIMED_OUT.details);
  }

  /** The node is forming a cluster, recovering, a learner or stopping, and it reached no leader. */
  public static Refusal notReady(String condition) {
    return notApplied(Reason.NOT_READY, "this node cannot serve: " + condition)
        .with("waits_for", condition);
  }

  /** A write would load more stored values at once than the members' heaps have room for. */
  public static Refusal tooManyValues(long maxBytes) {
    return notApplied(
            Reason.TOO_MANY_KEYS,
            "the transaction would load more stored values than the heap has room for: split it up;"
                + (" the limit in bytes is " + maxBytes))
        .with("number", maxBytes);
  }

  /** A queue or budget is full. */
  public static Refusal overloaded(String limit) {
    return notApplied(Reason.OVERLOADED, "capacity limit reached: " + limit).with("limit", limit);
  }

  /** The request has waited too long for a node that is overloaded. */
  public static Refusal shed() {
    return SHED;
  }

  /** Whether this is {@link #shed}, with any outcome. */
  public boolean isShed() {
    return reason == Reason.OVERLOADED && details.equals(SHED.details);
  }

  /** No majority has free disk space, although the leader has. */
  public static Refusal diskFull() {
    return diskFull("the disks are full: " + DISK_ADVICE);
  }

  /** The leader's disk is full, and no other member could take over. Sizes are formatted. */
  public static Refusal diskFull(int node, String free, String needed) {
    return diskFull(
        ("the disks are full: node " + node + " has " + free + " free and needs " + needed)
            + ("; " + DISK_ADVICE));
  }

  /** With the message that a leader has sent. */
  public static Refusal diskFull(String message) {
    return notApplied(Reason.DISK_FULL, message);
  }

  /** The data has reached the limit that the leader's heap sets. Waiting does not help. */
  public static Refusal storeFull() {
    return notApplied(
        Reason.STORE_FULL,
        "the store is full: delete keys, or raise KV_HEAP and restart the nodes one at a time");
  }

  /** The leases have reached the number that the smallest heap allows. */
  public static Refusal tooManyLeases(long max) {
    return notApplied(
            Reason.TOO_MANY_LEASES,
            "too many leases; the limit is " + max + ": revoke unused leases, or let them expire")
        .with("number", max);
  }

  /** The live data exceeds the quota that an operator has set. */
  public static Refusal quotaExceeded() {
    return new Refusal(
        Reason.STORE_FULL,
        Fate.NOT_APPLIED,
        "the store is full: delete keys, or raise the quota with kv-cli limits --data-quota");
  }

  /** This node's copy of a value is damaged, and no peer has supplied an intact one yet. */
  public static Refusal valueDamaged(String key) {
    if (key.isEmpty()) {
      return notApplied(
          Reason.VALUE_DAMAGED,
          "a value is damaged on this node: try another node, or find its key with kv-server verify");
    }
    return notApplied(
            Reason.VALUE_DAMAGED,
            "the value of key '"
                + key
                + "' is damaged on this node: try another node, or overwrite the key")
        .with("key", key);
  }

  /** The response can never fit into this node's outbound memory. */
  public static Refusal responseTooLarge(long bytes, long maxBytes) {
    return notApplied(
            Reason.RESPONSE_TOO_LARGE,
            "the response would have "
                + bytes
                + " bytes, and this node's limit is "
                + maxBytes
                + ": read the range in pages or as a stream, or raise KV_DIRECT")
        .with("size_bytes", bytes)
        .with("max", maxBytes);
  }

  /** Another entry was committed at the write's index. */
  public static Refusal dropped() {
    return notApplied(
        Reason.PROPOSAL_DROPPED,
        "another entry was committed in place of this write: it was not applied, so retry it");
  }

  /** The caller went away while its write was waiting. */
  public static Refusal abandoned() {
    return notApplied(Reason.PROPOSAL_DROPPED, "the call was cancelled before it was proposed");
  }

  /** There is no such lease, or it has ended. */
  public static Refusal leaseNotFound(long lease) {
    return notApplied(Reason.LEASE_NOT_FOUND, "lease " + lease + " does not exist or has expired")
        .with("number", lease);
  }

  /** The state has not reached the level that the request needs. */
  public static Refusal levelTooLow() {
    return notApplied(
        Reason.LEVEL_TOO_LOW,
        "this request needs a newer format level: finish upgrading the cluster");
  }

  /** The command does not fit into one log entry. */
  public static Refusal tooLarge(long sizeBytes, long maxBytes) {
    String sentence =
        "request is too large: " + sizeBytes + " bytes, limit " + maxBytes + "; split it up";
    return notApplied(Reason.MESSAGE_TOO_LARGE, sentence)
        .with("size_bytes", sizeBytes)
        .with("max", maxBytes)
        .withField("request");
  }

  /** The state machine rejects the command. */
  public static Refusal invalid(String sentence) {
    return notApplied(Reason.INVALID_REQUEST, sentence);
  }

  /**
   * It is not known whether the write took effect, or will.
   *
   * @param identified whether the command has (client_id, seq_num), so that sending it again is
   *     safe
   */
  public static Refusal unknown(Cause cause, boolean identified) {
    String sentence =
        identified
            ? "the outcome of this write is unknown: retry with the same client_id and seq_num, or"
                + " call GetRequestOutcome"
            : "the outcome of this write is unknown: read the key before retrying";
    return new Refusal(Reason.OUTCOME_UNKNOWN, Fate.UNKNOWN, sentence)
        .with("retrySafe", Boolean.toString(identified))
        .with("cause", cause.name());
  }

  /** The state may be older than a stale read allows; the age is -1 if it is not known. */
  public static Refusal tooStale(long ageNanos) {
    return notApplied(
            Reason.TOO_STALE, "this node's state may be older than max_staleness_ms allows")
        .with("lag_ms", ageNanos < 0 ? "unknown" : Long.toString(ageNanos / 1_000_000));
  }

  /** The requested index was not applied within the deadline. */
  public static Refusal futureIndex(long wanted, long applied) {
    return notApplied(Reason.FUTURE_INDEX, "index " + wanted + " was not reached in time")
        .with("current_index", applied);
  }

  /** Only the hashes between these two indexes are kept. */
  public static Refusal compacted(long oldest, long applied) {
    return notApplied(Reason.COMPACTED, "the hash at that index is no longer retained")
        .with("oldest_index", oldest)
        .with("current_index", applied);
  }

  /** The log begins at this index. */
  public static Refusal logCompacted(long oldest) {
    return notApplied(Reason.COMPACTED, "the log before index " + oldest + " has been compacted")
        .with("oldest_index", oldest);
  }

  /** No member can take over leadership, or the named one cannot. */
  public static Refusal noTarget() {
    return notApplied(
        Reason.NO_TARGET,
        "no eligible target: the new leader must be a healthy voter in contact with the leader");
  }

  /** The new leader did not take over in time. */
  public static Refusal transferFailed() {
    return notApplied(Reason.TRANSFER_FAILED, "the target did not take over in time");
  }

  public static Refusal notApplied(Reason reason, String sentence) {
    return new Refusal(reason, Fate.NOT_APPLIED, sentence);
  }

  /** The same with one more detail. */
  public Refusal with(String key, String value) {
    Map<String, String> more = new TreeMap<>(details);
    more.put(key, value);
    return new Refusal(reason, fate, sentence, field, Collections.unmodifiableMap(more));
  }

  /** The same with one more detail. */
  public Refusal with(String key, long value) {
    return with(key, Long.toString(value));
  }

  /** The same refusal with the invalid field of the request. */
  public Refusal withField(String faultyField) {
    return new Refusal(reason, fate, sentence, faultyField, details);
  }

  /** The same refusal for a write that took effect, but whose result cannot be returned. */
  public Refusal afterApply() {
    return new Refusal(
        reason, Fate.APPLIED, "the write was applied, but " + sentence, field, details);
  }

  /**
   * This refusal of one attempt, as that of a write that may have had earlier ones (safety rule
   * 3.3). Only a request that is invalid in any state is certain to have failed every time.
   */
  public Refusal ofAllAttempts() {
    boolean isAlwaysRefused =
        reason == Reason.INVALID_REQUEST
            || reason == Reason.DUPLICATE_KEY
            || reason == Reason.MESSAGE_TOO_LARGE;
    if (fate != Fate.NOT_APPLIED || isAlwaysRefused) {
      return this;
    }
    String caveat = " (this attempt had no effect; an earlier one may have been applied)";
    return new Refusal(reason, Fate.UNKNOWN, sentence + caveat, field, details);
  }

  /** The same refusal with another fate. */
  public Refusal withFate(Fate known) {
    return new Refusal(reason, known, sentence, field, details);
  }
}
