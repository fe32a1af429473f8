package raftkv.bench.loop;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.IntToDoubleFunction;
import java.util.function.LongConsumer;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import raftkv.bench.grpc.Channels;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;

/**
 * The load behind {@code bench/run loop-cpu}. It uses etcd's API on the leaders of several
 * clusters, with mutual TLS. A machine's speed can halve within seconds, so the clusters take short
 * turns, and each turn is compared with that of the first cluster in the same round.
 */
public final class LoopCpuMain {
  private static final int KEYS = 10_000;
  private static final int IN_FLIGHT = 64;
  private static final int CONNECTIONS = 1_000;
  private static final int WATCHERS = 100;
  private static final int LISTED_KEYS = 500;
  private static final int LISTS_IN_FLIGHT = 4;
  private static final long RAMP_UP_MILLIS = 500;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

  private final String name;
  private final Path threads;
  private final List<Channel> all;
  private final Map<Workload, List<Sample>> samples = new EnumMap<>(Workload.class);
  private final AtomicLong turn = new AtomicLong();
  private final AtomicLong operations = new AtomicLong();

  private enum Workload {
    PUT("put, 1 connection"),
    GET("get, 1 connection"),
    CROWD_PUT("put, 1,000 connections"),
    CROWD_GET("get, 1,000 connections"),
    EVENT("watch event"),
    LIST("listed key");

    final String title;

    Workload(String title) {
      this.title = title;
    }
  }

  /** Starts one call, and passes on the number of operations that it stands for. */
  private interface Operation {
    void start(Channel channel, LongConsumer done);
  }

  /** The microseconds of CPU per operation, without the compilers, and operations per second. */
  private record Sample(double loop, double node, double rate) {}

  private LoopCpuMain(String name, String pid, List<Channel> all) {
    this.name = name;
    this.threads = Path.of("/proc", pid, "task");
    this.all = all;
  }

  /**
   * Arguments: the certificate's directory, seconds of warm-up, rounds, and then the name, endpoint
   * and process id of each leader.
   */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Channels channels = new Channels(Path.of(arguments[0]));
    List<LoopCpuMain> cases = new ArrayList<>();
    for (int i = 3; i < arguments.length; i += 3) {
      cases.add(
          new LoopCpuMain(arguments[i], arguments[i + 2], connect(channels, arguments[i + 1])));
    }
    // A new workload makes the JIT compiler discard code, so all run before any is measured.
    for (Workload workload : Workload.values()) {
      for (LoopCpuMain each : cases) {
        each.run(workload, Long.parseLong(arguments[1]));
      }
    }
    for (int round = Integer.parseInt(arguments[2]); round > 0; round--) {
      for (Workload workload : Workload.values()) {
        for (int turn = 0; turn < cases.size(); turn++) {
          LoopCpuMain next = cases.get((round + turn) % cases.size());
          next.samples
              .computeIfAbsent(workload, any -> new ArrayList<>())
              .add(next.run(workload, 1));
        }
      }
    }
    cases.forEach(each -> each.print(cases.get(0)));
    channels.closeAfterCancellingCalls();
  }

  private void print(LoopCpuMain first) {
    System.out.println(name);
    samples.forEach(
        (workload, own) -> {
          List<Sample> others = Objects.requireNonNull(first.samples.get(workload));
          System.out.printf(
              "%-24s loop %s   node %s   %s%n",
              workload.title,
              figure("%7.2f us", own, others, Sample::loop),
              figure("%7.2f us", own, others, Sample::node),
              figure("%8.0f/s", own, others, Sample::rate));
        });
  }

  private static String figure(
      String format, List<Sample> own, List<Sample> others, ToDoubleFunction<Sample> field) {
    IntToDoubleFunction value = round -> field.applyAsDouble(own.get(round));
    IntToDoubleFunction ratio =
        round -> value.applyAsDouble(round) / field.applyAsDouble(others.get(round));
    return String.format(
        Locale.ROOT, format + " (%.2f)", median(own.size(), value), median(own.size(), ratio));
  }

  private static double median(int rounds, IntToDoubleFunction value) {
    double[] sorted = IntStream.range(0, rounds).mapToDouble(value).sorted().toArray();
    return (sorted[(rounds - 1) / 2] + sorted[rounds / 2]) / 2;
  }

  private static List<Channel> connect(Channels channels, String endpoint) {
    List<Channel> all = new ArrayList<>();
    while (all.size() < CONNECTIONS) {
      Channel channel = channels.open(endpoint);
      // The client port opens a moment after the node is ready.
      KVGrpc.newBlockingStub(channel)
          .withWaitForReady()
          .withDeadlineAfter(1, TimeUnit.MINUTES)
          .range(RangeRequest.newBuilder().setKey(key(0)).build());
      all.add(channel);
    }
    return all;
  }

  private Sample run(Workload workload, long seconds) throws IOException, InterruptedException {
    List<Channel> one = Collections.nCopies(IN_FLIGHT, all.get(0));
    return switch (workload) {
      case PUT -> measure(one, this::put, seconds);
      case GET -> measure(one, this::get, seconds);
      case CROWD_PUT -> measure(all, this::put, seconds);
      case CROWD_GET -> measure(all, this::get, seconds);
      case EVENT -> measureEvents(seconds);
      case LIST -> measure(one.subList(0, LISTS_IN_FLIGHT), this::list, seconds);
    };
  }

  private Sample measureEvents(long seconds) throws IOException, InterruptedException {
    try (Context.CancellableContext watches = Context.current().withCancellation()) {
      watches.run(() -> all.subList(1, 1 + WATCHERS).forEach(this::watch));
      return measure(
          all.subList(0, 1), (channel, done) -> put(channel, count -> done.accept(0)), seconds);
    }
  }

  /** Keeps one call in flight for each element of the list. */
  private Sample measure(List<Channel> callers, Operation operation, long seconds)
      throws IOException, InterruptedException {
    AtomicBoolean isRunning = new AtomicBoolean(true);
    CountDownLatch ended = new CountDownLatch(callers.size());
    callers.forEach(channel -> repeat(channel, operation, isRunning, ended));
    TimeUnit.MILLISECONDS.sleep(RAMP_UP_MILLIS);
    Cpu before = cpu();
    operations.set(0);
    TimeUnit.SECONDS.sleep(seconds);
    double count = operations.get();
    Cpu after = cpu();
    isRunning.set(false);
    ended.await();
    return new Sample(
        (after.loopNanos - before.loopNanos) / count / 1e3,
        (after.nodeNanos - before.nodeNanos) / count / 1e3,
        count / seconds);
  }

  private void repeat(
      Channel channel, Operation operation, AtomicBoolean isRunning, CountDownLatch ended) {
    if (!isRunning.get()) {
      ended.countDown();
      return;
    }
    operation.start(
        channel,
        count -> {
          operations.addAndGet(count);
          repeat(channel, operation, isRunning, ended);
        });
  }

  private void put(Channel channel, LongConsumer done) {
    PutRequest request =
        PutRequest.newBuilder().setKey(key(turn.incrementAndGet())).setValue(VALUE).build();
    KVGrpc.newStub(channel).put(request, each(response -> done.accept(1)));
  }

  private void get(Channel channel, LongConsumer done) {
    RangeRequest request = RangeRequest.newBuilder().setKey(key(turn.incrementAndGet())).build();
    KVGrpc.newStub(channel).range(request, each(response -> done.accept(1)));
  }

  private void list(Channel channel, LongConsumer done) {
    RangeRequest request =
        RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(LISTED_KEYS)).build();
    KVGrpc.newStub(channel).range(request, each(response -> done.accept(response.getKvsCount())));
  }

  private void watch(Channel channel) {
    var create = WatchCreateRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS - 1));
    WatchGrpc.newStub(channel)
        .watch(each(response -> operations.addAndGet(response.getEventsCount())))
        .onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
  }

  private static ByteString key(long number) {
    return ByteString.copyFromUtf8("bench/" + (KEYS + number % KEYS));
  }

  /** A failure would falsify the figures, so it ends the program. */
  private static <T> StreamObserver<T> each(Consumer<T> action) {
    return new StreamObserver<>() {
      @Override
      public void onNext(T response) {
        action.accept(response);
      }

      @Override
      public void onError(Throwable failure) {
        // Only the watches are cancelled.
        if (!Context.current().isCancelled()) {
          System.err.println("bench: " + failure);
          Runtime.getRuntime().halt(1);
        }
      }

      @Override
      public void onCompleted() {}
    };
  }

  private record Cpu(long loopNanos, long nodeNanos) {}

  private Cpu cpu() throws IOException {
    long loop = 0;
    long node = 0;
    try (DirectoryStream<Path> all = Files.newDirectoryStream(threads)) {
      for (Path thread : all) {
        try {
          String name = Files.readString(thread.resolve("comm")).strip();
          long nanos =
              Long.parseLong(Files.readString(thread.resolve("schedstat")).split(" ", 2)[0]);
          loop += name.endsWith("-loop") ? nanos : 0;
          node += name.contains("Compiler") ? 0 : nanos;
        } catch (IOException ended) {
          // Only idle threads end.
        }
      }
    }
    return new Cpu(loop, node);
  }
}
