package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.fake.FakeCluster;

/** While a machine sleeps, its wall clock advances and its monotonic clock does not. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class SleepTest {
  /** No regular keep-alive is due during a test. */
  private static final Duration TTL = Duration.ofMinutes(10);

  private static final LockOptions OPTIONS = LockOptions.DEFAULT.withTtl(TTL);

  private final FakeCluster cluster = new FakeCluster();
  private final AtomicLong offsetMillis = new AtomicLong();
  private final Engine engine =
      new Engine(
          cluster.config(),
          false,
          null,
          null,
          () -> System.currentTimeMillis() + offsetMillis.get());
  private final KvClient client = new KvClient(engine, CallStyle.UNARY);

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void nothingIsHeldAfterASleepUntilItIsRenewed() {
    Lease lease = client.openLease(TTL);
    Lock lock = Objects.requireNonNull(client.tryLock("job", OPTIONS));
    Election office = Objects.requireNonNull(client.tryElect("boss", KvValue.of("me"), OPTIONS));
    KvCache cache = client.cache("settings/");

    onWaking(
        TTL,
        () -> {
          assertThat(lease.isAlive()).isFalse();
          assertThat(lock.isHeld()).isFalse();
          assertThat(lock.remaining()).isZero();
          assertThat(office.isLeader()).isFalse();
          assertThat(cache.staleness()).isGreaterThanOrEqualTo(TTL);
        });

    await().until(() -> lease.isAlive() && lock.isHeld() && office.isLeader());
  }

  @Test
  void ownerLearnsAtOnceThatItsLeaseExpiredDuringTheSleep() {
    Lease lease = client.openLease(TTL);

    onWaking(TTL, () -> cluster.store().endLease(lease.id()));

    assertThat(lease.end().join()).isEqualTo(Lease.End.GONE);
  }

  @Test
  void clockThatIsSetBackExtendsNothing() {
    Lease lease = client.openLease(TTL);

    onWaking(TTL.negated(), () -> assertThat(lease.remaining()).isPositive().isLessThan(TTL));
  }

  /** Moves the wall clock, and runs a step before the client's thread can react. */
  private void onWaking(Duration slept, Runnable step) {
    CompletableFuture.runAsync(
            () -> {
              offsetMillis.addAndGet(slept.toMillis());
              step.run();
            },
            engine.loop()::execute)
        .join();
  }
}
