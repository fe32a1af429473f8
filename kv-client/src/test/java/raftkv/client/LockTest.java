package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status.Code;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.fake.FakeNode;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;
import raftkv.proto.kv.v1.TxnRequest;

/** Locks and elections. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LockTest {
  private final Fixture fixture = new Fixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void lockIsHandedOnInTheOrderOfTheLine() {
    Lock first = fixture.client().lock("job");
    CompletableFuture<@Nullable Lock> second = waiting(2);
    CompletableFuture<@Nullable Lock> third = waiting(3);
    assertThat(first.isHeld()).isTrue();
    assertThat(second).isNotDone();

    first.close();
    Lock next = Objects.requireNonNull(second.join());

    assertThat(next.token()).isGreaterThan(first.token());
    assertThat(third).isNotDone();
    next.close();
    Lock last = Objects.requireNonNull(third.join());
    assertThat(last.token()).isGreaterThan(next.token());
    last.close();
    assertThat(fixture.cluster().store().entries("job/")).isEmpty();
  }

  @Test
  void freeLockNeedsNoRead() {
    fixture.client().lock("job").close();

    assertThat(readsOfTheLine()).isZero();
  }

  /** The key may have been deleted since the first attempt stored it. */
  @Test
  void deduplicatedWriteIsFollowedByARead() {
    fixture.client().put("session", "is open");
    // The first call grants the lease.
    fixture.cluster().node(1).next(Treatment.answer(), Treatment.applyAndCrash());

    Turn<Lock> turn = fixture.client().async().lock("job", LockOptions.DEFAULT);

    assertThat(turn.join()).isNotNull();
    assertThat(Objects.requireNonNull(turn.joined()).by().deduplicated()).isTrue();
    assertThat(readsOfTheLine()).isEqualTo(1);
  }

  private long readsOfTheLine() {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(id -> fixture.cluster().node(id).received())
        .flatMap(List::stream)
        .filter(it -> it instanceof TxnRequest txn && txn.getThen(0).hasList())
        .count();
  }

  /** The token is the create index of the key, so everybody can compare it. */
  @Test
  void tokenIsTheCreateIndexOfTheKey() {
    Lock lock = fixture.client().lock("job");

    KvEntry entry = Objects.requireNonNull(fixture.client().get(lock.key()).entry());

    assertThat(lock.token()).isEqualTo(entry.createIndex());
    assertThat(lock.key()).isEqualTo("job/" + Long.toHexString(entry.leaseId()));
  }

  @Test
  void holdersAreNamedUnlessTheyGiveAValue() {
    KvClient client = fixture.client();
    String pattern = "[^ /]+ \\(pid " + ProcessHandle.current().pid() + " on \\S{2,}\\)";

    assertThat(valueOf(client.lock("a").key())).matches(pattern);
    assertThat(valueOf(client.elect("b").key())).matches(pattern);
    assertThat(valueOf(client.tryLock("c", KvValue.of("me"), LockOptions.DEFAULT).key()))
        .isEqualTo("me");
    assertThat(HolderName.program("/opt/shop.jar --password=a/b")).isEqualTo("shop.jar");
  }

  private String valueOf(String key) {
    return fixture.client().get(key).entry().value().toText();
  }

  @Test
  void lockOfADeadHolderIsFreeWhenItsLeaseEnds() {
    Lock dead = fixture.client().lock("job");
    CompletableFuture<@Nullable Lock> next = waiting(2);

    fixture.cluster().store().endLease(leaseOf(dead.key()));

    assertThat(next.join()).isNotNull();
    assertThat(dead.end().join()).isEqualTo(Lease.End.GONE);
    assertThat(dead.isHeld()).isFalse();
  }

  @Test
  void waiterWhoseKeyIsDeletedFailsAndItsSuccessorAcquires() {
    Lock first = fixture.client().lock("job");
    CompletableFuture<@Nullable Lock> second = waiting(2);
    String key =
        fixture.cluster().store().entries("job/").stream()
            .map(entry -> entry.getKey())
            .filter(other -> !other.equals(first.key()))
            .findFirst()
            .orElseThrow();
    CompletableFuture<@Nullable Lock> third = waiting(3);

    fixture.client().delete(key);
    first.close();

    assertThat(third.join()).isNotNull();
    assertThatThrownBy(second::join).hasMessageContaining("'" + key + "' was deleted");
  }

  @Test
  void holderIsToldThatItsKeyWasDeleted() {
    Lock lock = fixture.client().lock("job");

    fixture.client().delete(lock.key());

    assertThat(lock.end()).succeedsWithin(Duration.ofSeconds(15)).isEqualTo(Lease.End.GONE);
    assertThat(lock.isHeld()).isFalse();
    assertThat(lock.remaining()).isZero();
  }

  @Test
  void holderKeepsItsLockIfNoNodeHasAStreamLeftForItsWatch() {
    Lock lock = fixture.client().lock("job");
    Refusal full = Refusal.of(Code.RESOURCE_EXHAUSTED, "TOO_MANY_STREAMS");

    for (int id = 1; id <= 3; id++) {
      FakeNode node = fixture.cluster().node(id);
      await().until(() -> node.watches().size() == 1);
      node.watches().get(0).end(full.exception());
    }
    await().until(() -> fixture.cluster().node(1).watches().size() == 2 || lock.end().isDone());

    assertThat(lock.isHeld()).isTrue();
    fixture.client().delete(lock.key());
    assertThat(lock.end().join()).isEqualTo(Lease.End.GONE);
  }

  @Test
  void waiterLearnsWhichKeyBlocksIt() {
    fixture.client().put("job/timeout", "5");
    var unused = waiting(2);
    CompletableFuture<KvEntry> blocker = new CompletableFuture<>();

    fixture.client().async().lock("job", LockOptions.DEFAULT).onBlocked(blocker::complete);

    assertThat(blocker.join().key()).isEqualTo("job/timeout");
    assertThat(blocker.join().leaseId()).isZero();
  }

  @Test
  void whoHasNoPatienceLeavesTheLine() {
    Lock held = fixture.client().lock("job");

    Lock none =
        fixture.client().tryLock("job", LockOptions.DEFAULT.withPatience(Duration.ofMillis(100)));
    Lock atOnce = fixture.client().tryLock("job", LockOptions.DEFAULT.withPatience(Duration.ZERO));

    assertThat(none).isNull();
    assertThat(atOnce).isNull();
    await().until(() -> fixture.cluster().store().entries("job/").size() == 1);
    held.close();
  }

  @Test
  void cancellingGivesUpThePlace() {
    Lock held = fixture.client().lock("job");
    CompletableFuture<@Nullable Lock> waiter = waiting(2);

    waiter.cancel(false);

    await().until(() -> fixture.cluster().store().entries("job/").size() == 1);
    held.close();
  }

  @Test
  void leaderIsKnownByItsValueAndFollowedByTheNext() {
    assertThat(fixture.client().leaderOf("boss")).isNull();
    Election first = fixture.client().elect("boss", "one");
    CompletableFuture<@Nullable Election> second =
        fixture.client().async().elect("boss", KvValue.of("two"), LockOptions.DEFAULT);

    assertThat(leader()).isEqualTo("one");
    assertThat(first.proclaim(KvValue.of("one, busy")).join()).isTrue();
    assertThat(leader()).isEqualTo("one, busy");
    first.close();
    Election next = Objects.requireNonNull(second.join());

    assertThat(leader()).isEqualTo("two");
    assertThat(first.proclaim(KvValue.of("me again")).join()).isFalse();
    assertThat(next.isLeader()).isTrue();
    next.close();
  }

  private String leader() {
    return Objects.requireNonNull(fixture.client().leaderOf("boss")).value().toText();
  }

  private long leaseOf(String key) {
    return Objects.requireNonNull(fixture.cluster().store().entry(key)).getLeaseId();
  }

  /** Joins the line of the lock, as the client with that number. */
  private CompletableFuture<@Nullable Lock> waiting(int place) {
    CompletableFuture<@Nullable Lock> lock =
        fixture.client().async().lock("job", LockOptions.DEFAULT);
    await().until(() -> fixture.cluster().store().entries("job/").size() == place);
    return lock;
  }
}
