package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bench.flood.Protocol;
import raftkv.bench.flood.Sender;
import raftkv.bench.flood.Transaction;
import raftkv.bench.grpc.Channels;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Connection;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.ports.MemoryPlan;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.RangeRequest;

/**
 * Waiting requests take no more heap than their budgets charge (ADR 87). Each kind is sent until
 * its budget refuses one, which shows what a request is charged. The JVM's class histogram shows
 * what it takes.
 *
 * <p>A write is the same objects wherever it waits behind the write window, so those that wait for
 * a leader also stand for held and forwarded ones.
 */
@Tag("long")
@Tag("limits")
@SuppressWarnings("try")
@Tag("release")
class RetainedHeapIT {
  private static final long HEAP_BYTES = 128 << 20;

  private static final Budget QUEUE = new Budget(MemoryPlan.queuedWrites(HEAP_BYTES), Heap::queued);

  /** Each JSON call is the first write of its connection, for which there is an eighth more. */
  private static final Budget JSON_QUEUE = new Budget(QUEUE.bytes / 8 * 9, Heap::queued);

  /** The share of the first connection. */
  private static final Budget PARKED =
      new Budget(MemoryPlan.requestQueue(HEAP_BYTES) / 4, Heap::requests);

  /** What the transport may take for an open call: a part of what the limit on calls charges. */
  private static final long CALL_BYTES = HEAP_BYTES / MemoryPlan.streams(HEAP_BYTES) / 8;

  /**
   * Keeps two things out of the histogram: the 2 MiB that Netty's pool takes when an I/O thread
   * first needs a heap buffer, and the dead space that a full collection otherwise leaves.
   */
  private static final String JVM_OPTIONS =
      NodeProcess.javaOptionsOr("-XX:TieredStopAtLevel=1")
          + " -Dio.grpc.netty.shaded.io.netty.allocator.numHeapArenas=0 -XX:MarkSweepDeadRatio=0";

  private static final List<String> KEYS =
      IntStream.range(0, Transaction.MAX_OPERATIONS).mapToObj(Integer::toHexString).toList();
  private static final ByteString LONG_KEY = ByteString.copyFromUtf8("k".repeat(20_000));

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final SoftAssertions softly = new SoftAssertions();
  private NodeProcess node;

  /** Starts calls, which stay open until the result is closed. */
  private interface Load {
    AutoCloseable start(Consumer<Status.Code> done);
  }

  /**
   * The live objects of the node.
   *
   * @param requests those that the request layer holds
   * @param queued those of them that wait for the write window
   */
  private record Heap(long bytes, long requests, long queued) {}

  /** The size of a budget, and the number of requests that it is charged for. */
  private record Budget(long bytes, ToLongFunction<Heap> charged) {}

  @Test
  void everyKindOfWaitingRequestIsChargedWhatItHolds() throws Exception {
    try (Cluster cluster = Cluster.of(3, directory, Cluster.PATIENT_ELECTIONS)) {
      Map<String, String> memory =
          Map.of(
              "KV_HEAP", (HEAP_BYTES >> 20) + "m", "KV_DIRECT", "64m", "KV_JAVA_OPTS", JVM_OPTIONS);
      cluster.nodes().forEach(each -> each.startWith(memory));
      cluster.awaitHealthy();
      NodeProcess leader = cluster.awaitLeader();
      node = cluster.without(leader).get(0);
      waitingForResponseMemory();

      // Writes that are in flight now would stay until their deadline.
      idleHeap();
      cluster.without(node).forEach(NodeProcess::kill);
      waitingForTheWindowOrALeader();
      waitingForALeaderToConfirm();
    }
    softly.assertAll();
  }

  private void waitingForResponseMemory() throws Exception {
    try (Connection connection = Api.ETCD.connect(node.endpoint())) {
      connection.put(KEYS.get(1), Bulk.value(1 << 20)).join();
    }
    List<String> gets = KEYS.subList(1, KEYS.size());
    var read = new Transaction(List.of(), gets).forEtcd();
    var write = new Transaction(List.of(KEYS.get(0)), gets).forEtcd();
    check("parked reads", PARKED, CALL_BYTES, unread(KVGrpc.getTxnMethod(), read));
    check("parked writes", PARKED, CALL_BYTES, unread(KVGrpc.getTxnMethod(), write));
  }

  private void waitingForTheWindowOrALeader() throws Exception {
    Transaction most = new Transaction(KEYS, List.of());
    for (Protocol protocol : Protocol.values()) {
      Budget budget = protocol == Protocol.JSON ? JSON_QUEUE : QUEUE;
      check(
          "largest writes, " + protocol,
          budget,
          transportOf(protocol),
          send(protocol, most, 2_800));
    }
    Transaction least = new Transaction(List.of("k"), List.of());
    check("smallest writes", QUEUE, 0, send(Protocol.PIPELINE, least, 12_000));
    var delete = DeleteRangeRequest.newBuilder().setKey(LONG_KEY).build();
    check("writes of a long key", QUEUE, CALL_BYTES, unread(KVGrpc.getDeleteRangeMethod(), delete));
  }

  private void waitingForALeaderToConfirm() throws Exception {
    Transaction most = new Transaction(List.of(), KEYS);
    for (Protocol protocol : List.of(Protocol.KV, Protocol.PIPELINE, Protocol.ETCD)) {
      check(
          "largest reads, " + protocol, PARKED, transportOf(protocol), send(protocol, most, 1_024));
    }
    // More than 100 of them must fit into the budget.
    var range = RangeRequest.newBuilder().setKey(LONG_KEY.substring(0, 4_000)).build();
    check("reads of a long key", PARKED, CALL_BYTES, unread(KVGrpc.getRangeMethod(), range));

    // Only their number is limited. They come last, because they stay until their deadline.
    int count = 4_096;
    Heap before = idleHeap();
    Load least = send(Protocol.PIPELINE, new Transaction(List.of(), List.of("k")), count);
    try (AutoCloseable _ = least.start(code -> {})) {
      Heap after = eventually("the reads").until(this::heap, heap -> heap.requests == count);
      compare("smallest reads", before, after, MemoryPlan.WAITING_REQUEST_BYTES);
    }
  }

  private static long transportOf(Protocol protocol) {
    return switch (protocol) {
      // The calls share the streams, each of which may hold a message of up to 2 MiB.
      case PIPELINE -> CALL_BYTES / 4;
      case KV, ETCD -> CALL_BYTES;
      // Each call has a connection of its own.
      case JSON -> CALL_BYTES * 3 / 2;
    };
  }

  private void check(String kind, Budget budget, long transportBytes, Load load) throws Exception {
    Heap before = idleHeap();
    AtomicInteger refused = new AtomicInteger();
    try (AutoCloseable _ = load.start(code -> refused.addAndGet(code == Status.Code.OK ? 0 : 1))) {
      eventually("a refusal of " + kind).until(() -> refused.get() > 0);
      Heap after = settledHeap(refused);
      long charged = budget.charged.applyAsLong(after);
      assertThat(charged).as(kind).isGreaterThan(100);
      compare(kind, before, after, budget.bytes / charged + transportBytes);
    }
  }

  private Heap idleHeap() {
    return eventually("an idle node").until(this::heap, heap -> heap.requests == 0);
  }

  /** Calls that are about to be refused take heap too. */
  private Heap settledHeap(AtomicInteger refused) throws IOException {
    while (true) {
      int earlier = refused.get();
      Heap heap = heap();
      if (refused.get() == earlier) {
        return heap;
      }
    }
  }

  private void compare(String kind, Heap before, Heap after, long chargedBytes) {
    long retained = (after.bytes - before.bytes) / after.requests;
    System.out.printf(
        "%s: %d wait, each holds %d bytes and is charged %d%n",
        kind, after.requests, retained, chargedBytes);
    softly.assertThat(retained).as(kind).isLessThanOrEqualTo(chargedBytes);
  }

  private Load send(Protocol protocol, Transaction txn, int count) {
    return done -> {
      Sender sender = new Sender(protocol, node.endpoint(), count);
      for (int i = 0; i < count; i++) {
        sender.send(txn, done);
      }
      return sender;
    };
  }

  /** As many calls as one connection may have. Their responses stay in the node. */
  private <Q, A> Load unread(MethodDescriptor<Q, A> method, Q request) {
    return done -> {
      Channels channels = new Channels();
      ManagedChannel channel = channels.openForLargeResponses(node.endpoint(), 16 << 10);
      for (int i = 0; i < 1_024; i++) {
        ClientCall<Q, A> call =
            channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES));
        call.start(
            new ClientCall.Listener<>() {
              @Override
              public void onClose(Status status, Metadata trailers) {
                done.accept(status.getCode());
              }
            },
            new Metadata());
        call.sendMessage(request);
        call.halfClose();
      }
      return channels::closeAfterCancellingCalls;
    };
  }

  private Heap heap() throws IOException {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    Process process =
        new ProcessBuilder(jcmd, "-J-XX:TieredStopAtLevel=1", "" + node.pid(), "GC.class_histogram")
            .redirectErrorStream(true)
            .start();
    String histogram = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(histogram).contains("Total");
    return new Heap(
        number(histogram, "Total +\\d+ +(\\d+)"),
        number(histogram, "(\\d+) +\\d+ +raftkv\\.service\\.Exchange\\s"),
        number(histogram, "(\\d+) +\\d+ +raftkv\\.service\\.WriteWindow\\$Waiting\\s"));
  }

  private static long number(String histogram, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(histogram);
    return found.find() ? Long.parseLong(found.group(1)) : 0;
  }
}
