package raftkv.client;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.client.session.Outcome;
import raftkv.client.session.Recovery;
import raftkv.client.session.RequestId;

/**
 * A request was rejected or got no response. The message is for people, {@link #reason} for
 * programs.
 *
 * <p>{@link #outcome} says what is known of a write; for a read it is always {@code NOT_APPLIED}:
 *
 * <ul>
 *   <li>{@code NOT_APPLIED}: the write did not take effect. It is safe to call the method again.
 *   <li>{@code UNKNOWN}: the write may have taken effect, or may still do so. {@link
 *       KvClient#cancel} resolves it, given the {@link #requestId}.
 *   <li>{@code APPLIED}: the write was applied before, but its stored response was discarded.
 *       Whether its condition held, if it had one, is no longer known.
 * </ul>
 */
public final class KvException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Reason: the request timed out before a node responded. */
  public static final String DEADLINE = "DEADLINE";

  /** Reason: the client was closed. */
  public static final String CLOSED = "CLOSED";

  /** Reason: too many writes are queued in this client; see {@link ClientConfig#maxWaiting}. */
  public static final String CLIENT_BUSY = "CLIENT_BUSY";

  /** Reason: the request is larger than any node accepts. It was not sent. */
  public static final String REQUEST_TOO_LARGE = "REQUEST_TOO_LARGE";

  /** Reason: a proxy responded with an HTTP error that a retry would not change, such as 413. */
  public static final String REFUSED_BY_PROXY = "REFUSED_BY_PROXY";

  /** Reason: the requested index has been compacted; see {@link #oldestIndex}. */
  public static final String COMPACTED = "COMPACTED";

  /** Reason: a watch or cache reached another cluster, as after a restore, or a rolled-back one. */
  public static final String CLUSTER_MISMATCH = "CLUSTER_MISMATCH";

  /** Reason: the cluster's format level does not support this yet. */
  public static final String LEVEL_TOO_LOW = "LEVEL_TOO_LOW";

  /** Reason: the lease has expired, was revoked, or never existed. */
  public static final String LEASE_NOT_FOUND = "LEASE_NOT_FOUND";

  /** Reason: the key of a client waiting for a lock or an election was deleted. */
  public static final String KEY_DELETED = "KEY_DELETED";

  /** Reason: a membership change named a configuration that is no longer the current one. */
  public static final String MEMBERS_CHANGED = "MEMBERS_CHANGED";

  /** Reason: authentication is on, and the client has no credentials or no valid token. */
  public static final String UNAUTHENTICATED = "UNAUTHENTICATED";

  /** Reason: the login failed because the user name or password is wrong. */
  public static final String AUTH_FAILED = "AUTH_FAILED";

  /** Reason: the user's roles do not permit the request. */
  public static final String PERMISSION_DENIED = "PERMISSION_DENIED";

  /** Reason: the client's certificate does not permit the request. */
  public static final String NOT_PERMITTED = "NOT_PERMITTED";

  /** The key in {@link #details} behind {@link #tlsProblem}. */
  static final String TLS_PROBLEM = "tls_problem";

  /** The key in {@link #details} that marks a response or connection timeout. */
  public static final String TIMED_OUT = "timed_out";

  private final String reason;
  private final Outcome outcome;
  private final Recovery recovery;
  private final transient @Nullable RequestId requestId;
  private final TreeMap<String, String> details;

  KvException(
      String reason,
      Outcome outcome,
      Recovery recovery,
      String message,
      @Nullable RequestId requestId,
      Map<String, String> details) {
    super(message);
    this.reason = reason;
    this.outcome = outcome;
    this.recovery = recovery;
    this.requestId = requestId;
    this.details = new TreeMap<>(details);
  }

  /** A failure of a read that retrying will not fix. */
  static KvException permanent(String reason, String message) {
    return new KvException(reason, Outcome.NOT_APPLIED, Recovery.NONE, message, null, Map.of());
  }

  /** The same failure for another request. */
  KvException of(Outcome other, @Nullable RequestId id) {
    return new KvException(reason, other, recovery, String.valueOf(getMessage()), id, details);
  }

  /**
   * Returns the node's reason, such as {@code NO_LEADER}, or a constant of this class or of {@link
   * raftkv.client.session.CopyFailure}.
   */
  public String reason() {
    return reason;
  }

  /** Returns the outcome of the request, taking all attempts into account. */
  public Outcome outcome() {
    return outcome;
  }

  /** Whether the same request may succeed later; false if the rejection is permanent. */
  public boolean isTransient() {
    return recovery != Recovery.NONE && recovery != Recovery.NEW_SESSION;
  }

  /**
   * The identity of the write, for {@link KvClient#fateOf} and {@link KvClient#cancel}. Null for a
   * read, and for a write that failed before it was assigned one.
   */
  public @Nullable RequestId requestId() {
    return requestId;
  }

  /** Details from the node, by name, such as {@code leader_endpoint}; or {@link #TIMED_OUT}. */
  public Map<String, String> details() {
    return Map.copyOf(details);
  }

  /** Returns why the TLS handshake failed, or null if that is not the cause. */
  public @Nullable TlsProblem tlsProblem() {
    String name = details.get(TLS_PROBLEM);
    return name == null ? null : TlsProblem.valueOf(name);
  }

  /**
   * For {@link #COMPACTED}, returns the oldest index that can still be read or watched; otherwise
   * 0. To recover, list the keys and watch from {@link ListPage#index} + 1.
   */
  public long oldestIndex() {
    String index = details.get("oldest_index");
    return reason.equals(COMPACTED) && index != null ? Long.parseLong(index) : 0;
  }
}
