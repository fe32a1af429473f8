package raftkv.monitoring;

import java.util.Collection;
import raftkv.api.CallMetrics;
import raftkv.api.MethodCalls;
import raftkv.api.PeerMetrics;

/** The metrics of clients' calls and of the traffic between members, under etcd's names. */
final class NetworkMetrics {
  private NetworkMetrics() {}

  static void addTo(PrometheusText text, CallMetrics calls) {
    addCalls(text, calls.methods());
    // A histogram has 21 series, and a quantile of no calls is undefined anyway.
    text.histogram(
        "grpc_server_handling_seconds",
        "Duration of client calls. A method appears with its first call. Waits for locks and elections have the type blocking.");
    calls
        .calledMethods()
        .forEach(method -> text.durations(method.durations, method.durationLabels()));
    text.histogram(
            "raftkv_request_queue_seconds",
            "How long client requests waited from their arrival until the node began to handle them.")
        .durations(calls.queueWaits);
    text.counter("etcd_network_client_grpc_received_bytes_total", "Bytes of client requests.")
        .value(calls.traffic.receivedBytes());
    text.counter("etcd_network_client_grpc_sent_bytes_total", "Bytes of responses to clients.")
        .value(calls.traffic.sentBytes());
    addPeers(text, calls.peers);
  }

  private static void addCalls(PrometheusText text, Collection<MethodCalls> methods) {
    text.counter(
        "grpc_server_started_total",
        "Client calls started. Each call in a pipeline counts. All methods start at 0.");
    methods.forEach(calls -> text.value(calls.startedCount(), calls.labels()));
    text.counter(
        "grpc_server_handled_total",
        "Client calls completed, by status code. All codes start at 0. A call whose connection closes is Canceled in etcd's services, and Cancelled in the others.");
    for (MethodCalls calls : methods) {
      calls
          .endedByStatus()
          .forEach((code, count) -> text.value(count.longValue(), calls.labels("grpc_code", code)));
    }
    text.counter(
            "raftkv_redirects_total",
            "Calls of kv.v1 that were redirected to the leader. grpc_server_handled_total counts them as Unavailable.")
        .value(methods.stream().mapToLong(MethodCalls::redirectedCount).sum());
    text.counter("etcd_server_proposals_failed_total", "Writes that failed with a server error.")
        .value(
            methods.stream()
                .filter(MethodCalls::isWrite)
                .mapToLong(MethodCalls::failedCount)
                .sum());
  }

  private static void addPeers(PrometheusText text, PeerMetrics metrics) {
    text.counter(
            "etcd_network_peer_received_bytes_total",
            "Bytes received from all other members. Unlike in etcd, there is no label From.")
        .value(metrics.traffic.receivedBytes());
    text.counter(
            "etcd_network_peer_sent_bytes_total",
            "Bytes sent to all other members. Unlike in etcd, there is no label To.")
        .value(metrics.traffic.sentBytes());
    text.counter(
        "etcd_network_peer_sent_failures_total",
        "Failed health polls of the member with this decimal id. A single node has none.");
    metrics.peers().forEach((id, peer) -> text.value(peer.failures.sum(), "To", id.toString()));
    text.histogram(
        "etcd_network_peer_round_trip_time_seconds",
        "Round-trip time of health polls of the member with this decimal id. A single node has none.");
    metrics.peers().forEach((id, peer) -> text.durations(peer.roundTrips, "To", id.toString()));
  }
}
