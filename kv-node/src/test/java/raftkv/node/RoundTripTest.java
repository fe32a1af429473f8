package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.ValueCluster.key;
import static raftkv.node.VirtualTime.MILLI;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.PeerMessage;
import raftkv.raft.RaftMessage;
import raftkv.service.Callbacks;
import raftkv.service.Draft;
import raftkv.service.KvService;
import raftkv.service.KvService.Acknowledge;
import raftkv.service.Responder;
import raftkv.service.auth.Permit;
import raftkv.service.lock.LockCommands;
import raftkv.service.lock.LockService;
import raftkv.service.lock.Place;
import raftkv.service.watch.ClientWatch;
import raftkv.service.watch.Subscription;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Selection;

/** Pins the round trips and serial fsyncs of each kind of request, and the windows (ADR 111). */
@Tag("long")
class RoundTripTest {
  private static final long ONE_WAY_NANOS = 10 * MILLI;

  /** Short enough for the number of fsyncs to be read from the rest of a division. */
  private static final long FSYNC_NANOS = 2 * MILLI;

  private static final long HOLDER = 7;
  private static final long WAITER = 8;

  private FixedCluster cluster = new FixedCluster(3, 1);
  private KvNode leader;
  private KvNode follower;

  enum Kind {
    NATIVE_WRITE,
    NATIVE_WRITE_WITH_AN_ID,
    ETCD_WRITE,
    ETCD_WRITE_THAT_READS,
    LINEARIZABLE_READ,
    STALE_READ,
    WATCH_FROM_NOW,
    WATCH_FROM_AN_INDEX,
    EVENT_OF_A_WRITE_ON_THE_LEADER,
    RENEWAL,
    LEASE_WITH_ITS_KEYS,
    FREE_LOCK,
    LOCK_RELEASED_ON_THE_LEADER
  }

  private record Cost(double roundTrips, long fsyncs) {}

  private void start() {
    cluster.segmentsOf(1 << 20);
    leader = cluster.form();
    follower = cluster.otherThan(leader);
    cluster.network.latencyNanos = ONE_WAY_NANOS;
    cluster.running().forEach(node -> node.forceNanos = FSYNC_NANOS);
    for (long lease : new long[] {HOLDER, WAITER}) {
      run(done -> write(leader, new GrantLease(null, lease, 60_000), Acknowledge.COMMITTED, done));
      run(done -> renew(leader, lease, done));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "NATIVE_WRITE,                   1, 1,   2,   1",
    "NATIVE_WRITE_WITH_AN_ID,        1, 1,   2,   1",
    "ETCD_WRITE,                     1, 1,   2,   1",
    "ETCD_WRITE_THAT_READS,          1, 1,   2,   1",
    "LINEARIZABLE_READ,              1, 1,   2,   0",
    "STALE_READ,                     0, 0,   0,   0",
    "WATCH_FROM_NOW,                 1, 1,   2,   0",
    "WATCH_FROM_AN_INDEX,            0, 0,   0,   0",
    "EVENT_OF_A_WRITE_ON_THE_LEADER, 1, 0.5, 1.5, 1",
    "RENEWAL,                        1, 2,   2,   0",
    "LEASE_WITH_ITS_KEYS,            1, 2,   2,   0",
    "FREE_LOCK,                      1, 1,   2,   1",
    "LOCK_RELEASED_ON_THE_LEADER,    2, 1.5, 3.5, 1"
  })
  void aRequestTakesNoMoreThanItNeeds(
      Kind kind, double onLeader, double onFollowerOf3, double onFollowerOf5, long fsyncs) {
    for (int voters : new int[] {3, 5}) {
      cluster = new FixedCluster(voters, 1);
      start();
      double onFollower = voters == 3 ? onFollowerOf3 : onFollowerOf5;
      // The repetitions meet the heartbeats at different moments.
      for (int i = 0; i < 3; i++) {
        assertThat(cost(kind, leader, "l" + i)).isEqualTo(new Cost(onLeader, fsyncs));
        assertThat(cost(kind, follower, "f" + i)).isEqualTo(new Cost(onFollower, fsyncs));
      }
    }
  }

  private Cost cost(Kind kind, KvNode node, String name) {
    KvService service = node.layer().service();
    Put put = new Put(null, key(name), KvValue.text("v".repeat(4 << 10)));
    return switch (kind) {
      case NATIVE_WRITE -> run(done -> write(node, put, Acknowledge.COMMITTED, done));
      case NATIVE_WRITE_WITH_AN_ID -> {
        Put once = new Put(RequestIdentity.of(name, 1), put.key(), put.value());
        yield run(done -> write(node, once, Acknowledge.COMMITTED, done));
      }
      case ETCD_WRITE -> run(done -> write(node, put, Acknowledge.APPLIED_HERE, done));
      case ETCD_WRITE_THAT_READS -> writeThatReads(service, put);
      case LINEARIZABLE_READ -> run(done -> read(service, new ReadRequest.Linearizable(), done));
      case STALE_READ -> run(done -> read(service, new ReadRequest.Stale(0, 0), done));
      case WATCH_FROM_NOW -> run(done -> watch(node, name, 0, done, () -> {}));
      case WATCH_FROM_AN_INDEX ->
          run(done -> watch(node, name, node.machine.appliedIndex(), done, () -> {}));
      case EVENT_OF_A_WRITE_ON_THE_LEADER -> event(node, name, put);
      case RENEWAL -> run(done -> renew(node, HOLDER, done));
      case LEASE_WITH_ITS_KEYS ->
          run(done ->
              service.whenLeaseKnown(
                  new LeaseRequest(HOLDER, false, cluster.deadline()),
                  /* withState= */ true,
                  responder(done),
                  time -> done.run()));
      case FREE_LOCK -> run(done -> lock(node, name, HOLDER, done));
      case LOCK_RELEASED_ON_THE_LEADER -> handOver(node, name);
    };
  }

  private Cost writeThatReads(KvService service, Put put) {
    List<TxnStep> steps =
        List.of(
            TxnStep.Store.of(put.key(), put.value()),
            new TxnStep.Read(RangeQuery.all(KeyRange.only(put.key())), 0));
    TxnBranches branches = new TxnBranches(List.of(), steps, List.of());
    return run(done -> service.transact(branches, cluster.deadline(), responder(done), Draft::of));
  }

  private Cost event(KvNode node, String name, Put put) {
    Answer<Boolean> event = new Answer<>();
    run(done -> watch(node, name, 0, done, () -> event.accept(true)));
    return time(() -> write(leader, put, Acknowledge.COMMITTED, () -> {}), event);
  }

  private Cost handOver(KvNode node, String name) {
    run(done -> lock(leader, name, HOLDER, done));
    Answer<Boolean> granted = new Answer<>();
    lock(node, name, WAITER, () -> granted.accept(true));
    KvCommand unlock = LockCommands.unlock(LockCommands.key(key(name), HOLDER));
    return time(() -> write(leader, unlock, Acknowledge.COMMITTED, () -> {}), granted);
  }

  @Test
  void aReadDoesNotWaitForTheAnnouncementInAStreamOfWrites() {
    start();
    cluster.network.latencyNanos = MILLI / 10;
    cluster.pass(100);
    for (int i = 0; i < 3; i++) {
      cluster.await(leader.write("k=" + i));
    }
    long began = cluster.time.nowNanos();

    cluster.await(follower.read("k"));

    assertThat(cluster.time.nowNanos() - began).isLessThan(MILLI / 2);
  }

  @Test
  void aStreamOfWritesNeedsNoAnnouncementsButItsLastOne() {
    start();
    cluster.network.latencyNanos = MILLI / 10;
    cluster.pass(100);
    List<PeerMessage> sent = new ArrayList<>();
    cluster.network.tap = sent::add;
    for (int i = 0; i < 100; i++) {
      cluster.await(leader.write("k=" + i));
      cluster.time.pass(MILLI / 5);
    }
    cluster.pass(2);

    assertThat(follower.value("k")).isEqualTo("99");
    assertThat(sent).filteredOn(RoundTripTest::isAnnouncement).hasSizeLessThanOrEqualTo(4);
  }

  private static boolean isAnnouncement(PeerMessage message) {
    return message instanceof PeerMessage.Core core
        && core.envelope().message() instanceof RaftMessage.AppendEntries append
        && append.entries().isEmpty()
        && append.answerMayWait();
  }

  /** 6,000 writes a second, each in a turn of its own, for longer than they take. */
  @Test
  void noWriteWaitsForAWindowAtRoundTripsOf150Ms() {
    start();
    cluster.network.latencyNanos = 75 * MILLI;
    cluster.pass(500);
    List<Long> latencies = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      long sent = cluster.time.nowNanos();
      write(
          follower,
          new Put(null, key("k"), KvValue.text("v")),
          Acknowledge.APPLIED_HERE,
          () -> latencies.add(cluster.time.nowNanos() - sent));
      cluster.time.pass(MILLI / 6);
    }
    cluster.until(() -> latencies.size() == 2_000);

    assertThat(latencies).allMatch(nanos -> nanos <= 150 * MILLI + 3 * FSYNC_NANOS);
  }

  private Cost run(Consumer<Runnable> request) {
    Answer<Boolean> done = new Answer<>();
    return time(() -> request.accept(() -> done.accept(true)), done);
  }

  private Cost time(Runnable request, Answer<Boolean> done) {
    cluster.pass(317);
    assertThat(done.isThere()).isFalse();
    long began = cluster.time.nowNanos();
    request.run();
    cluster.await(done);
    long nanos = cluster.time.nowNanos() - began;
    long ways = nanos / ONE_WAY_NANOS;
    return new Cost(ways / 2.0, nanos % ONE_WAY_NANOS / FSYNC_NANOS);
  }

  private void write(KvNode node, KvCommand command, Acknowledge when, Runnable done) {
    node.layer()
        .service()
        .write(
            command,
            WriteRequest.Routing.ANY,
            when,
            cluster.deadline(),
            responder(done),
            any -> any);
  }

  private void read(KvService service, ReadRequest.Consistency consistency, Runnable done) {
    ReadRequest request = new ReadRequest(consistency, cluster.deadline());
    service.read(request, Permit.PUBLIC, responder(done), machine -> true);
  }

  private void renew(KvNode node, long lease, Runnable done) {
    LeaseRequest request = new LeaseRequest(lease, true, cluster.deadline());
    node.layer().service().lease(request, responder(done), time -> time);
  }

  private void lock(KvNode node, String name, long lease, Runnable granted) {
    node.layer()
        .locks()
        .acquire(key(name), lease, null, cluster.deadline(), new Client(granted, () -> {}));
  }

  private void watch(KvNode node, String name, long from, Runnable started, Runnable event) {
    Client client = new Client(started, event);
    Selection selection = Selection.of(KeyRange.only(key(name)));
    node.layer()
        .watches()
        .subscribe(node.layer().service().budget().connect().open(() -> {}), client)
        .create(new ClientWatch.Request(selection, from, false), cluster.deadline(), client);
  }

  private static <A> Responder<A> responder(Runnable done) {
    return new Callbacks<>(any -> done.run(), RoundTripTest::unexpected, RoundTripTest::unexpected);
  }

  private static void unexpected(Object what) {
    throw new AssertionError(what);
  }

  /** The client of a lock or a watch. */
  private record Client(Runnable onSuccess, Runnable onEvent)
      implements LockService.Candidate, Subscription.Listener, ClientWatch.Receiver {
    @Override
    public void succeed(Place place) {
      onSuccess.run();
    }

    @Override
    public void started(long from, boolean available) {
      onSuccess.run();
    }

    @Override
    public void events(Batch batch) {
      onEvent.run();
    }

    @Override
    public boolean waitsForNode() {
      return true;
    }

    @Override
    public void keyDeleted() {
      unexpected("the key was deleted");
    }

    @Override
    public void progress(long through) {
      unexpected("progress");
    }

    @Override
    public void compacted(long oldest) {
      unexpected("compacted");
    }

    @Override
    public void refuse(Refusal refusal) {
      unexpected(refusal);
    }

    @Override
    public void ended(Refusal refusal) {
      unexpected(refusal);
    }

    @Override
    public void undeliverable(Refusal refusal) {
      unexpected(refusal);
    }

    @Override
    public void fail(RuntimeException failure) {
      throw failure;
    }

    @Override
    public void failed(RuntimeException failure) {
      throw failure;
    }
  }
}
