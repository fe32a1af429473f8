package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.grpc.Status.Code;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.client.fake.FakeAuth;
import raftkv.client.fake.FakeCluster;
import raftkv.client.fake.FakeWatch;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;
import raftkv.client.session.Outcome;
import raftkv.client.session.RequestId;
import raftkv.client.session.RetryPolicy;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.PutRequest;

/** Logging in, and logging in again, on every path that a call can take. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LoginTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Treatment REJECT_TOKEN =
      Fixture.refuse(Code.UNAUTHENTICATED, "UNAUTHENTICATED", "NOT_APPLIED");

  private final FakeCluster cluster = new FakeCluster();
  private final FakeAuth auth = cluster.auth();
  private final List<KvClient> clients = new CopyOnWriteArrayList<>();
  private volatile String password = "first";

  @BeforeEach
  void enableAuthentication() {
    auth.require("first");
  }

  @AfterEach
  void stop() {
    clients.forEach(KvClient::close);
    cluster.close();
  }

  @ParameterizedTest
  @EnumSource
  void concurrentRequestsShareEachLogin(CallStyle style) {
    KvClient client = connect(cluster.config().withAsyncStyle(style), style);

    putConcurrently(client, "a");
    assertThat(auth.logins()).isEqualTo(1);
    auth.expireTokens();
    putConcurrently(client, "b");

    assertThat(auth.logins()).isEqualTo(2);
    assertThat(cluster.store().applied()).hasSize(200).doesNotHaveDuplicates();
  }

  private static void putConcurrently(KvClient client, String prefix) {
    IntStream.range(0, 100)
        .mapToObj(i -> client.async().put(prefix + i, KvValue.of("v")))
        .toList()
        .forEach(CompletableFuture::join);
  }

  @ParameterizedTest
  @EnumSource
  void writeWhoseResponseIsLostTakesEffectOnceAcrossALogin(CallStyle style) {
    cluster.node(1).next(Treatment.then(auth::expireTokens, Treatment.applyAndCrash()));

    PutResult put = connect(style).put("k", "v");

    assertThat(put.by().deduplicated()).isTrue();
    assertThat(auth.logins()).isEqualTo(2);
    assertThat(cluster.store().applied()).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource
  void failedLoginLeavesAnEarlierCopyUnknown(CallStyle style) {
    cluster.node(1).next(Treatment.then(() -> auth.require("other"), Treatment.applyAndCrash()));

    KvException failure = failureOf(() -> connect(style).put("k", "v"));

    assertThat(failure.reason()).isEqualTo(KvException.AUTH_FAILED);
    assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
    assertThat(failure.requestId()).isNotNull();
  }

  @Test
  void tokenRejectedAtApplyIsRetriedUnderTheSameNumber() {
    cluster.node(1).next(Fixture.refuse(Code.UNAUTHENTICATED, "UNAUTHENTICATED", "UNKNOWN"));

    connect(CallStyle.UNARY).put("k", "v");

    assertThat(cluster.node(1).received())
        .map(request -> ((PutRequest) request).getSeqNum())
        .containsExactly(1L, 1L);
  }

  @Test
  void cacheWaitsForAPasswordThatCanChange() throws InterruptedException {
    List<Long> asked = new CopyOnWriteArrayList<>();
    Supplier<String> late =
        () -> asked.add(System.nanoTime()) && asked.size() <= 4 ? "first" : "second";
    KvClient client = KvClient.builder(cluster.config()).credentials(FakeAuth.USER, late).connect();
    clients.add(client);
    client.put("other", "1");
    KvCache cache = client.cache("c/", Duration.ofMillis(10));

    auth.require("second");

    await().until(() -> asked.size() > 4 || cache.failure() != null);
    assertThat(cache.failure()).isNull();
    assertThat(asked.get(4) - asked.get(3)).as("the third pause").isGreaterThan(30_000_000L);
    assertThat(cache.awaitIndex(client.put("c/a", "1").modIndex(), TIMEOUT).size()).isOne();
  }

  @Test
  void cacheStopsIfAFixedPasswordIsRejected() {
    KvClient client =
        KvClient.builder(cluster.config()).credentials(FakeAuth.USER, "first").connect();
    clients.add(client);
    client.put("other", "1");
    KvCache cache = client.cache("c/", Duration.ofMillis(10));

    auth.require("second");

    await().until(() -> cache.failure() != null);
    assertThat(cache.failure().reason()).isEqualTo(KvException.AUTH_FAILED);
  }

  /** A cache or a lease would give up after UNAUTHENTICATED. */
  @Test
  void deadlineBeforeTheNextLoginIsNoPermanentError() {
    long hour = Duration.ofHours(1).toNanos();
    RetryPolicy pausesTooLong = new RetryPolicy(hour, hour, hour, hour, 0, 0, 0, 1);
    cluster.node(1).next(REJECT_TOKEN);
    KvClient client = connect(cluster.config().withPolicy(pausesTooLong), CallStyle.UNARY);

    KvException late = failureOf(() -> client.get("k"));

    assertThat(late.reason()).isEqualTo(KvException.DEADLINE);
    assertThat(late.isTransient()).isTrue();
  }

  @Test
  void replacedPipelineStillDeliversItsResponses() {
    KvClient client = connect(cluster.config(), CallStyle.PIPELINE);
    CompletableFuture<Void> release = new CompletableFuture<>();
    cluster.node(1).next(Treatment.answerAfter(release), REJECT_TOKEN);

    CompletableFuture<PutResult> slow = client.async().put("slow", KvValue.of("v"));
    client.put("fast", "v");
    assertThat(cluster.node(1).pipelinesOpened()).isEqualTo(2);
    release.complete(null);

    assertThat(slow.join().by().retried()).isFalse();
  }

  @Test
  void wrongPasswordFailsWithoutRetriesUntilItIsCorrected() {
    password = "wrong";
    KvClient client = connect(CallStyle.UNARY);

    KvException failure = failureOf(() -> client.put("k", "v"));

    assertThat(failure).hasMessage("cannot log in as 'alice': wrong user name or password");
    assertThat(failure.reason()).isEqualTo(KvException.AUTH_FAILED);
    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure.isTransient()).isFalse();
    assertThat(auth.logins()).isEqualTo(1);
    IntStream.range(0, 50).forEach(i -> failureOf(() -> client.get("k")));
    assertThat(auth.logins()).as("a rejected password is sent once a second").isLessThan(25);
    password = "first";
    assertThat(client.get("k").found()).isFalse();
  }

  @Test
  void passwordSourceThatThrowsFailsTheRequest() {
    KvClient.Builder builder = KvClient.builder(cluster.config());
    builder.credentials(
        FakeAuth.USER,
        () -> {
          throw new IllegalStateException("the vault is sealed");
        });

    try (KvClient client = builder.connect()) {
      assertThat(failureOf(() -> client.get("k"))).hasMessageEndingWith("the vault is sealed");
    }
  }

  @ParameterizedTest
  @EnumSource
  void loginsForOneRequestAreLimited(CallStyle style) {
    IntStream.range(0, 10).forEach(i -> cluster.node(1).next(REJECT_TOKEN));

    KvException failure = failureOf(() -> connect(style).get("k"));

    assertThat(failure.reason()).isEqualTo(KvException.UNAUTHENTICATED);
    assertThat(auth.logins()).isEqualTo(1 + Login.MAX_RENEWALS);
  }

  @Test
  void deniedRequestIsNotRetried() {
    cluster
        .node(1)
        .next(Fixture.refuse(Code.PERMISSION_DENIED, "PERMISSION_DENIED", "NOT_APPLIED"));

    KvException failure = failureOf(() -> connect(CallStyle.UNARY).put("k", "v"));

    assertThat(failure.reason()).isEqualTo(KvException.PERMISSION_DENIED);
    assertThat(auth.logins()).isEqualTo(1);
  }

  @ParameterizedTest
  @EnumSource
  void clientWithoutCredentialsIsToldImmediately(CallStyle style) {
    try (KvClient anonymous = new KvClient(cluster.config(), style)) {
      KvException failure = failureOf(() -> anonymous.get("k"));

      assertThat(failure.reason()).isEqualTo(KvException.UNAUTHENTICATED);
      assertThat(failure.isTransient()).isFalse();
    }
  }

  @ParameterizedTest
  @EnumSource
  void credentialsWaitUntilAuthenticationIsEnabled(CallStyle style) {
    try (FakeCluster open = new FakeCluster()) {
      KvClient client = connect(open.config(), style);
      client.put("a", "1");
      client.put("b", "1");
      assertThat(open.auth().logins()).isEqualTo(1);

      open.auth().require("first");
      client.put("c", "1");

      assertThat(open.auth().logins()).isEqualTo(2);
    }
  }

  @Test
  void loginFailsOverFromADeadNode() {
    cluster.node(1).stop();
    cluster.lead(2, 2);

    assertThat(connect(CallStyle.UNARY).put("k", "v").by().nodeId()).isEqualTo(2);
  }

  @Test
  @Tag("long")
  void loginAndRequestFailOverFromASilentLeader() {
    cluster.node(1).hang();
    cluster.lead(2, 2);

    KvClient client = connect(cluster.config().withTimeout(Duration.ofSeconds(6)), CallStyle.UNARY);

    assertThat(client.get("k").by().nodeId()).isEqualTo(2);
  }

  @Test
  void userAsksForTheLeaderWithoutReadingAKey() {
    KvClient client = connect(CallStyle.UNARY);
    cluster.node(1).next(Treatment.then(() -> cluster.lead(2, 2), Treatment.swallow()));

    assertThat(client.put("k", "v").by().nodeId()).isEqualTo(2);
    assertThat(auth.callsWithToken()).contains("Txn").doesNotContain("Get");
  }

  @Test
  void requestWaitsForAnElectionToLogIn() {
    auth.refuseLogins(Refusal.of(Code.UNAVAILABLE, "NO_LEADER"));
    CompletableFuture<PutResult> put = connect(CallStyle.UNARY).async().put("k", KvValue.of("v"));
    await().until(() -> auth.logins() > 3);

    auth.refuseLogins(null);

    assertThat(put.join().version()).isEqualTo(1);
  }

  @Test
  void writeThatTimesOutDuringALoginWasNotApplied() {
    IntStream.rangeClosed(1, 3).forEach(id -> cluster.node(id).hang());
    ClientConfig hurried = cluster.config().withTimeout(Duration.ofMillis(100));
    KvClient client = connect(hurried, CallStyle.UNARY);

    // Unlike a put, this write does not have to open a session first.
    KvException failure = failureOf(() -> client.cancel(new RequestId("me", 1)));

    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure).hasMessageContaining("timed out while logging in");
  }

  @Test
  void closeEndsTheCallsThatWaitForALogin() {
    cluster.node(1).hang();
    KvClient client = connect(CallStyle.UNARY);
    CompletableFuture<?> get = client.async().get("k", ReadMode.STALE);
    CompletableFuture<?> status = client.cluster().status(0, TIMEOUT);

    client.close();

    assertThat(failureOf(get).reason()).isEqualTo(KvException.CLOSED);
    assertThat(failureOf(status).reason()).isEqualTo(KvException.CLOSED);
  }

  @Test
  void watchResumesWithTheNewPassword() throws InterruptedException {
    KvClient client = connect(CallStyle.UNARY);
    Watch watch = client.watch(KeyRange.all(), WatchOptions.NOW);

    password = "second";
    auth.require("second");
    firstWatch().end(FakeAuth.unauthenticated());
    connect(CallStyle.UNARY).put("k", "v");

    assertThat(watch.next().events()).map(WatchEvent::key).containsExactly("k");
  }

  @Test
  void watchEndsWithAnOldPassword() {
    Watch watch = connect(CallStyle.UNARY).watch(KeyRange.all(), WatchOptions.NOW);

    auth.require("second");
    firstWatch().end(FakeAuth.unauthenticated());

    assertThat(catchThrowableOfType(KvException.class, watch::next).reason())
        .isEqualTo(KvException.AUTH_FAILED);
  }

  @Test
  void watchEndsWhenItsPermissionIsRevoked() {
    Watch watch = connect(CallStyle.UNARY).watch(KeyRange.all(), WatchOptions.NOW);

    firstWatch().end(Refusal.of(Code.PERMISSION_DENIED, "PERMISSION_DENIED").exception());

    assertThat(catchThrowableOfType(KvException.class, watch::next).reason())
        .isEqualTo(KvException.PERMISSION_DENIED);
    assertThat(auth.callsWithToken()).containsOnlyOnce("Watch");
  }

  @Test
  @Tag("long")
  void lockOutlivesItsToken() {
    LockOptions brief = LockOptions.DEFAULT.withTtl(Duration.ofSeconds(4));
    try (Lock lock = connect(CallStyle.UNARY).tryLock("job", brief)) {
      auth.expireTokens();
      long before = keepAlives();

      await().until(() -> keepAlives() >= before + 2);

      assertThat(lock.isHeld()).isTrue();
      assertThat(auth.logins()).isEqualTo(2);
    }
  }

  private long keepAlives() {
    return auth.callsWithToken().stream().filter("LeaseKeepAlive"::equals).count();
  }

  @Test
  void callsToOneNodeAndMemberCallsLogInAgain() {
    ClusterCalls calls = connect(CallStyle.UNARY).cluster();
    List<BackupResponse> messages = new CopyOnWriteArrayList<>();

    calls.status(1, TIMEOUT).join();
    auth.expireTokens();
    calls.status(1, TIMEOUT).join();
    auth.expireTokens();
    calls.backup(2, TIMEOUT, messages::add).join();
    auth.expireTokens();
    calls.membership().remove(3, 0).join();

    assertThat(messages).hasSize(3);
    assertThat(auth.logins()).isEqualTo(4);
  }

  @Test
  void statusWithoutAQuorumNeedsNoLoginIfTheNodeDoesNot() {
    try (FakeCluster open = new FakeCluster()) {
      Refusal noLeader = Refusal.of(Code.UNAVAILABLE, "NO_LEADER");
      open.auth().refuseLogins(noLeader);
      ClusterCalls calls = connect(open.config(), CallStyle.UNARY).cluster();

      assertThat(calls.status(0, TIMEOUT).join().getHeader().getNodeId()).isEqualTo(1);
      open.auth().require("first");
      assertThat(failureOf(calls.status(0, TIMEOUT)))
          .hasMessage("cannot log in as 'alice': told to answer NO_LEADER");
    }
  }

  @Test
  void discoveryShowsNoTokenToAnUnverifiedAddress() {
    cluster.publishEndpoints();
    cluster.node(3).moveToAnotherCluster();
    ClientConfig one = ClientConfig.of(List.of(cluster.node(1).endpoint()));
    KvClient client =
        KvClient.builder(one).discovery(true).credentials(FakeAuth.USER, "first").connect();
    clients.add(client);

    assertThat(client.cluster().allEndpoints().join())
        .containsExactly(cluster.node(1).endpoint(), cluster.node(2).endpoint());
    assertThat(auth.portsThatSawAToken()).doesNotContain(cluster.node(3).port());
  }

  private FakeWatch firstWatch() {
    return cluster.node(1).watches().get(0);
  }

  private KvClient connect(CallStyle style) {
    return connect(cluster.config().withTimeout(TIMEOUT), style);
  }

  private KvClient connect(ClientConfig config, CallStyle style) {
    KvClient client =
        KvClient.builder(config).credentials(FakeAuth.USER, () -> password).connect(style);
    clients.add(client);
    return client;
  }

  private static KvException failureOf(Runnable call) {
    KvException failure = catchThrowableOfType(KvException.class, call::run);
    assertThat(failure).isNotNull();
    return failure;
  }

  private static KvException failureOf(CompletableFuture<?> future) {
    return (KvException) future.handle((result, failure) -> failure).join();
  }
}
