package raftkv.errors;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;

/**
 * The outcome of a request: either a result or a refusal.
 *
 * @param result null if the request was refused; see {@link #get}
 * @param refusal null if it was not refused
 */
public record Outcome<T>(@Nullable T result, @Nullable Refusal refusal) {
  public static <T> Outcome<T> of(T result) {
    return new Outcome<>(result, null);
  }

  public static <T> Outcome<T> refused(Refusal refusal) {
    return new Outcome<>(null, refusal);
  }

  /** The result of a request that was not refused. */
  public T get() {
    return Check.present(result, "a refused request has no result");
  }

  public boolean isDone() {
    return refusal == null;
  }

  /** Whether the request was refused for this reason. */
  public boolean isRefusedFor(Refusal.Reason reason) {
    return refusal != null && refusal.reason() == reason;
  }
}
