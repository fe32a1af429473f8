package raftkv.node.turn;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;

/**
 * The unanswered requests of one kind. The table admits a request up to a limit, reports its
 * deadline, and lets it finish only once. Where a request goes meanwhile is up to the router that
 * owns the table. Admitting and finishing take constant time. Owned by the loop.
 *
 * @param <T> the result of a request
 * @param <R> the router's type of request
 */
public final class PendingRequests<T, R extends PendingRequest<T>> {
  /** A limit on the number of pending requests. Several tables may share one. */
  public static final class Limit {
    private final int max;
    private final Refusal overloaded;
    private int used;

    /** The name appears in the refusal of requests beyond the limit. */
    public Limit(String name, int max) {
      this.max = max;
      this.overloaded = Refusal.overloaded(name);
    }

    public int used() {
      return used;
    }
  }

  private final NodeContext context;
  private final Limit limit;
  private final Consumer<R> onDeadline;

  /** Unordered: each request knows its slot, and the last one fills the slot of one that leaves. */
  private final List<R> requests = new ArrayList<>();

  /**
   * Creates an empty table.
   *
   * @param onDeadline called for a request that is still pending at its deadline, to finish it
   */
  public PendingRequests(NodeContext context, Limit limit, Consumer<R> onDeadline) {
    this.context = context;
    this.limit = limit;
    this.onDeadline = onDeadline;
  }

  /**
   * Adds the request, or refuses it if the node accepts no requests or the limit is reached.
   *
   * @return false if the request was refused, and so has its answer
   */
  public boolean admit(R request, long deadlineNanos) {
    Refusal closed = context.state.refusal();
    if (closed != null || limit.used >= limit.max) {
      request.answer(Outcome.refused(closed != null ? closed : limit.overloaded));
      return false;
    }
    limit.used++;
    request.table = this;
    request.slot = requests.size();
    request.deadline = context.deadlines.at(deadlineNanos, request);
    requests.add(request);
    return true;
  }

  void expire(int slot) {
    onDeadline.accept(requests.get(slot));
  }

  /**
   * The first half of {@link #finish}, for a router that has to clean up before it answers.
   *
   * @return false if the request is done already; otherwise the caller must answer it
   */
  public boolean remove(R request) {
    if (request.isDone()) {
      return false;
    }
    R last = requests.removeLast();
    if (last.slot != request.slot) {
      last.slot = request.slot;
      requests.set(last.slot, last);
    }
    context.deadlines.cancel(request.deadline());
    request.deadline = null;
    request.table = null;
    limit.used--;
    return true;
  }

  /** Answers the request, unless it is done already. */
  public void finish(R request, Outcome<T> outcome) {
    if (remove(request)) {
      request.answer(outcome);
    }
  }

  /** Gives all requests the same answer. One that is admitted by a callback stays pending. */
  public void finishAll(Outcome<T> outcome) {
    if (requests.isEmpty()) {
      return;
    }
    List<R> all = all();
    all.forEach(this::remove);
    all.forEach(request -> request.answer(outcome));
  }

  /** A copy of the pending requests, in the order of admission. */
  public List<R> all() {
    List<R> all = new ArrayList<>(requests);
    all.sort(Comparator.comparingLong(request -> request.deadline().sequence()));
    return all;
  }

  public int size() {
    return requests.size();
  }

  public boolean isEmpty() {
    return requests.isEmpty();
  }
}
