package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.errors.Refusal;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Client;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.RequestDeadline;
import raftkv.ports.EventLoop;
import raftkv.ports.TokenExpiries;
import raftkv.service.KvService;
import raftkv.service.Responder;
import raftkv.service.auth.Authenticator;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.RebuildMonitor;
import raftkv.service.watch.ClientWatch;
import raftkv.service.watch.Subscription;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Selection;
import raftkv.storage.MemoryDisk;

/** Watches and lease renewals on a wiped node that is catching up (safety rule 14.10). */
final class CatchUpAccessTest extends ValueCluster {
  private static final long LEASE = 7;
  private static final long OUTAGE_MILLIS = 3 * RequestDeadline.DEFAULT_NANOS / VirtualTime.MILLI;

  private final EventLoop loop = time.new Loop();
  private long putIndex;

  @BeforeEach
  void writeEnoughForASlowCatchUp() {
    start();
    write(new GrantLease(null, LEASE, 3_600_000));
    write(new Put(null, key("watched"), KvValue.text("secret")));
    putIndex = leader.machine.appliedIndex();
    for (String key : keys(60)) {
      write(put(key));
    }
  }

  @Test
  void watchSeesNothingFromBeforeAuthenticationWasEnabled() {
    enableAuthentication();
    AnonymousClient client = connectDuringCatchUp();

    client.watch();

    assertThat(client.awaitOutcomes()).containsExactly("UNAUTHENTICATED");
  }

  @Test
  void renewalIsNotAuthorizedByAStateFromBeforeAuthenticationWasEnabled() {
    enableAuthentication();
    AnonymousClient client = connectDuringCatchUp();

    client.renew();

    assertThat(client.awaitOutcomes()).containsExactly("UNAUTHENTICATED");
  }

  @Test
  void renewalDuringTheCatchUpSucceedsIfAuthenticationIsOff() {
    AnonymousClient client = connectDuringCatchUp();

    client.renew();

    assertThat(client.awaitOutcomes()).containsExactly("renewed");
  }

  @Test
  void watchWaitsThroughAnOutageAndThenStartsIfAuthenticationIsOff() {
    AnonymousClient client = connectDuringCatchUp();
    loseQuorum();

    client.watch();
    pass(OUTAGE_MILLIS);
    assertThat(client.outcomes).isEmpty();

    restoreQuorum();
    assertThat(client.awaitOutcomes()).containsExactly("started", "events");
  }

  @Test
  void monitorRepeatsItsReadUntilAQuorumReturns() {
    loseQuorum();
    RebuildMonitor monitor = wipeThird();
    pass(OUTAGE_MILLIS);
    assertThat(monitor.phase()).isEqualTo(RebuildMonitor.Phase.EMPTY);

    restoreQuorum();
    until(() -> monitor.phase() == RebuildMonitor.Phase.DONE);

    assertThat(third.machine.keyCount()).isEqualTo(leader.machine.keyCount());
  }

  private void enableAuthentication() {
    write(new AuthCommand(new AuthChange.AddUser("root", key("hash"))));
    write(new AuthCommand(new AuthChange.GrantRole("root", "root")));
    write(new AuthCommand(new AuthChange.Enable(key("k".repeat(AuthChange.TOKEN_SECRET_BYTES)))));
  }

  private RebuildMonitor wipeThird() {
    third.kill();
    third.disk = new MemoryDisk();
    third.start();
    return third.monitorRebuild(true);
  }

  private AnonymousClient connectDuringCatchUp() {
    AnonymousClient client = new AnonymousClient(wipeThird());
    until(() -> third.machine.appliedIndex() >= putIndex);
    assertThat(third.machine.keyCount()).isLessThan(leader.machine.keyCount());
    return client;
  }

  private void loseQuorum() {
    leader.kill();
    second.kill();
  }

  private void restoreQuorum() {
    leader.start();
    second.start();
  }

  /** Calls the services of the third node without credentials, and records what it receives. */
  private final class AnonymousClient
      implements Responder<String>, Subscription.Listener, ClientWatch.Receiver {
    final List<String> outcomes = new ArrayList<>();

    private final KvService service = third.layer().service();
    private final WatchRegistry watches = third.layer().watches();
    private final Credentials credentials;

    AnonymousClient(RebuildMonitor monitor) {
      var authenticator =
          new Authenticator(
              third.machine,
              monitor::phase,
              loop,
              loop::execute,
              line -> {},
              new TokenExpiries(Duration.ofHours(1), () -> 0),
              new Random(1));
      credentials =
          authenticator.credentialsOf(
              new Authenticator.Call("test", "", CallerIdentity.PLAIN, Client.LOCAL));
    }

    /** A watch with a start index needs no leader on a node that has caught up. */
    void watch() {
      Selection selection = Selection.of(KeyRange.only(key("watched")));
      watches
          .subscribe(service.budget().connect().open(() -> {}), this)
          .create(new ClientWatch.Request(selection, putIndex, false), deadline(), this);
    }

    void renew() {
      service.lease(new LeaseRequest(LEASE, true, deadline()), this, left -> "renewed");
    }

    List<String> awaitOutcomes() {
      until(() -> !outcomes.isEmpty());
      pass(1_000);
      return outcomes;
    }

    @Override
    public Credentials credentials() {
      return credentials;
    }

    @Override
    public boolean waitsForNode() {
      return true;
    }

    @Override
    public void succeed(String response) {
      outcomes.add(response);
    }

    @Override
    public void started(long from, boolean available) {
      outcomes.add("started");
    }

    @Override
    public void events(Batch batch) {
      outcomes.add("events");
    }

    @Override
    public void progress(long through) {
      outcomes.add("progress");
    }

    @Override
    public void compacted(long oldest) {
      outcomes.add("compacted");
    }

    @Override
    public void refuse(Refusal refusal) {
      outcomes.add(refusal.reason().name());
    }

    @Override
    public void undeliverable(Refusal refusal) {
      refuse(refusal);
    }

    @Override
    public void ended(Refusal refusal) {
      refuse(refusal);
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
