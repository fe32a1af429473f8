package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Refusal;
import raftkv.ports.EntryCodec;
import raftkv.ports.MemoryPlan;
import raftkv.ports.StateCapture;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogPosition;
import raftkv.service.lock.LockCommands;
import raftkv.service.lock.LockService;
import raftkv.service.lock.Place;
import raftkv.service.watch.ClientWatch;
import raftkv.service.watch.Subscription;
import raftkv.service.watch.WatchLimits;
import raftkv.state.KvStateMachine;
import raftkv.state.model.Access;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Compact;
import raftkv.state.model.EndLeases;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Permission;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Selection;

/**
 * Compares what a node charges for each thing that clients can pile up with the bytes that the JVM
 * counts as live. A cost that is too low lets clients exhaust the heap before a limit refuses them.
 */
class HeapCostsTest {
  private static final int COUNT = 4_000;
  private static final long TTL_MILLIS = 3_600_000;

  /** Costs leave out the padding of arrays and the free slots of tables. */
  private static final double TOLERANCE = 1.1;

  /** What a capture takes whatever the state's size, such as a partly used chunk of history. */
  private static final long NOISE_BYTES = 24 << 10;

  private final FixedCluster cluster = new FixedCluster(1, 5);
  private final KvNode node = cluster.node(1);

  /** A state without a node, whose log and disk would be in the heap too. */
  private final KvStateMachine state = KvStateMachine.empty();

  /** Keeps captures alive, which a local variable would not do reliably. */
  private final List<StateCapture> captures = new ArrayList<>();

  HeapCostsTest() {
    node.historyBytes = 1 << 30;
    node.start();
    cluster.await("the newest level", node::isAtNewestLevel);
    node.probe.applied.forEach(state::apply);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100})
  void keysAndTheirHistory(int valueBytes) {
    KvValue value = KvValue.text("v".repeat(valueBytes));
    IntFunction<KvCommand> put = i -> new Put(null, name(i), value);

    assertStateCovers("a new key", put);
    assertStateCovers("an overwrite", put);
  }

  @Test
  void sessionsAndTheirRequests() {
    KvValue value = KvValue.text("");
    assertStateCovers("a session", i -> new Put(request(i, 1), name(0), value));
    assertStateCovers("a request", i -> new Put(request(i % 40, 2 + i / 40), name(0), value));
  }

  private static RequestIdentity request(int client, long seqNum) {
    return RequestIdentity.of("%064d".formatted(client), seqNum);
  }

  @Test
  void usersAndRoles() {
    Bytes hash = KvValue.text("x".repeat(60)).bytes();
    assertStateCovers("a user", i -> auth(new AuthChange.AddUser("user-" + i, hash)));
    assertStateCovers("a role", i -> auth(new AuthChange.AddRole("role-" + i)));
    assertStateCovers(
        "a user's role", i -> auth(new AuthChange.GrantRole("user-" + i, "role-" + i)));
    assertStateCovers(
        "a permission",
        i ->
            auth(
                new AuthChange.GrantPermission(
                    "role-" + i / 10, new Permission(name(i), Bytes.EMPTY, Access.READ_WRITE))));
  }

  private static KvCommand auth(AuthChange change) {
    return new AuthCommand(change);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 100})
  void keysOfLeases(int keysPerLease) {
    for (int i = 0; i < COUNT / keysPerLease; i++) {
      apply(new GrantLease(null, lease(i), TTL_MILLIS));
    }
    assertStateCovers("a leased key", i -> attach(name(i), lease(i / keysPerLease)));
  }

  /** A compaction moves what the history still had to the capture alone. */
  @ParameterizedTest
  @ValueSource(ints = {0, 100})
  void whatACaptureRetainsOfKeysAndHistory(int valueBytes) {
    KvValue value = KvValue.text("v".repeat(valueBytes));
    Runnable putAll = () -> applyAll(i -> new Put(null, name(i), value));
    putAll.run();
    compact();
    assertRetainedIsTight("a replaced entry", putAll);

    putAll.run();
    assertRetainedIsTight("a dropped change", () -> {});

    TxnStep all = new TxnStep.Remove(KeyRange.between(name(0), name(COUNT)), false);
    assertRetainedIsTight("a deleted entry", () -> apply(txn(null, all)));
  }

  /** Reads capture the keys too, so the same leaves are copied again and again. */
  @Test
  void aCaptureRetainsHotKeysOnlyOnce() {
    KvValue value = KvValue.text("v".repeat(400));
    applyAll(i -> new Put(null, name(i), value));
    compact();
    IntFunction<KvCommand> readAndPut =
        i -> {
          state.capture();
          return new Put(null, name(i % 200 * 20), value);
        };

    assertRetainedIsTight("a hot key", () -> applyAll(readAndPut));
  }

  @Test
  void whatACaptureRetainsOfLeasesAndStoredAnswers() {
    applyAll(i -> new GrantLease(null, lease(i), TTL_MILLIS));
    List<EndLeases.Ended> all =
        state.leases().page(0, COUNT).stream()
            .map(lease -> new EndLeases.Ended(lease.id(), lease.grantIndex()))
            .toList();
    Runnable endAll =
        () -> {
          for (int from = 0; from < COUNT; from += 1_000) {
            apply(new EndLeases(all.subList(from, from + 1_000)));
          }
        };
    assertRetainedIsTight("a lease", endAll);

    TxnStep swap =
        new TxnStep.Store(
            name(0), KvValue.text("v".repeat(500)), false, TxnStep.LeaseChange.ATTACH, 1, true);
    apply(new GrantLease(null, 1, TTL_MILLIS));
    applyAll(i -> txn(request(i, 1).withAckSeq(0), swap));
    compact();
    assertRetainedIsTight("an answer", () -> applyAll(i -> txn(request(i, 2).withAckSeq(1), swap)));
  }

  /** Compares the bound with what the heap loses when the capture is dropped. */
  private void assertRetainedIsTight(String what, Runnable changes) {
    captures.add(state.captureState());
    state.pin();
    changes.run();
    compact();

    // Some garbage of earlier tests survives one collection, and would count as freed.
    Live.now();
    long withCapture = Live.now().bytes();
    assertThat(captures).hasSize(1);
    captures.clear();
    long freed = withCapture - Live.now().bytes();

    assertThat(state.retainedBytes()).as(what).isBetween(freed - NOISE_BYTES, 2 * freed);
  }

  private void compact() {
    apply(new Put(null, name(COUNT), KvValue.text("")));
    apply(new Compact(null, state.revision()));
  }

  private void applyAll(IntFunction<KvCommand> command) {
    for (int i = 0; i < COUNT; i++) {
      apply(command.apply(i));
    }
  }

  /** The leader has the most, because it also times them. */
  @Test
  void leasesOnTheLeader() {
    long before = node.machine.dataBytes();
    IntConsumer grant = i -> node.submit(new GrantLease(null, lease(i), TTL_MILLIS));

    long granted = objectBytesOf(grant);
    // The same grants are now rejected, and add only their log entries.
    long logged = objectBytesOf(grant);

    assertThat(node.machine.leases().count()).isEqualTo(COUNT);
    assertCovers("a lease", node.machine.dataBytes() - before, granted - logged);
  }

  @Test
  void watchesThatDoNotRead() {
    var allowance = node.layer().service().budget().connect().open(() -> {});
    Subscription stream = node.layer().watches().subscribe(allowance, new Silent());
    long before = Live.now().bytes();
    long charged = 0;
    for (int i = 0; i < COUNT; i++) {
      KeyRange range = KeyRange.between(name(i), name(COUNT + 1));
      charged += WatchLimits.heapBytes(range);
      stream.create(
          new ClientWatch.Request(Selection.of(range), 0, true), cluster.deadline(), new Silent());
    }
    cluster.await(
        "all watches",
        () -> {
          allowance.release();
          return node.layer().watches().count() == COUNT;
        });
    allowance.tryOverdraw(node.layer().service().budget().limits().windowBytes());
    for (int i = 0; i < 40; i++) {
      cluster.await(node.submit(new Put(null, name(COUNT), KvValue.text(""))));
    }

    assertCovers("a watch", charged, Live.now().bytes() - before);
    assertThat(node.layer().watches().count()).isEqualTo(COUNT);
  }

  /** Most of what a call is charged is for gRPC, which is not part of this node. */
  @Test
  void waitersOfALock() {
    Bytes lock = name(0);
    repeat(i -> node.submit(new GrantLease(null, lease(i), TTL_MILLIS)));
    repeat(i -> node.submit(attach(LockCommands.key(lock, lease(i)), lease(i))));
    Silent caller = new Silent();

    long waiting =
        objectBytesOf(
            i -> node.layer().locks().acquire(lock, lease(i), null, cluster.deadline(), caller));

    assertThat(caller.ends).hasSize(1).first().isInstanceOf(Place.class);
    assertCovers("a waiter", (long) COUNT * MemoryPlan.WAITING_REQUEST_BYTES, waiting);
  }

  private void assertStateCovers(String what, IntFunction<KvCommand> command) {
    long charged = state.heapBytes();
    long live = Live.now().bytes();
    applyAll(command);
    assertCovers(what, state.heapBytes() - charged, Live.now().bytes() - live);
  }

  private static void assertCovers(String what, long chargedBytes, long liveBytes) {
    assertThat(liveBytes / COUNT)
        .as("the bytes of %s, which is charged %d", what, chargedBytes / COUNT)
        .isBetween(1L, (long) (chargedBytes * TOLERANCE / COUNT));
  }

  private void apply(KvCommand command) {
    LogPosition next = new LogPosition(state.appliedIndex() + 1, 1);
    Bytes answer =
        state.apply(new EntryCodec().encode(next, EntryKind.COMMAND, CommandCodec.encode(command)));
    assertThat(AnswerCodec.decode(answer)).isNotInstanceOf(KvAnswer.Refused.class);
  }

  /** What the requests leave in the heap, without byte arrays, of which the disk is made. */
  private long objectBytesOf(IntConsumer request) {
    long before = Live.now().objectBytes();
    repeat(request);
    return Live.now().objectBytes() - before;
  }

  private void repeat(IntConsumer request) {
    for (int i = 0; i < COUNT; i++) {
      request.accept(i);
      if (i % 500 == 499) {
        cluster.pass(50);
      }
    }
  }

  private static Bytes name(int number) {
    return KvValue.text("key-%08d".formatted(number)).bytes();
  }

  /** Small numbers would share their boxes. */
  private static long lease(int number) {
    return 1_000_000L + number;
  }

  private static Txn attach(Bytes key, long lease) {
    TxnStep put =
        new TxnStep.Store(key, KvValue.text(""), false, TxnStep.LeaseChange.ATTACH, lease, false);
    return txn(null, put);
  }

  private static Txn txn(@Nullable RequestIdentity identity, TxnStep step) {
    return new Txn(identity, new TxnBranches(List.of(), List.of(step), List.of()));
  }

  /** The reachable objects, from a class histogram. Unlike the heap's usage, it is exact. */
  private record Live(long bytes, long byteArrayBytes) {
    private static final Pattern ROW = Pattern.compile("\\d+: +\\d+ +(\\d+) +(\\S+)");

    /** A collector may leave garbage in place, disguised as these types. */
    private static final Pattern FILLER = Pattern.compile("\\[I|java.lang.Object|.*vm.Filler.*");

    static Live now() {
      try {
        String histogram =
            (String)
                ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {null},
                        new String[] {String[].class.getName()});
        return new Live(
            bytesOf(histogram, type -> !FILLER.matcher(type).matches()),
            bytesOf(histogram, "[B"::equals));
      } catch (JMException unsupported) {
        throw new IllegalStateException(unsupported);
      }
    }

    private static long bytesOf(String histogram, Predicate<String> types) {
      return ROW.matcher(histogram)
          .results()
          .filter(row -> types.test(row.group(2)))
          .mapToLong(row -> Long.parseLong(row.group(1)))
          .sum();
    }

    long objectBytes() {
      return bytes - byteArrayBytes;
    }
  }

  /** A client that only notes how its calls end. */
  private static final class Silent
      implements Subscription.Listener, ClientWatch.Receiver, LockService.Candidate {
    final List<Object> ends = new ArrayList<>(0);

    @Override
    public boolean waitsForNode() {
      return true;
    }

    @Override
    public void started(long from, boolean available) {}

    @Override
    public void events(Batch batch) {}

    @Override
    public void progress(long through) {}

    @Override
    public void compacted(long oldest) {}

    @Override
    public void undeliverable(Refusal refusal) {}

    @Override
    public void ended(Refusal refusal) {}

    @Override
    public void failed(RuntimeException failure) {
      throw failure;
    }

    @Override
    public void succeed(Place place) {
      ends.add(place);
    }

    @Override
    public void keyDeleted() {
      ends.add("deleted");
    }

    @Override
    public void refuse(Refusal refusal) {
      ends.add(refusal);
    }

    @Override
    public void fail(RuntimeException failure) {
      throw failure;
    }
  }
}
