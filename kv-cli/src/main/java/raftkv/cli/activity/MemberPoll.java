package raftkv.cli.activity;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import raftkv.cli.common.cluster.ClusterView;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.output.Json;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.ResponseHeader;

/** Asks all endpoints the same question, and finds the members that have not responded. */
public final class MemberPoll<R> {
  /** A node that has not responded, and why. */
  public record Missing(String endpoint, String reason) {}

  /** By node id. Two endpoints can lead to one node. */
  public final Map<Integer, R> responses = new TreeMap<>();

  public final List<Missing> missing = new ArrayList<>();

  private final ClusterCalls cluster;
  private final boolean expectsAll;
  private final Duration timeout;

  /**
   * Creates the poll.
   *
   * @param expectsAll whether a member counts as missing even if it is not among the endpoints
   */
  public MemberPoll(ClusterCalls cluster, boolean expectsAll, Duration timeout) {
    this.cluster = cluster;
    this.expectsAll = expectsAll;
    this.timeout = timeout;
  }

  /**
   * Sends the request to each endpoint, by its number, and waits for all.
   *
   * @throws KvException if the caller lacks the permission
   */
  public MemberPoll<R> ask(
      IntFunction<CompletableFuture<R>> request, Function<R, ResponseHeader> header) {
    List<CompletableFuture<R>> calls =
        IntStream.range(0, cluster.endpoints().size()).mapToObj(request).toList();
    MembersResponse members = null;
    for (int i = 0; i < calls.size(); i++) {
      try {
        R response = Futures.on(calls.get(i));
        responses.putIfAbsent(header.apply(response).getNodeId(), response);
        if (expectsAll && members == null) {
          members = Futures.orNull(cluster.members(i, timeout));
        }
      } catch (KvException failure) {
        throwIfDenial(failure);
        boolean isOld = failure.reason().equals("METHOD_UNKNOWN");
        String why = isOld ? "its version is too old to answer" : failure.getMessage();
        missing.add(new Missing(cluster.endpoints().get(i), failure.reason() + ": " + why));
      }
    }
    if (members != null) {
      compareWith(members.getMembersList());
    }
    return this;
  }

  /** An endpoint that has failed may stand for a member under another address, or for none. */
  private void compareWith(List<Member> members) {
    List<Member> silent =
        members.stream().filter(m -> !responses.containsKey(m.getNodeId())).toList();
    if (silent.isEmpty() && !members.isEmpty()) {
      missing.clear();
    }
    for (Member member : silent) {
      boolean isListed = missing.stream().anyMatch(m -> m.endpoint.equals(member.getEndpoint()));
      if (!isListed && missing.size() < silent.size()) {
        missing.add(new Missing(member.getEndpoint(), CopyFailure.NOT_CONNECTED));
      }
    }
  }

  /** One line for each missing member, which says that the result lacks this part of it. */
  public List<String> warnings(String part) {
    return missing.stream()
        .map(node -> "without the " + part + " of " + node.endpoint() + ": " + node.reason())
        .toList();
  }

  /** Starts a result with the number of responses and the missing members. */
  public Json json() {
    List<Json> errors =
        missing.stream()
            .map(node -> new Json().with("endpoint", node.endpoint()).with("error", node.reason()))
            .toList();
    return new Json().with("nodes", responses.size()).with("missing", errors);
  }

  /** Throws a failure that is due to the user or the certificate, not to one node. */
  public static void throwIfDenial(KvException failure) {
    ClusterView.throwIfDenial(failure);
    if (failure.reason().equals(KvException.NOT_PERMITTED)) {
      throw failure;
    }
  }
}
