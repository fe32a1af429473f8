package raftkv.cli.ui;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import raftkv.cli.common.cluster.Futures;
import raftkv.client.AnsweredBy;
import raftkv.client.CountResult;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.Permission;
import raftkv.client.ReadMode;

/**
 * The cluster as the user may see it.
 *
 * @param user empty if there is no login or certificate
 */
record Store(KvClient client, ClusterHealth health, String user, boolean isReadOnly) {
  /** After this time, a page starts no further search, and links to the rest. */
  static final Duration PAGE_TIME = Duration.ofMillis(400);

  /**
   * The permitted part of a prefix or key.
   *
   * @param spans in order, and without overlaps
   * @param isPartial whether permissions hide a part of it
   */
  record Scope(List<Span> spans, boolean isPartial, long count, AnsweredBy by) {
    long index() {
      return by.appliedIndex();
    }

    /** Ends a statement about these keys, so that it claims nothing about hidden ones. */
    String limit(String statement) {
      return statement + (isPartial ? " among the keys that you may read." : ".");
    }
  }

  /**
   * Finds what the user may read of some keys. The cluster enforces permissions, but rejects a
   * range as a whole if a part of it is forbidden.
   *
   * @throws KvException if the user may read none of them
   */
  Scope scope(Span wanted) {
    List<Span> spans = wanted.within(permitted());
    // If nothing is permitted, the cluster says so.
    List<Span> asked = spans.isEmpty() ? List.of(wanted) : spans;
    CountResult first = client.count(asked.get(0).keys(), ReadMode.LINEARIZABLE);
    long count = first.count() + Futures.on(count(asked.subList(1, asked.size())));
    return new Scope(asked, !asked.equals(List.of(wanted)), count, first.by());
  }

  /** Whether the user may read any of these keys. */
  boolean mayRead(Span wanted) {
    return !wanted.within(permitted()).isEmpty();
  }

  /** Asks first, because the nodes write each denied request to their audit log. */
  private List<Span> permitted() {
    List<Span> all = List.of(Span.prefix(""));
    if (user.isEmpty()) {
      return all;
    }
    List<String> roles;
    try {
      roles =
          Futures.on(client.auth().isEnabled()) ? Futures.on(client.auth().rolesOf(user)) : null;
    } catch (KvException failure) {
      if (failure.isTransient()) {
        throw failure;
      }
      // A format level without users, or an operator's certificate, which needs no user.
      return all;
    }
    if (roles == null || roles.contains("root")) {
      return all;
    }
    return Span.union(
        roles.stream().map(client.auth()::permissionsOf).toList().stream()
            .flatMap(permissions -> Futures.on(permissions).stream())
            .filter(permission -> permission.access() != Permission.Access.WRITE)
            .map(Span::of)
            .toList());
  }

  CompletableFuture<Long> count(List<Span> spans) {
    CompletableFuture<Long> sum = CompletableFuture.completedFuture(0L);
    for (Span span : spans) {
      sum =
          sum.thenCombine(
              client.async().count(span.keys(), ReadMode.LINEARIZABLE),
              (before, more) -> before + more.count());
    }
    return sum;
  }

  /** Lists the first or last keys of a span, without their values. */
  ListPage keys(Span span, int limit, PageRequest.Order order) {
    PageRequest request = PageRequest.of(span.keys()).with(PageRequest.Part.KEYS);
    return client.list(request.withSize(limit).in(order), ReadMode.LINEARIZABLE);
  }

  /** Returns a test of whether {@link #PAGE_TIME} has passed since this call. */
  static BooleanSupplier deadline() {
    long end = System.nanoTime() + PAGE_TIME.toNanos();
    return () -> System.nanoTime() - end > 0;
  }
}
