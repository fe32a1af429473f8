package raftkv.api;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.Status.Code;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.stream.Stream;
import raftkv.errors.Refusal;
import raftkv.ports.DurationHistogram;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.lock.LockGrpc;

/** The calls of one method, under the labels of Go's gRPC metrics, which etcd uses. Thread-safe. */
public final class MethodCalls {
  /** The codes that mean a failure of the cluster, not a mistake or choice of the caller. */
  private static final Set<Code> SERVER_ERRORS =
      EnumSet.of(
          Code.UNAVAILABLE,
          Code.INTERNAL,
          Code.UNKNOWN,
          Code.DATA_LOSS,
          Code.RESOURCE_EXHAUSTED,
          Code.DEADLINE_EXCEEDED);

  /** By the value of the code. */
  private static final List<String> LABELS =
      Stream.of(Code.values()).map(MethodCalls::camelCase).toList();

  /** Tracers see no trailers, so a redirect is recognized by its description. */
  private static final String REDIRECT = Refusal.notLeader().sentence();

  /** Unary methods that wait for another client, so that their duration is no latency. */
  private static final Set<String> BLOCKING =
      Set.of(
          LockGrpc.getLockMethod().getFullMethodName(),
          ElectionGrpc.getCampaignMethod().getFullMethodName());

  /** The methods of both APIs that can append to the log. */
  private static final Set<String> WRITES =
      Set.of(
          "Put",
          "Delete",
          "DeleteRange",
          "CompareAndSet",
          "Txn",
          "Compact",
          "LeaseGrant",
          "LeaseRevoke");

  /** The methods of both APIs that read a key or a range. */
  private static final Set<String> READS = Set.of("Get", "List", "Count", "Range", "RangeStream");

  /** The time from the start of a call to its end. */
  public final DurationHistogram durations = new DurationHistogram();

  private final String service;
  private final String method;
  private final String type;
  private final boolean isBlocking;
  private final boolean isRequest;
  private final AtomicLong started = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  private final AtomicLong redirected = new AtomicLong();
  private final AtomicLongArray ended = new AtomicLongArray(Code.values().length);

  MethodCalls(MethodDescriptor<?, ?> descriptor) {
    this.service = String.valueOf(descriptor.getServiceName());
    this.method = String.valueOf(descriptor.getBareMethodName());
    this.type = type(descriptor.getType());
    this.isBlocking = BLOCKING.contains(descriptor.getFullMethodName());
    this.isRequest = descriptor.getType() == MethodDescriptor.MethodType.UNARY;
  }

  private static String type(MethodDescriptor.MethodType type) {
    return switch (type) {
      case UNARY, UNKNOWN -> "unary";
      case CLIENT_STREAMING -> "client_stream";
      case SERVER_STREAMING -> "server_stream";
      case BIDI_STREAMING -> "bidi_stream";
    };
  }

  void start() {
    started.incrementAndGet();
  }

  void end(Status status, long nanos) {
    if (SERVER_ERRORS.contains(status.getCode())) {
      (REDIRECT.equals(status.getDescription()) ? redirected : failed).incrementAndGet();
    }
    ended.incrementAndGet(status.getCode().value());
    durations.record(nanos);
  }

  /** Whether a call is a single request, not a stream. */
  boolean isRequest() {
    return isRequest;
  }

  /** Whether {@link #durations} are latencies: the calls are neither streams nor lock waits. */
  public boolean hasLatency() {
    return isRequest && !isBlocking;
  }

  public boolean isWrite() {
    return WRITES.contains(method);
  }

  public boolean isRead() {
    return READS.contains(method);
  }

  /** The service without its package, and the method: "KvService/Put". */
  public String name() {
    return service.substring(service.lastIndexOf('.') + 1) + "/" + method;
  }

  public long startedCount() {
    return started.get();
  }

  public long endedCount() {
    return Stream.of(Code.values()).mapToLong(code -> ended.get(code.value())).sum();
  }

  public long succeededCount() {
    return ended.get(Code.OK.value());
  }

  /** The calls that ended with a server error. A redirect is not one. */
  public long failedCount() {
    return failed.get();
  }

  /** The calls that ended with NOT_LEADER, by which clients find the leader. */
  public long redirectedCount() {
    return redirected.get();
  }

  /**
   * The calls that have ended, by the label of their status. Zeros are included, because Prometheus
   * sees no increase in the first sample of a series.
   */
  public SortedMap<String, Long> endedByStatus() {
    SortedMap<String, Long> counts = new TreeMap<>();
    for (Code code : Code.values()) {
      counts.put(label(code), ended.get(code.value()));
    }
    return counts;
  }

  /**
   * "DeadlineExceeded". etcd's services get etcd's "Canceled", and the others keep the released
   * "Cancelled". Exporting both would count each call twice in every sum.
   */
  private String label(Code code) {
    if (code == Code.OK) {
      return "OK";
    }
    if (code == Code.CANCELLED && (service.startsWith("etcd") || service.startsWith("v3"))) {
      return "Canceled";
    }
    return LABELS.get(code.value());
  }

  private static String camelCase(Code code) {
    StringBuilder label = new StringBuilder();
    for (String word : code.name().split("_", -1)) {
      label.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return label.toString();
  }

  /** Service, method and type as pairs of name and value, followed by more pairs. */
  public String[] labels(String... more) {
    String[] own = labelsWithType(type);
    String[] all = Arrays.copyOf(own, own.length + more.length);
    System.arraycopy(more, 0, all, own.length, more.length);
    return all;
  }

  /** Lock waits get a type of their own, because latency alerts select "unary". */
  public String[] durationLabels() {
    return labelsWithType(isBlocking ? "blocking" : type);
  }

  private String[] labelsWithType(String label) {
    return new String[] {"grpc_service", service, "grpc_method", method, "grpc_type", label};
  }
}
