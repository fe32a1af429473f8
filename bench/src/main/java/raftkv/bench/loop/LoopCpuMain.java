package raftkv.bench.loop;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import raftkv.bench.grpc.Channels;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;

/**
 * The load behind {@code bench/loop-cpu.sh}. It uses etcd's API on the leader, with mutual TLS. For
 * each workload it prints a line with tabs: the name, and the microseconds of CPU per operation of
 * the loop and of the whole node, except for its compilers.
 */
public final class LoopCpuMain {
  private static final int KEYS = 10_000;
  private static final int IN_FLIGHT = 64;
  private static final int CONNECTIONS = 1_000;
  private static final int WATCHERS = 100;
  private static final int LISTED_KEYS = 500;
  private static final ByteString VALUE = ByteString.copyFrom(new byte[256]);

  private final Path threads;
  private final long warmUpSeconds;
  private final long seconds;
  private final AtomicLong turn = new AtomicLong();
  private final AtomicLong operations = new AtomicLong();

  /** Starts one call, and passes on the number of operations that it stands for. */
  private interface Operation {
    void start(Channel channel, LongConsumer done);
  }

  private LoopCpuMain(String pid, long warmUpSeconds, long seconds) {
    this.threads = Path.of("/proc", pid, "task");
    this.warmUpSeconds = warmUpSeconds;
    this.seconds = seconds;
  }

  /** Arguments: endpoint, process id, certificate's directory, warm-up and measured seconds. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    LoopCpuMain main =
        new LoopCpuMain(arguments[1], Long.parseLong(arguments[3]), Long.parseLong(arguments[4]));
    try (Channels channels = new Channels(Path.of(arguments[2]))) {
      List<Channel> all = new ArrayList<>();
      while (all.size() < CONNECTIONS) {
        all.add(channels.open(arguments[0]));
      }
      main.measureAll(all);
    }
  }

  private void measureAll(List<Channel> all) throws IOException, InterruptedException {
    List<Channel> one = Collections.nCopies(IN_FLIGHT, all.get(0));
    measure("put, 1 connection", one, this::put);
    measure("get, 1 connection", one, this::get);
    measure("listed key", one.subList(0, 4), this::list);
    all.forEach(
        each ->
            KVGrpc.newBlockingStub(each).range(RangeRequest.newBuilder().setKey(key(0)).build()));
    measure("put, 1,000 connections", all, this::put);
    measure("get, 1,000 connections", all, this::get);
    all.subList(1, 1 + WATCHERS).forEach(this::watch);
    measure(
        "watch event", one.subList(0, 1), (channel, done) -> put(channel, count -> done.accept(0)));
  }

  /** Keeps one call in flight for each element of the list. */
  private void measure(String name, List<Channel> callers, Operation operation)
      throws IOException, InterruptedException {
    AtomicBoolean isRunning = new AtomicBoolean(true);
    CountDownLatch ended = new CountDownLatch(callers.size());
    callers.forEach(channel -> repeat(channel, operation, isRunning, ended));
    TimeUnit.SECONDS.sleep(warmUpSeconds);
    Cpu before = cpu();
    operations.set(0);
    TimeUnit.SECONDS.sleep(seconds);
    double thousands = operations.get() * 1e3;
    Cpu after = cpu();
    isRunning.set(false);
    ended.await();
    System.out.printf(
        Locale.ROOT,
        "%s\t%.3f\t%.3f%n",
        name,
        (after.loopNanos - before.loopNanos) / thousands,
        (after.nodeNanos - before.nodeNanos) / thousands);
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

  /** A failure would falsify the figures, so it ends the program. Closing cancels the watches. */
  private static <T> StreamObserver<T> each(Consumer<T> action) {
    return new StreamObserver<>() {
      @Override
      public void onNext(T response) {
        action.accept(response);
      }

      @Override
      public void onError(Throwable failure) {
        if (!String.valueOf(failure.getMessage()).contains("shutdownNow")) {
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
        } catch (NoSuchFileException ended) {
          // Only idle threads end.
        }
      }
    }
    return new Cpu(loop, node);
  }
}
