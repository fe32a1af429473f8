package raftkv.state.model;

import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Fate;

/**
 * A command that the state does not allow. It has no effect. The reason is a part of the replicated
 * answer, so that every copy of the request gets the same one (safety rule 4.11).
 */
public final class Rejection extends Exception {
  private static final long serialVersionUID = 1L;

  /** The detail of a refusal about users or rights that holds the name of its {@link Reason}. */
  public static final String CAUSE = "cause";

  private final Reason reason;
  private final long number;

  /** Why. The ordinals are stored in answers. */
  public enum Reason {
    /** A transaction stores a key twice, or stores and deletes it. */
    DUPLICATE_KEY(Refusal.Reason.DUPLICATE_KEY, "a transaction changes a key more than once"),
    /** A transaction has too many conditions or operations. The number is the maximum. */
    TOO_MANY_OPERATIONS(
        Refusal.Reason.TOO_MANY_OPERATIONS,
        "too many conditions or operations in the transaction; the limit is"),
    /** A put that keeps the value or the lease found no key. */
    KEY_NOT_FOUND(
        Refusal.Reason.KEY_NOT_FOUND,
        "cannot keep the value or lease of a key that does not exist"),
    /** The number is the lease. */
    LEASE_NOT_FOUND(Refusal.Reason.LEASE_NOT_FOUND, "there is no lease"),
    /** The number is the lease. */
    LEASE_EXISTS(Refusal.Reason.LEASE_EXISTS, "there is already a lease"),
    /** The number is the maximum. */
    TOO_MANY_LEASES(Refusal.Reason.TOO_MANY_LEASES, "too many leases; the limit is"),
    /** A lease would get too many keys. The number is the maximum. */
    LEASE_FULL(Refusal.Reason.LEASE_FULL, "too many keys attached to the lease; the limit is"),
    /** A command touches too many keys. The number is the maximum. */
    TOO_MANY_KEYS(
        Refusal.Reason.TOO_MANY_KEYS, "the request would touch too many keys; the limit is"),
    /** The number is the size of the answer. */
    ANSWER_TOO_LARGE(
        Refusal.Reason.ANSWER_TOO_LARGE,
        "the response would be too large: request fewer entries; its size in bytes is"),
    /** The number is the oldest index that can be read. */
    COMPACTED(
        Refusal.Reason.COMPACTED,
        "the requested index has been compacted; the oldest available is"),
    /** The number is the index of the newest change. */
    FUTURE_INDEX(
        Refusal.Reason.FUTURE_INDEX, "the requested index is in the future; the current index is"),
    /** A transaction compares, sorts or rewrites too many bytes. The number is the maximum. */
    TOO_MUCH_DATA(
        Refusal.Reason.TOO_MANY_KEYS,
        "the transaction would process too much data: split it up; the limit in bytes is"),

    // The caller.
    PERMISSION_DENIED(Refusal.Reason.PERMISSION_DENIED, "permission denied"),
    NO_CREDENTIALS(Refusal.Reason.UNAUTHENTICATED, "authentication is enabled: log in first"),
    STALE_CREDENTIALS(
        Refusal.Reason.UNAUTHENTICATED, "the token is invalid or has expired: log in again"),

    // Changes of users and roles. The number of a limit is its maximum.
    USER_NAME_EMPTY("the user name is empty"),
    ROLE_NAME_EMPTY("the role name is empty"),
    USER_EXISTS("the user already exists"),
    ROLE_EXISTS("the role already exists"),
    USER_NOT_FOUND("the user does not exist"),
    ROLE_NOT_FOUND("the role does not exist"),
    ROLE_NOT_GRANTED("the user does not have this role"),
    PERMISSION_NOT_GRANTED("the role has no permission with this range"),
    INVALID_RANGE("the range of the permission is empty or reversed"),
    ROOT_USER_MISSING("authentication needs the user root"),
    ROOT_ROLE_MISSING("authentication needs the user root to have the role root"),
    ROOT_MUST_STAY("user root and its role cannot be removed while authentication is enabled"),
    NAME_TOO_LONG("the name is too long; the limit in bytes is"),
    PASSWORD_HASH_TOO_LONG("the password hash is too long; the limit in bytes is"),
    TOO_MANY_USERS("too many users; the limit is"),
    TOO_MANY_ROLES("too many roles in the cluster or for one user; the limit is"),
    TOO_MANY_PERMISSIONS("too many permissions in one role; the limit is"),
    ROLE_TOO_LARGE("the ranges of one role are too large; the limit in bytes is"),
    ACCOUNTS_TOO_LARGE("users and roles need too much memory; the limit in bytes is");

    private static final Reason[] BY_CODE = values();

    private final Refusal.Reason reason;
    private final String sentence;

    Reason(Refusal.Reason reason, String sentence) {
      this.reason = reason;
      this.sentence = sentence;
    }

    Reason(String sentence) {
      this(Refusal.Reason.AUTH_CHANGE_REFUSED, sentence);
    }

    int code() {
      return ordinal();
    }

    static Reason ofCode(int code) {
      if (code >= BY_CODE.length) {
        throw MalformedInput.newer("reason of a rejection", code, BY_CODE.length - 1);
      }
      return BY_CODE[code];
    }

    Refusal refusal(long number) {
      String text = number == 0 ? sentence : sentence + " " + number;
      Refusal refusal = new Refusal(reason, Fate.NOT_APPLIED, text).with("number", number);
      return compareTo(PERMISSION_DENIED) < 0 ? refusal : refusal.with(CAUSE, name());
    }
  }

  /** Creates a rejection. The reason says what the number means; 0 if it means nothing. */
  public Rejection(Reason reason, long number) {
    super(reason.sentence, null, false, false);
    this.reason = reason;
    this.number = number;
  }

  public Reason reason() {
    return reason;
  }

  public long number() {
    return number;
  }

  public Refusal refusal() {
    return reason.refusal(number);
  }

  /** Returns the answer of a command that was rejected at the index. */
  public KvAnswer.Rejected answer(long index) {
    return new KvAnswer.Rejected(index, reason, number, false);
  }
}
