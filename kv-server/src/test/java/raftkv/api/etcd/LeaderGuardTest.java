package raftkv.api.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.api.LeaderGuard;
import raftkv.errors.Refusal;
import raftkv.net.inbound.AbortableCalls;
import raftkv.node.VirtualTime;
import raftkv.node.contract.Requests.Contact;
import raftkv.node.turn.NodeState;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.kv.v1.KvServiceGrpc;

class LeaderGuardTest {
  private static final String NO_LEADER = "UNAVAILABLE: etcdserver: no leader";
  private static final String STARTING = "UNAVAILABLE: etcdserver: server is starting";
  private static final String STUCK = "UNAVAILABLE: this node is stuck: use another one";

  private final VirtualTime time = new VirtualTime();
  private final LeaderGuard guard = new LeaderGuard(time.new Loop(), EtcdErrors::leaderless);

  static Stream<MethodDescriptor<?, ?>> longLived() {
    return Stream.concat(Stream.of(LeaseGrpc.getLeaseKeepAliveMethod()), waiting());
  }

  static Stream<MethodDescriptor<?, ?>> notWaiting() {
    return Stream.of(
        LeaseGrpc.getLeaseKeepAliveMethod(),
        MaintenanceGrpc.getSnapshotMethod(),
        KVGrpc.getRangeMethod(),
        LockGrpc.getUnlockMethod());
  }

  static Stream<MethodDescriptor<?, ?>> waiting() {
    return Stream.of(
        KvServiceGrpc.getWatchMethod(),
        WatchGrpc.getWatchMethod(),
        ElectionGrpc.getObserveMethod(),
        ElectionGrpc.getCampaignMethod(),
        LockGrpc.getLockMethod());
  }

  @ParameterizedTest
  @MethodSource("longLived")
  void longLivedCallEndsWhenTheNodeLosesContact(MethodDescriptor<?, ?> method) {
    Recorded<?, ?> call = new Recorded<>(method, true);
    Recorded<?, ?> plain = new Recorded<>(method, false);
    report(Contact.PRESENT);
    assertThat(call.events).containsExactly("started");

    report(Contact.LOST);
    call.listener.onHalfClose();
    call.listener.onCancel();

    assertThat(call.events).containsExactly("started", NO_LEADER, "cancelled");
    assertThat(plain.events).containsExactly("started");
  }

  @ParameterizedTest
  @MethodSource("waiting")
  void stuckNodeAlsoEndsWaitingCallsThatRequireNoLeader(MethodDescriptor<?, ?> method) {
    Recorded<?, ?> call = new Recorded<>(method, true);
    Recorded<?, ?> plain = new Recorded<>(method, false);

    report(Contact.STUCK);

    assertThat(call.events).containsExactly("started", NO_LEADER, "cancelled");
    assertThat(plain.events).containsExactly("started", STUCK, "cancelled");
    assertThat(new Recorded<>(method, true).events).containsExactly(NO_LEADER);
    assertThat(new Recorded<>(method, false).events).containsExactly(STUCK);

    report(Contact.LOST);
    assertThat(new Recorded<>(method, false).events).containsExactly("started");
  }

  @ParameterizedTest
  @MethodSource("notWaiting")
  void stuckNodeKeepsOtherCallsThatRequireNoLeader(MethodDescriptor<?, ?> method) {
    Recorded<?, ?> plain = new Recorded<>(method, false);

    report(Contact.STUCK);

    assertThat(plain.events).containsExactly("started");
    assertThat(new Recorded<>(method, false).events).containsExactly("started");
  }

  @Test
  void stuckNodeEndsCallsInBatchesAndStopsWhenItRecovers() {
    var calls =
        Stream.generate(() -> new Recorded<>(WatchGrpc.getWatchMethod(), false))
            .limit(600)
            .toList();

    guard.onContact(Contact.STUCK);
    time.new Loop().schedule(() -> guard.onContact(Contact.PRESENT), 0);
    time.pass(MILLI);
    assertThat(calls).filteredOn(call -> call.events.contains(STUCK)).hasSize(256);

    report(Contact.STUCK);
    assertThat(calls).allMatch(call -> call.events.contains(STUCK));
  }

  @ParameterizedTest
  @MethodSource("longLived")
  void nodeSaysThatItIsStartingUntilItHasServed(MethodDescriptor<?, ?> method) {
    Recorded<?, ?> early = new Recorded<>(method, true);
    report(Contact.NEVER_MADE);

    assertThat(early.events).containsExactly("started", STARTING, "cancelled");
    assertThat(new Recorded<>(method, true).events).containsExactly(STARTING);

    report(Contact.PRESENT);
    Recorded<?, ?> late = new Recorded<>(method, true);
    report(Contact.LOST);

    assertThat(late.events).containsExactly("started", NO_LEADER, "cancelled");
  }

  @ParameterizedTest
  @CsvSource({
    "recovering, server is starting",
    "forming, server is starting",
    "this node's data is new, server is starting",
    "stopping, server stopped",
    "no leader, no leader"
  })
  void handlersDoNotReportAStartOrAStopAsNoLeader(String condition, String error) {
    assertThat(EtcdErrors.of(Refusal.notReady(condition)))
        .hasMessage("UNAVAILABLE: etcdserver: " + error);
  }

  @Test
  void aNodeThatWasUpgradedTooEarlySaysWhatToDo() {
    assertThat(EtcdErrors.of(NodeState.OLD_FORMAT.refusal()))
        .hasMessageStartingWith("UNAVAILABLE")
        .hasMessageEndingWith("run kv-cli upgrade finish");
  }

  @Test
  void aLateCallOnAHealthyNodeIsReportedAsATimeout() {
    assertThat(EtcdErrors.of(Refusal.timedOut()))
        .hasMessage("UNAVAILABLE: etcdserver: request timed out");
  }

  @Test
  void aFailureOfOneCallIsNotReportedAsNoLeader() {
    assertThat(EtcdErrors.of(Refusal.notReady("the client has stopped reading the backup")))
        .hasMessageContainingAll("UNAVAILABLE", "the client has stopped reading the backup");
  }

  @Test
  void newCallIsRefusedButAWriteInFlightIsNot() {
    report(Contact.PRESENT);
    Recorded<?, ?> inFlight = new Recorded<>(KVGrpc.getPutMethod(), true);
    report(Contact.LOST);

    assertThat(inFlight.events).containsExactly("started");
    assertThat(new Recorded<>(KVGrpc.getPutMethod(), true).events).containsExactly(NO_LEADER);
  }

  @Test
  void streamThatItsHandlerHasClosedIsLeftAlone() {
    Recorded<?, ?> watch = new Recorded<>(WatchGrpc.getWatchMethod(), true);
    watch.listener.onHalfClose();
    report(Contact.LOST);

    assertThat(watch.events).containsExactly("started", "OK: null");
  }

  @Test
  void allOfManyStreamsEnd() {
    report(Contact.PRESENT);
    var calls =
        Stream.generate(() -> new Recorded<>(WatchGrpc.getWatchMethod(), true)).limit(600).toList();

    report(Contact.LOST);

    assertThat(calls).allMatch(call -> call.events.contains(NO_LEADER));
  }

  private void report(Contact contact) {
    guard.onContact(contact);
    time.pass(MILLI);
  }

  /** A call through the guard, whose handler still tries to respond when it is cancelled. */
  private final class Recorded<Q, A> extends ServerCall<Q, A> {
    final List<String> events = new ArrayList<>();
    final Listener<Q> listener;
    private final MethodDescriptor<Q, A> method;

    Recorded(MethodDescriptor<Q, A> method, boolean requiresLeader) {
      this.method = method;
      Metadata headers = new Metadata();
      headers.put(
          Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER),
          String.valueOf(requiresLeader));
      ServerCallHandler<Q, A> handler = (call, metadata) -> handle(call);
      this.listener =
          new AbortableCalls()
              .interceptCall(
                  this, headers, (call, metadata) -> guard.interceptCall(call, metadata, handler));
    }

    private Listener<Q> handle(ServerCall<Q, A> call) {
      events.add("started");
      return new Listener<>() {
        @Override
        public void onHalfClose() {
          call.close(Status.OK, new Metadata());
        }

        @Override
        public void onCancel() {
          events.add("cancelled");
          call.sendHeaders(new Metadata());
          call.close(Status.OK, new Metadata());
        }
      };
    }

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {
      events.add("headers");
    }

    @Override
    public void sendMessage(A message) {
      events.add("message");
    }

    @Override
    public void close(Status status, Metadata trailers) {
      events.add(status.getCode() + ": " + status.getDescription());
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
      return method;
    }
  }
}
