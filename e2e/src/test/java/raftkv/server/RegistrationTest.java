package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.client.AuthCalls;
import raftkv.client.ClientConfig;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.Permission;
import raftkv.client.Registration;
import raftkv.client.session.Outcome;
import raftkv.e2e.cluster.Waiting;
import raftkv.testing.KvCluster;

/** A registration on a real node, with a fault at a chosen step. */
@Timeout(120)
class RegistrationTest {
  private static final String KEY = "services/web";

  /** Longer than a test, so that no expiry cleans up after the registration. */
  private static final Duration LONG = Duration.ofMinutes(10);

  private static final Duration SHORT = Duration.ofSeconds(2);

  private KvCluster cluster;
  private KvClient observer;
  private Registrant registrant;

  @BeforeEach
  void start() throws IOException {
    cluster = KvCluster.start(1);
    observer = connectAs("root");
    registrant = new Registrant(cluster, Waiting.PATIENCE);
  }

  @AfterEach
  void stop() throws IOException {
    registrant.close();
    observer.close();
    cluster.close();
  }

  private KvClient connectAs(String user) {
    ClientConfig config = ClientConfig.of(cluster.endpoints()).withTimeout(Waiting.PATIENCE);
    return KvClient.builder(config).credentials(user, "secret").connect();
  }

  private Registration register(Duration ttl) {
    return registrant.client.register(KEY, "mine", ttl);
  }

  private void useShortTimeout() throws IOException {
    registrant.close();
    registrant = new Registrant(cluster, SHORT);
    eventually("a session").ignoreExceptions().until(() -> registrant.client.put("a", "") != null);
  }

  private String value() {
    KvEntry entry = observer.get(KEY).entry();
    return entry == null ? "" : entry.value().toText();
  }

  private void awaitValue(String expected) {
    eventually("the value '" + expected + "'").until(() -> value().equals(expected));
  }

  private long[] leases() {
    return observer.leases().list().join();
  }

  @Test
  void itReplacesAPredecessorRestoresItsKeyAndYieldsToASuccessor() {
    observer.put(KEY, "predecessor");
    Registration registration = register(LONG);
    assertThat(value()).isEqualTo("mine");
    assertThat(registration.isRegistered()).isTrue();

    observer.delete(KEY);
    awaitValue("mine");
    observer.leases().revoke(observer.get(KEY).entry().leaseId()).join();
    awaitValue("mine");
    try (Registration successor = observer.register(KEY, "successor", LONG)) {
      eventually("the loss").until(() -> !registration.isRegistered());
      assertThat(successor.isRegistered()).isTrue();
    }
    awaitValue("mine");
    observer.put(KEY, "permanent");
    registration.close();

    assertThat(value()).isEqualTo("permanent");
    assertThat(leases()).isEmpty();
  }

  @Tag("long")
  @Test
  void onlyALastingTakeoverIsLogged() {
    Logger log = Logger.getLogger(Registration.class.getName());
    List<String> lines = new CopyOnWriteArrayList<>();
    log.setFilter(line -> !lines.add(line.getMessage()));
    Registration old = register(LONG);
    registrant.await("Watch from", 1);
    try (Registration _ = observer.register(KEY, "changed", LONG);
        Registration _ = observer.register("other", "mine", LONG)) {
      registrant.await("Watch from", 2);
      old.close();
      observer.put("other", "theirs");

      eventually("a warning").until(() -> !lines.isEmpty());
      assertThat(lines)
          .containsExactly("cannot register 'other': another client has taken the key");
    } finally {
      log.setFilter(null);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aWriteBetweenItsReadAndItsPutIsReplacedOnlyAtTheStart(boolean isFirst) {
    Runnable overtake = () -> CompletableFuture.runAsync(() -> observer.put(KEY, "other")).join();
    if (isFirst) {
      registrant.before("Txn copy", overtake);
    }
    try (Registration registration = register(LONG)) {
      if (!isFirst) {
        registrant.await("Watch from", 1);
        registrant.before("Txn copy", overtake);
        observer.delete(KEY);
        registrant.await("Watch from", 2);
      }

      assertThat(value()).isEqualTo(isFirst ? "mine" : "other");
      assertThat(registration.isRegistered()).isEqualTo(isFirst);
    }
  }

  @Tag("long")
  @Test
  void aFirstPutWhoseResponseIsLostIsNotRepeated() throws IOException {
    useShortTimeout();
    registrant.before("Txn copy", registrant.link::loseResponses);

    assertThatThrownBy(() -> register(LONG))
        .isInstanceOfSatisfying(
            KvException.class, why -> assertThat(why.outcome()).isEqualTo(Outcome.UNKNOWN));
    observer.put(KEY, "successor");
    registrant.link.reset();

    eventually("a connection").ignoreExceptions().until(() -> registrant.client.get(KEY).found());
    eventually("silence").during(SHORT).until(() -> value().equals("successor"));
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"LeaseGrant copy", "Txn copy"})
  void aLostResponseDuringARepairLeaksNoLease(String step) throws IOException {
    useShortTimeout();
    try (Registration registration = register(SHORT)) {
      registrant.before(step, registrant.link::loseResponses);
      long sent = registrant.count(step);
      observer.leases().revoke(observer.get(KEY).entry().leaseId()).join();
      registrant.await(step, sent + 1);
      registrant.await("List copy", registrant.count("List copy") + 1);
      registrant.link.reset();

      eventually("one lease").until(() -> registration.isRegistered() && leases().length == 1);
      assertThat(value()).isEqualTo("mine");
    }
  }

  /** A full store would refuse a new lease and a put. */
  @Tag("long")
  @Test
  void aLeaseThatOutlastsAnOutageIsRenewedWithoutAWrite() throws IOException {
    try (Registration registration = register(SHORT.multipliedBy(2))) {
      KvEntry before = observer.get(KEY).entry();
      registrant.await("Watch from", 1);
      registrant.link.loseResponses();
      keepAliveUntil(before.leaseId(), () -> !registration.isRegistered());
      registrant.link.reset();
      keepAliveUntil(before.leaseId(), registration::isRegistered);

      assertThat(observer.get(KEY).entry()).isEqualTo(before);
      assertThat(registrant.count("LeaseGrant copy")).isOne();
    }
    assertThat(leases()).isEmpty();
  }

  /** Keeps a lease as a cluster without a quorum does. */
  private void keepAliveUntil(long lease, BooleanSupplier condition) {
    eventually("the registration's next step")
        .until(() -> observer.leases().keepAlive(lease).join() != null && condition.getAsBoolean());
  }

  @ParameterizedTest
  @ValueSource(strings = {"List copy", "LeaseGrant copy", "Txn copy"})
  void closingDuringARepairLeavesNothing(String step) {
    Registration registration = register(LONG);
    registrant.await("Watch from", 1);
    CompletableFuture<Void> closed = new CompletableFuture<>();
    // The first put finds that the lease is gone, so the steps after the next read are a repair.
    registrant.before(
        "Txn copy",
        () ->
            registrant.before(
                step,
                () -> {
                  registration.close();
                  closed.complete(null);
                }));
    observer.leases().revoke(observer.get(KEY).entry().leaseId()).join();
    closed.join();

    registrant.client.put("barrier", "");
    eventually("no lease").until(() -> leases().length == 0);
    assertThat(value()).isEmpty();
    assertThat(registration.isRegistered()).isFalse();
  }

  @Test
  void aClosedClientLeavesTheKeyToExpire() {
    Registration registration = register(LONG);

    registrant.client.close();
    registration.close();

    assertThat(registration.isRegistered()).isFalse();
    assertThat(value()).isEqualTo("mine");
  }

  @Test
  void aClientThatClosesDuringTheFirstPutLeavesNothing() {
    registrant.before("Txn copy", registrant.client::close);

    assertThatThrownBy(() -> register(LONG)).hasMessageContaining("closed");

    eventually("no lease").until(() -> leases().length == 0);
    assertThat(value()).isEmpty();
  }

  @Test
  void aDeletionThatIsCompactedBeforeTheWatchStartsIsNoticed() {
    Runnable deleteAndCompact =
        () -> {
          observer.delete(KEY);
          observer.put("other", "1");
          observer.cluster().compact(observer.put("other", "2").modIndex()).join();
        };
    registrant.before("Watch from", () -> CompletableFuture.runAsync(deleteAndCompact).join());
    try (Registration _ = register(LONG)) {
      registrant.await("Watch from", 1);

      awaitValue("mine");
    }
  }

  @Test
  void itBacksOffFromAClientThatKeepsDeletingItsKey() {
    try (Registration _ = register(LONG)) {
      long end = System.nanoTime() + Duration.ofSeconds(1).toNanos();
      int deletes = 0;
      for (; System.nanoTime() - end < 0; deletes++) {
        observer.delete(KEY);
        awaitValue("mine");
      }

      // Each put after the first follows a pause of at least 10 ms, 20 ms and so on.
      assertThat(deletes).isLessThanOrEqualTo(8);
    }
  }

  @Test
  void itNeedsBothPermissionsAndOutlastsTheirLoss() {
    AuthCalls auth = observer.auth();
    for (String user : List.of("root", "app")) {
      auth.addUser(user, "secret").join();
      auth.addRole(user).join();
      auth.grantRole(user, user).join();
    }
    auth.enable().join();
    KeyRange key = KeyRange.key(KEY);
    try (KvClient app = connectAs("app")) {
      for (Permission.Access access : List.of(Permission.Access.WRITE, Permission.Access.READ)) {
        auth.grantPermission("app", Permission.of(access, key)).join();
        assertThatThrownBy(() -> app.register(KEY, "mine", LONG))
            .isInstanceOfSatisfying(
                KvException.class,
                why -> assertThat(why.reason()).isEqualTo(KvException.PERMISSION_DENIED));
        assertThat(leases()).isEmpty();
      }
      auth.grantPermission("app", Permission.of(Permission.Access.READWRITE, key)).join();
      try (Registration registration = app.register(KEY, "mine", SHORT)) {
        auth.revokeRole("app", "app").join();
        awaitValue("");
        assertThat(registration.isRegistered()).isFalse();

        auth.grantRole("app", "app").join();

        awaitValue("mine");
      }
    }
  }
}
