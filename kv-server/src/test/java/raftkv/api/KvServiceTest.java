package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.boot.RequestLayer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.NoValues;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.FormatLevel;
import raftkv.ports.StreamHeap;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.LogPosition;
import raftkv.service.Allowance;
import raftkv.service.Draft;
import raftkv.service.KvService;
import raftkv.service.OutboundBudget;
import raftkv.service.Responder;
import raftkv.service.auth.Permit;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;
import raftkv.state.model.RaiseLevel;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** The request layer on a scripted node, with a read worker that runs when the test says so. */
class KvServiceTest {
  private static final long DEADLINE = ScriptedRequests.NOW + 1;
  private static final ReadRequest READ = new ReadRequest(new ReadRequest.Linearizable(), DEADLINE);
  private static final int KEYS = 1_000;

  private final ScriptedRequests requests = new ScriptedRequests();
  private final TestLoop loop = new TestLoop();
  private final KvStateMachine machine = KvStateMachine.empty();
  private final Deque<Runnable> worker = new ArrayDeque<>();
  private final RequestLayer.Limits limits =
      RequestLayer.Limits.of(1 << 30, 1 << 20).withReadWorkPerTurn(640);
  private final KvService service =
      new RequestLayer(
              requests, machine, loop, new NoValues(), worker::add, limits, new StreamHeap())
          .service();
  private final OutboundBudget budget = service.budget();

  /** A client whose responses are their own size: that of the values in them. */
  private final class Client implements Responder<Long> {
    final Allowance allowance;
    Long response;
    Refusal refusal;
    RuntimeException failure;

    Client() {
      this(budget.connect());
    }

    Client(OutboundBudget.Share share) {
      allowance = share.open(() -> {});
    }

    Client scan(KvService.Scan<String, Long> scan) {
      service.scan(READ, Permit.PUBLIC, this, () -> "header", scan);
      return this;
    }

    Client list(String prefix, int limit) {
      RangeQuery query = RangeQuery.page(KeyRange.prefix(bytes(prefix)), limit, false, false);
      return scan((view, header) ->
          view.range(query, 0).entries().stream().mapToLong(e -> e.valueArray().length).sum());
    }

    Client get(String key) {
      RangeQuery query = RangeQuery.all(KeyRange.only(bytes(key)));
      service.fetch(
          READ,
          Permit.PUBLIC,
          this,
          () -> "header",
          (view, header) -> {
            List<KvEntry> found = view.range(query, 0).entries();
            return Draft.of(found, () -> (long) found.get(0).valueArray().length);
          });
      return this;
    }

    /** Deletes a key and returns its value. */
    Client take(String key, long responseBytes) {
      TxnStep remove = new TxnStep.Remove(KeyRange.only(bytes(key)), true);
      return write(
          new Txn(null, new TxnBranches(List.of(), List.of(remove), List.of())), responseBytes);
    }

    Client write(KvCommand command, long responseBytes) {
      service.write(
          command,
          WriteRequest.Routing.ANY,
          KvService.Acknowledge.COMMITTED,
          DEADLINE,
          this,
          result -> responseBytes);
      return this;
    }

    @Override
    public void succeed(Long bytes) {
      response = bytes;
    }

    @Override
    public void refuse(Refusal why) {
      refusal = why;
    }

    @Override
    public void fail(RuntimeException thrown) {
      failure = thrown;
    }

    @Override
    public long sizeOf(Long bytes) {
      return bytes;
    }

    @Override
    public long requestBytes() {
      return 1 << 20;
    }

    @Override
    public Allowance allowance() {
      return allowance;
    }
  }

  @BeforeEach
  void fill() {
    requests.log = new AppliedLog(machine);
    requests.log.apply(
        new RaiseLevel(FormatLevel.NEWEST.number(), ModelLimits.withHistory(1 << 20)));
    for (int i = 0; i < KEYS; i++) {
      put("small/" + i, 1);
    }
    put("large", 500_000);
  }

  private static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private void put(String key, int size) {
    requests.log.apply(new Put(null, bytes(key), KvValue.bytes(new byte[size])));
  }

  private void runWorker() {
    while (!worker.isEmpty()) {
      worker.remove().run();
    }
  }

  private Client unreadLargeValue() {
    Client client = new Client().list("large", 0);
    runWorker();
    return client;
  }

  @Test
  void longScanRunsOnTheWorkerFromACapture() {
    Client all = new Client().list("small/", 0);
    assertThat(all.response).isNull();
    put("small/later", 7);
    assertThat(new Client().list("small/later", 0).response).isEqualTo(7);

    runWorker();

    assertThat(all.response).isEqualTo(KEYS);
  }

  @Test
  void pagesShareTheWorkOfATurnAndPointReadsAreFree() {
    requests.turn = new ArrayList<>();
    assertThat(new Client().list("small/", 639).response).isEqualTo(639);
    assertThat(new Client().list("small/", 100).response).isNull();
    assertThat(new Client().list("small/", 1).response).isEqualTo(1);

    requests.turn.forEach(Runnable::run);

    assertThat(new Client().list("small/", 100).response).isEqualTo(100);
  }

  @Test
  void getOfALargeValueDoesNotWaitForTheWorker() {
    Client scanning = new Client().list("small/", 0);

    Client getting = new Client().get("large");

    assertThat(scanning.response).isNull();
    assertThat(getting.response).isEqualTo(500_000);
  }

  @Test
  void workerServesConnectionsInTurnAndBoundsTheirQueues() {
    OutboundBudget.Share greedy = budget.connect();
    List<Client> queued =
        Stream.generate(() -> new Client(greedy).list("small/", 0)).limit(9).toList();
    Client other = new Client().list("small/", 0);
    assertThat(queued.get(7).refusal).isNull();
    assertThat(queued.get(8).refusal.reason()).isEqualTo(Refusal.Reason.OVERLOADED);
    queued.get(1).allowance.close();

    for (int i = 0; i < 3; i++) {
      assertThat(worker).as("one capture at a time").hasSize(1);
      worker.remove().run();
    }

    assertThat(other.response).isEqualTo(KEYS);
    assertThat(queued.subList(0, 4))
        .extracting(client -> client.response != null)
        .containsExactly(true, false, true, false);
  }

  @Test
  void readThatWaitsForMemorySeesTheLaterState() {
    Client unread = unreadLargeValue();
    Client waiting = unreadLargeValue();
    assertThat(waiting.response).isNull();
    put("large", 10);

    unread.allowance.close();

    assertThat(waiting.response).isEqualTo(10);
    assertThat(budget.usedBytes()).isZero();
  }

  @Test
  void readThatWaitedIsRefusedIfTheNodeNoLongerServes() {
    Client unread = unreadLargeValue();
    Client waiting = unreadLargeValue();
    requests.log = null;
    requests.readAnswer = Outcome.refused(Refusal.notReady("stopping"));

    unread.allowance.close();

    assertThat(waiting.refusal.reason()).isEqualTo(Refusal.Reason.NOT_READY);
  }

  @Test
  void responseThatCanNeverFitNamesSizeLimitAndRemedy() {
    put("large", 786_432);
    assertThat(unreadLargeValue().response).isEqualTo(786_432);
    put("large", 786_433);

    Refusal refusal = unreadLargeValue().refusal;

    assertThat(refusal.reason()).isEqualTo(Refusal.Reason.RESPONSE_TOO_LARGE);
    assertThat(refusal.sentence()).contains("786433", "786432", "pages", "KV_DIRECT");
  }

  @Test
  void failureOnTheWorkerFailsOneRequest() {
    Client faulty =
        new Client()
            .scan((view, header) -> {
              view.requireCaptured();
              throw new IllegalStateException("for this test");
            });
    Client next = new Client().list("small/", 0);

    runWorker();

    assertThat(faulty.failure).hasMessage("for this test");
    assertThat(next.response).isEqualTo(KEYS);
  }

  @Test
  void writeWaitsForTheMemoryOfItsResultBeforeItIsProposed() {
    Client unread = unreadLargeValue();
    Client writer = new Client().take("large", 500_000);
    assertThat(requests.writes).isZero();

    unread.allowance.close();

    assertThat(writer.response).isEqualTo(500_000);
    assertThat(budget.usedBytes()).isEqualTo(500_000);
  }

  @Test
  void aFollowerAdmitsTheNextHeavyWriteOnceItHasAppliedOne() {
    requests.log = null;
    requests.held = new ArrayDeque<>();
    LogPosition ahead = new LogPosition(machine.appliedIndex() + 1, 1);
    requests.writeOutcome = Outcome.of(new Written(ahead, new Txn.Withheld(1).encode(), false));
    Put large = new Put(null, bytes("k"), KvValue.bytes(new byte[1 << 20]));
    List<Client> writers = Stream.generate(() -> new Client().write(large, 1)).limit(9).toList();

    requests.held.remove().run();
    assertThat(writers.get(0).response).isEqualTo(1);
    assertThat(requests.writes).isEqualTo(8);

    requests.held.removeLast().run();
    assertThat(requests.read.consistency()).isEqualTo(new ReadRequest.Stale(ahead.index(), 0));
    assertThat(requests.writes).isEqualTo(9);
  }

  @Test
  void unexpectedlyLargeResultIsDroppedButNeverCalledAFailure() {
    unreadLargeValue();

    Client writer = new Client().take("small/1", 500_000);

    assertThat(writer.refusal.fate()).isEqualTo(Refusal.Fate.UNKNOWN);
    assertThat(budget.usedBytes()).isEqualTo(500_000);
  }

  @Test
  void unexpectedlySmallResultReleasesItsReservation() {
    assertThat(new Client().take("large", 10).response).isEqualTo(10);
    assertThat(budget.usedBytes()).isZero();
  }
}
