package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.proto.kv.v1.LeaseKeepAliveRequest;

/** Leases that the client keeps alive, and what it tells their owner. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LeaseTest {
  /** A keep-alive is sent every second, and may be two seconds late. */
  private static final Duration TTL = Duration.ofSeconds(3);

  private final Fixture fixture = new Fixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void leaseIsKeptAliveUntilItIsClosed() {
    Lease lease = fixture.client().openLease(TTL);

    await().until(() -> keepAlives(1) >= 3);
    assertThat(lease.isAlive()).isTrue();
    assertThat(lease.end()).isNotDone();
    lease.close();

    assertThat(fixture.cluster().store().leases()).isEmpty();
    assertThat(lease.isAlive()).isFalse();
    assertThat(lease.end()).isCompletedWithValue(Lease.End.CLOSED);
  }

  @Test
  void ownerIsToldThatTheLeaseIsGone() {
    Lease lease = fixture.client().openLease(TTL);

    fixture.cluster().store().endLease(lease.id());

    assertThat(lease.end().join()).isEqualTo(Lease.End.GONE);
    assertThat(lease.isAlive()).isFalse();
    lease.close();
  }

  /** The client counts from the last keep-alive that was answered, at its sending. */
  @Test
  @Tag("long")
  void ownerIsToldWhenNoNodeConfirmsTheLeaseInTime() {
    Lease lease = fixture.client().openLease(TTL);
    await().until(() -> keepAlives(1) >= 1);

    for (int id = 1; id <= 3; id++) {
      fixture.cluster().node(id).hang();
    }

    assertThat(lease.end().join()).isEqualTo(Lease.End.UNCONFIRMED);
    assertThat(lease.isAlive()).isFalse();
    assertThat(fixture.cluster().store().leases()).as("it may still live").hasSize(1);
  }

  @Test
  @Tag("long")
  void anotherNodeKeepsTheLeaseAlive() {
    Lease lease = fixture.client().openLease(TTL);
    fixture.cluster().lead(2, 2);
    fixture.cluster().node(1).stop();

    await().until(() -> keepAlives(2) + keepAlives(3) >= 4);

    assertThat(lease.isAlive()).isTrue();
    lease.close();
  }

  @Test
  void closedClientKeepsNothingAlive() {
    Lease lease = fixture.client().openLease(Duration.ofSeconds(10));
    CompletableFuture<Lease.End> end = lease.end();

    fixture.client().close();

    assertThat(end).isCompletedWithValue(Lease.End.CLOSED);
    lease.close();
  }

  @Test
  void singleRequestsDescribeAndRenewALease() {
    LeaseCalls leases = fixture.client().leases();
    LeaseGrant granted = leases.grant(Duration.ofSeconds(5)).join();
    fixture
        .client()
        .put("k", KvValue.of("v"), new Lifetime.OfLease(granted.leaseId()), WriteOptions.DEFAULT);

    assertThat(leases.keepAlive(granted.leaseId()).join()).isEqualTo(Duration.ofSeconds(5));
    LeaseInfo info = leases.info(granted.leaseId()).join();
    assertThat(info.keys().get(0).key()).isEqualTo("k");
    assertThat(info.keyCount()).isEqualTo(1);
    assertThat(leases.revoke(granted.leaseId()).join().count()).isEqualTo(1);
  }

  /** A shutdown hook that returned early would let the process exit with the lease still held. */
  @Test
  void secondReleaseWaitsForTheFirst() {
    Lease lease = fixture.client().openLease(Duration.ofMinutes(1));
    for (int id = 1; id <= 3; id++) {
      fixture.cluster().node(id).hang();
    }

    assertThat(lease.release()).isNotDone();
    assertThat(lease.release()).isNotDone();
  }

  private long keepAlives(int node) {
    return fixture.cluster().node(node).received().stream()
        .filter(LeaseKeepAliveRequest.class::isInstance)
        .count();
  }
}
