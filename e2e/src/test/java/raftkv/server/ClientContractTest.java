package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.MessageLite;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Flow;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.client.ClientConfig;
import raftkv.client.Condition;
import raftkv.client.Election;
import raftkv.client.History;
import raftkv.client.KeyRange;
import raftkv.client.KvCache;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Lifetime;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.LogStream;
import raftkv.client.PageRequest;
import raftkv.client.Permission;
import raftkv.client.ReadMode;
import raftkv.client.Turn;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.WatchOptions;
import raftkv.client.WriteOptions;
import raftkv.client.session.RequestId;
import raftkv.testing.KvCluster;

/**
 * Tries every public method of kv-client against the contract for threads, callbacks and closing.
 * All the application's code that a case hands to the client throws.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ClientContractTest {
  /** Longer than a test, so that no expiry cleans up after the client. */
  private static final Duration LONG = Duration.ofMinutes(10);

  private static final LockOptions OPTIONS = LockOptions.DEFAULT.withTtl(LONG);
  private static final AtomicInteger NAMES = new AtomicInteger();

  @Test
  void everyMethodHasACase() throws Exception {
    assertThat(ClientMethods.all().stream().map(ClientMethods::nameOf))
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(ClientMethods.Kind.values()).flatMap(ClientMethods.Kind::names).toList());
  }

  @Nested
  @Tag("long")
  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  class EveryMethod {
    private final KvCluster cluster = KvCluster.start(1);
    private final KvClient observer = cluster.client();

    /** Held, because the JDK forgets the level of a logger that nobody refers to. */
    private final Logger log = Logger.getLogger("raftkv.client");

    @BeforeAll
    void hideTheExpectedWarnings() {
      log.setLevel(Level.OFF);
    }

    @AfterAll
    void stop() {
      log.setLevel(null);
      cluster.close();
    }

    Stream<Method> methods() throws Exception {
      return ClientMethods.all().stream()
          .filter(method -> ClientMethods.kindOf(method) != ClientMethods.Kind.PASSIVE);
    }

    Stream<Method> methodsWithObjects() throws Exception {
      return methods()
          .filter(method -> !Stream.of(method.getParameterTypes()).allMatch(Class::isPrimitive));
    }

    @ParameterizedTest
    @MethodSource("methodsWithObjects")
    void nullIsRefusedAtOnceAndChangesNothing(Method method) throws Exception {
      try (Case call = new Case(method)) {
        List<Object> before = call.state();
        for (int i = 0; i < call.arguments.length; i++) {
          @Nullable Object[] arguments = call.arguments.clone();
          arguments[i] = null;
          if (!method.getParameterTypes()[i].isPrimitive()) {
            assertThatThrownBy(() -> call.invoke(arguments), "argument %d", i)
                .isInstanceOf(NullPointerException.class);
          }
        }
        assertThat(call.state()).isEqualTo(before);
      }
    }

    @ParameterizedTest
    @MethodSource("methods")
    void inACallbackItNeverWaits(Method method) throws Exception {
      try (Case call = new Case(method)) {
        List<Object> before = call.state();
        FutureTask<@Nullable Object> task = new FutureTask<>(call::invoke);
        call.nextCallback.set(task);
        var _ = call.client.async().get(call.name, ReadMode.STALE);

        if (call.kind == ClientMethods.Kind.BLOCKS) {
          assertThatThrownBy(task::get).hasCauseInstanceOf(IllegalStateException.class);
          assertThat(call.state()).isEqualTo(before);
        } else {
          call.assertEnds(() -> task.get());
        }
      }
    }

    @ParameterizedTest
    @MethodSource("methods")
    void throwingCallbacksDisturbNothingElse(Method method) throws Exception {
      try (Case call = new Case(method)) {
        call.traceThrows.set(true);

        call.assertEnds(call::invoke);

        if (!ClientMethods.nameOf(method).equals("KvClient.close")) {
          assertThat(call.client.put(call.name, "still works").modIndex()).isPositive();
        }
      }
    }

    @ParameterizedTest
    @MethodSource("methods")
    void racingWithCloseItEndsAndLeavesNoKeyInAQueue(Method method) throws Exception {
      try (Case call = new Case(method)) {
        boolean queues =
            Set.of(Lock.class, Election.class, Turn.class).contains(method.getReturnType());
        List<CompletableFuture<Void>> racers = new ArrayList<>();
        if (queues) {
          observer.put(call.name + "/holder", "blocks the queue");
          racers.add(call.inBackground());
          eventually(() -> call.queueLength() == 2);
        }
        racers.add(call.inBackground());

        call.client.close();

        racers.forEach(CompletableFuture::join);
        if (queues || call.receiver instanceof Turn) {
          eventually(() -> call.queueLength() == 1);
        }
        call.assertRefusedAsClosed();
      }
    }

    /** The race is short, so it is tried with many offsets. */
    @Test
    void closingALogStreamWhileItsClientClosesNeverFails() throws InterruptedException {
      for (long offsetNanos = 0; offsetNanos < 1_500_000; offsetNanos += 5_000) {
        KvClient client = KvClient.connect(ClientConfig.of(cluster.endpoints()));
        LogStream stream = client.cluster().followLog(0, 0);
        assertThat(stream.next(LONG)).isNotNull();
        long dueNanos = System.nanoTime() + offsetNanos;
        Runnable close =
            () -> {
              while (System.nanoTime() - dueNanos < 0) {
                Thread.onSpinWait();
              }
              stream.close();
            };
        CompletableFuture<Void> closed =
            CompletableFuture.runAsync(close, task -> new Thread(task).start());

        client.close();

        assertThat(closed).succeedsWithin(LONG);
      }
    }

    private Stream<Long> leases() {
      return Arrays.stream(observer.leases().list().join()).boxed();
    }

    /** One method, with a client, a receiver and valid arguments of its own. */
    private final class Case implements AutoCloseable {
      final String name = "case" + NAMES.incrementAndGet();
      final AtomicReference<@Nullable Runnable> nextCallback = new AtomicReference<>();
      final AtomicBoolean traceThrows = new AtomicBoolean();
      final ClientConfig config = ClientConfig.of(cluster.endpoints()).withTimeout(LONG);
      final KvClient client = KvClient.connect(config.withTrace(line -> onTrace()));
      final long index = observer.put(name, "value").modIndex();
      final Set<Long> olderLeases = Set.copyOf(leases().toList());
      final Method method;
      final ClientMethods.Kind kind;
      final Object receiver;
      final @Nullable Object[] arguments;

      Case(Method method) throws Exception {
        this.method = method;
        this.kind = ClientMethods.kindOf(method);
        this.receiver = receiver(method.getDeclaringClass());
        this.arguments = new Object[method.getParameterCount()];
        for (int i = 0; i < arguments.length; i++) {
          arguments[i] = argument(method.getParameterTypes()[i]);
        }
      }

      private void onTrace() {
        Runnable callback = nextCallback.getAndSet(null);
        if (callback != null) {
          callback.run();
        }
        if (traceThrows.get()) {
          throw new BrokenError();
        }
      }

      private Object receiver(Class<?> type) {
        KeyRange key = KeyRange.key(name);
        return switch (type.getSimpleName()) {
          case "KvClient" -> client;
          case "Builder" -> KvClient.builder(config);
          case "ClientConfig" -> config;
          case "AsyncKv" -> client.async();
          case "AuthCalls" -> client.auth();
          case "ClusterCalls" -> client.cluster();
          case "MemberCalls" -> client.cluster().membership();
          case "LeaseCalls" -> client.leases();
          case "Lease" -> client.openLease(LONG);
          case "Registration" -> client.register(name, "up", LONG);
          case "Lock" -> Objects.requireNonNull(client.tryLock(name, OPTIONS));
          case "Election" -> Objects.requireNonNull(client.tryElect(name, KvValue.of(""), OPTIONS));
          case "Turn" -> blockedTurn();
          case "KvCache" -> client.cache(name);
          case "Watch" -> client.watch(key, WatchOptions.from(index));
          case "History" -> client.history(key, WatchOptions.from(index), Long.MAX_VALUE);
          case "LogStream" -> client.cluster().followLog(0, 0);
          default -> throw new AssertionError("no receiver of " + type);
        };
      }

      private Turn<Lock> blockedTurn() {
        observer.put(name + "/holder", "blocks the queue");
        Turn<Lock> turn = client.async().lock(name, OPTIONS);
        eventually(() -> turn.blocker() != null);
        return turn;
      }

      private Object argument(Class<?> type) throws Exception {
        if (MessageLite.class.isAssignableFrom(type)) {
          return type.getMethod("getDefaultInstance").invoke(null);
        }
        return switch (type.getSimpleName()) {
          case "int" -> 0;
          case "long" -> receiver instanceof KvCache || receiver instanceof KvClient ? index : 0L;
          case "OptionalLong" -> OptionalLong.empty();
          case "String" -> name;
          case "String[]" -> new String[] {cluster.endpoint(1)};
          case "Duration" -> LONG;
          case "KvValue" -> KvValue.of("other");
          case "KeyRange" -> KeyRange.key(name);
          case "PageRequest" -> PageRequest.of(name);
          case "Txn" -> Txn.of(TxnOperation.put(name, "other"));
          case "Condition" -> new Condition.Absent();
          case "Lifetime" -> new Lifetime.Ttl(LONG);
          case "RequestId" -> new RequestId(name, 1);
          case "Permission" -> Permission.of(Permission.Access.READ, KeyRange.key(name));
          case "ClientConfig" -> config;
          case "ReadMode" -> ReadMode.LINEARIZABLE;
          case "WriteOptions" -> WriteOptions.DEFAULT;
          case "WatchOptions" ->
              method.getName().equals("history") ? WatchOptions.from(index) : WatchOptions.NOW;
          case "LockOptions" -> OPTIONS;
          case "Consumer" -> (Consumer<Object>) value -> fail();
          case "Supplier" -> (Supplier<String>) ClientContractTest::fail;
          case "Listener" -> (KvCache.Listener) (view, changes) -> fail();
          default -> throw new AssertionError("no argument of " + type);
        };
      }

      @Nullable Object invoke() throws Exception {
        return invoke(arguments);
      }

      @Nullable Object invoke(@Nullable Object[] with) throws Exception {
        try {
          return method.invoke(receiver, with);
        } catch (InvocationTargetException thrown) {
          throw thrown.getCause() instanceof Exception cause ? cause : thrown;
        }
      }

      CompletableFuture<Void> inBackground() {
        return CompletableFuture.runAsync(
            () -> assertEnds(this::invoke), task -> new Thread(task).start());
      }

      /** The call ends with a result, a node's refusal, CLOSED or its callback's exception. */
      void assertEnds(Callable<@Nullable Object> start) {
        Throwable failure = failureOf(start);
        if (failure != null && !(failure instanceof BrokenError)) {
          assertThat(kind).as("%s", failure).isNotEqualTo(ClientMethods.Kind.NEVER_FAILS);
          assertThat(failure).isInstanceOf(KvException.class);
        }
      }

      void assertRefusedAsClosed() {
        Throwable failure = failureOf(this::invoke);
        // A stream first returns what it has received, and a cache keeps its view.
        boolean mayHaveData = receiver instanceof AutoCloseable && !(receiver instanceof KvClient);
        if (kind == ClientMethods.Kind.NEVER_FAILS) {
          assertThat(failure).isNull();
        } else if (failure != null || !mayHaveData) {
          assertThat(failure)
              .isInstanceOfSatisfying(
                  KvException.class, why -> assertThat(why.reason()).isEqualTo(KvException.CLOSED));
        }
      }

      private @Nullable Throwable failureOf(Callable<@Nullable Object> start) {
        Throwable failure = catchThrowable(() -> follow(start.call()));
        return failure instanceof CompletionException ? failure.getCause() : failure;
      }

      /** Waits for the end of what a call has started. */
      private void follow(@Nullable Object result) throws Exception {
        if (result instanceof CompletableFuture<?> future) {
          var _ = future.thenRun(ClientContractTest::fail);
          if (Set.of("end", "left").contains(method.getName())) {
            close(receiver);
          }
          future.join();
        } else if (result instanceof Flow.Publisher<?> publisher) {
          BrokenSubscriber subscriber = new BrokenSubscriber();
          publisher.subscribe(subscriber);
          eventually(() -> observer.put(name, "changed") != null && subscriber.error.isDone());
          subscriber.error.join();
        } else if (result instanceof History history) {
          history.next();
        } else if (result instanceof LogStream stream) {
          stream.next(LONG);
        } else if (result instanceof KvClient another) {
          another.close();
        }
      }

      private void close(Object handle) throws Exception {
        if (handle instanceof Turn<?> turn) {
          turn.cancel(false);
        } else {
          ((AutoCloseable) handle).close();
        }
      }

      long queueLength() {
        return observer.count(name + "/", ReadMode.LINEARIZABLE).count();
      }

      /** This case's keys and leases, after all that the client has sent was applied. */
      List<Object> state() {
        client.put("barrier", "first");
        client.put("barrier", "second");
        return List.of(
            observer.list(PageRequest.of(name), ReadMode.LINEARIZABLE).entries(),
            leases().filter(id -> !olderLeases.contains(id)).toList());
      }

      @Override
      public void close() {
        client.close();
      }
    }
  }

  private static void eventually(Callable<Boolean> condition) {
    await().atMost(Duration.ofSeconds(30)).pollInterval(Duration.ofMillis(1)).until(condition);
  }

  private static String fail() {
    throw new BrokenError();
  }

  /** An error, so that catching only exceptions is not enough. */
  private static final class BrokenError extends AssertionError {
    private static final long serialVersionUID = 1;
  }

  private static final class BrokenSubscriber implements Flow.Subscriber<Object> {
    final CompletableFuture<Void> error = new CompletableFuture<>();

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Object batch) {
      throw new BrokenError();
    }

    @Override
    public void onError(Throwable why) {
      error.completeExceptionally(why);
      throw new BrokenError();
    }

    @Override
    public void onComplete() {
      throw new BrokenError();
    }
  }
}
