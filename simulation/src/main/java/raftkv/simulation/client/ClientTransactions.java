package raftkv.simulation.client;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import raftkv.client.session.RequestKind;
import raftkv.client.session.Step;
import raftkv.node.contract.ReadRequest;
import raftkv.raft.Bytes;
import raftkv.service.Draft;
import raftkv.service.KvService;
import raftkv.simulation.check.ReferenceModel;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.history.Call;
import raftkv.state.ReadView;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.Compact;
import raftkv.state.model.Compare;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.Delete;
import raftkv.state.model.EndLeases;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;
import raftkv.state.model.Rejection;
import raftkv.state.model.RevokeLease;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;

/**
 * What one client does with level 2 of the state: transfers between accounts, counters, random
 * transactions, leases that nobody renews, reads of the past and compactions.
 */
final class ClientTransactions {
  private static final ReadRequest.Consistency NOW = new ReadRequest.Linearizable();
  private static final RangeQuery ACCOUNTS = all("account/");
  private static final RangeQuery COUNTERS = all("counter/");
  private static final int ACCOUNT_COUNT = 4;
  private static final long BALANCE = 100;
  private static final int COUNTER_COUNT = 2;

  /** How far back reads of the past go. */
  private static final long PAST = 400;

  private static final long PAGES = 100;

  private final SimClient client;
  private final RandomTransactions random;

  ClientTransactions(SimClient client) {
    this.client = client;
    this.random = new RandomTransactions(client);
  }

  private static RangeQuery all(String prefix) {
    return RangeQuery.all(KeyRange.prefix(PlannedWrite.bytes(prefix)));
  }

  /** Begins a request. */
  void begin() {
    long draw = client.draw(1, 100);
    if (draw <= 30) {
      read(draw);
    } else if (draw <= 45) {
      new Read(now(ACCOUNTS), this::transfer).begin();
    } else if (draw <= 55) {
      new Read(now(COUNTERS), this::count).begin();
    } else if (draw <= 75) {
      transact(random.branches());
    } else if (draw <= 82) {
      changeKey(random.key(), draw);
    } else if (draw <= 97) {
      changeLease(random.lease());
    } else {
      long index = past();
      write(identity -> new Compact(identity, index));
    }
  }

  private void write(CommandWrite.Command command) {
    if (client.isReadyToWrite()) {
      new CommandWrite(client, command, result -> {}).begin();
    }
  }

  private void transact(TxnBranches branches) {
    client.shared().eventCounts().count(EventCounts.Kind.TRANSACTION);
    write(identity -> new Txn(identity, branches));
  }

  /** Commands of level 1 on keys that may have a lease. */
  private void changeKey(Bytes key, long draw) {
    // Unique, because a write without an identity is found in the log by its value.
    KvValue value = KvValue.text(client.maybeLarge(client.number() + ":" + client.nextRequest()));
    if (draw <= 79) {
      write(identity -> new Put(identity, key, value));
    } else if (draw <= 81) {
      write(identity -> new CompareAndSet(identity, key, new Condition.Absent(), value));
    } else {
      write(identity -> new Delete(identity, key));
    }
  }

  private void changeLease(long lease) {
    long draw = client.draw(1, 100);
    if (draw <= 60) {
      long ttl = client.draw(500, 5_000);
      write(identity -> new GrantLease(identity, lease, ttl));
    } else if (draw <= 85) {
      write(identity -> new RevokeLease(identity, lease));
    } else {
      // The end of an earlier lease with the same id, which an old leader proposed.
      EndLeases late = new EndLeases(List.of(new EndLeases.Ended(lease, 1)));
      client.sendCopy(CommandCodec.encode(late), client.anyEndpoint());
    }
  }

  /** An earlier index. Some are read again and again, like those of the pages of a list. */
  private long past() {
    long index = client.shared().answers().acknowledgedIndex() - client.draw(0, PAST);
    return Math.max(1, client.draw(0, 1) == 0 ? index : index - index % PAGES);
  }

  // Accounts and counters.

  /** Moves an amount if neither account has changed since. Creates the accounts first. */
  private void transfer(List<KvEntry> accounts) {
    if (accounts.isEmpty()) {
      List<TxnStep> all = new ArrayList<>();
      for (int i = 1; i <= ACCOUNT_COUNT; i++) {
        all.add(store("account/" + i, BALANCE));
      }
      Compare none =
          Compare.number(
              ACCOUNTS.range(), Compare.Property.CREATE_INDEX, Compare.Relation.EQUAL, 0);
      transact(new TxnBranches(List.of(none), all, List.of()));
      return;
    }
    int from = (int) client.draw(0, ACCOUNT_COUNT - 1L);
    int to = (int) (from + client.draw(1, ACCOUNT_COUNT - 1L)) % ACCOUNT_COUNT;
    long amount = client.draw(1, 9);
    KvEntry source = accounts.get(from);
    KvEntry target = accounts.get(to);
    transact(
        new TxnBranches(
            List.of(unchanged(source), unchanged(target)),
            List.of(
                store(source.keyText(), number(source) - amount),
                store(target.keyText(), number(target) + amount)),
            List.of(new TxnStep.Read(ACCOUNTS, 0))));
  }

  /** Adds one to a counter, so that its value is its version. */
  private void count(List<KvEntry> counters) {
    String key = "counter/" + client.draw(1, COUNTER_COUNT);
    long value = 0;
    for (KvEntry counter : counters) {
      value = counter.keyText().equals(key) ? number(counter) : value;
    }
    KeyRange range = KeyRange.only(PlannedWrite.bytes(key));
    Compare same =
        value == 0
            ? Compare.number(range, Compare.Property.VERSION, Compare.Relation.EQUAL, 0)
            : Compare.value(range, Compare.Relation.EQUAL, PlannedWrite.bytes("" + value));
    transact(new TxnBranches(List.of(same), List.of(store(key, value + 1)), List.of()));
  }

  private static Compare unchanged(KvEntry entry) {
    return Compare.number(
        KeyRange.only(entry.key()),
        Compare.Property.MOD_INDEX,
        Compare.Relation.EQUAL,
        entry.modIndex());
  }

  private static TxnStep store(String key, long number) {
    return TxnStep.Store.of(PlannedWrite.bytes(key), KvValue.text("" + number));
  }

  private static long number(KvEntry entry) {
    return Long.parseLong(String.valueOf(entry.value().text()));
  }

  // Reads.

  private void read(long draw) {
    if (draw <= 10) {
      TxnBranches branches = random.reads();
      new Read(new Question(NOW, (view, leases) -> Branch.read(view, branches)), entries -> {})
          .begin();
    } else if (draw <= 15) {
      new Read(now(random.query()), entries -> {}).begin();
    } else {
      long index = past();
      RangeQuery query = draw <= 20 ? ACCOUNTS : draw <= 22 ? COUNTERS : random.query();
      client.shared().eventCounts().count(EventCounts.Kind.PAST_READ);
      ReadRequest.Consistency reached = new ReadRequest.Stale(index, 0);
      new Read(
              new Question(reached, (view, leases) -> Seen.at(view, query, index, leases)),
              entries -> {})
          .begin();
    }
  }

  /** What a node is asked: how new its state has to be, and how to read it. */
  private record Question(
      ReadRequest.Consistency consistency, KvService.Scan<Integer, Draft<View>> view) {}

  private static Question now(RangeQuery query) {
    return new Question(NOW, (view, leases) -> Seen.at(view, query, 0, leases));
  }

  /** What a read saw. */
  private interface View {
    /** Compares it with the model. The node was in the state after that index. */
    void check(ReferenceModel model, long stateIndex);
  }

  /** A range at an earlier index, or at that of the state if it is 0. */
  private record Seen(RangeQuery query, long atIndex, RangeResult range, long leases)
      implements View, Reply.Sized {
    @Override
    public long sizeBytes() {
      return Reply.sizeOf(range.entries());
    }

    static Draft<View> at(ReadView view, RangeQuery query, long index, long leases) {
      try {
        return Serialized.draft(view.range(query, index))
            .map(range -> new Seen(query, index, range, leases));
      } catch (Rejection rejection) {
        return Draft.of(new Compacted(index, rejection.number()));
      }
    }

    @Override
    public void check(ReferenceModel model, long stateIndex) {
      model.seen(query, atIndex == 0 ? stateIndex : atIndex, range);
      model.leases(stateIndex, leases);
      if (atIndex > 0) {
        model.readPast(atIndex, stateIndex, 0);
      }
      if (query.equals(ACCOUNTS)) {
        long sum = range.entries().stream().mapToLong(ClientTransactions::number).sum();
        model.claim(sum == range.count() * BALANCE, "the sum of all accounts stays the same");
      } else if (query.equals(COUNTERS)) {
        boolean complete =
            range.entries().stream().allMatch(each -> number(each) == each.version());
        model.claim(complete, "a counter has all additions");
      }
    }
  }

  /** The result of a transaction that only reads. */
  private record Branch(TxnBranches branches, TxnResult result) implements View {
    static Draft<View> read(ReadView view, TxnBranches branches) {
      try {
        TxnResult.Branch result = view.transaction(branches);
        return Draft.of(result.entries(), () -> new Branch(branches, Serialized.copy(result)));
      } catch (Rejection rejection) {
        throw new IllegalStateException("a read was refused: " + rejection.reason(), rejection);
      }
    }

    @Override
    public void check(ReferenceModel model, long stateIndex) {
      model.seen(branches, stateIndex, result);
    }
  }

  /** The index is not in the history any more. */
  private record Compacted(long wanted, long oldest) implements View {
    @Override
    public void check(ReferenceModel model, long stateIndex) {
      model.readPast(wanted, stateIndex, oldest);
    }
  }

  /** A read that has not ended. */
  private final class Read implements PendingRequest.Completion {
    private final Question question;
    private final Consumer<List<KvEntry>> next;
    private final AnswerChecker.SentRequest asked = client.asked("a range", new Call.Get());
    private final int firstEndpoint = client.anyEndpoint();

    /**
     * A read that is not sent yet.
     *
     * @param next receives the entries of a range
     */
    Read(Question question, Consumer<List<KvEntry>> next) {
      this.question = question;
      this.next = next;
    }

    void begin() {
      client.launch(RequestKind.READ, this::send, this);
    }

    private void send(int copy, int endpoint, long timeoutNanos, BiConsumer<Integer, Reply> reply) {
      int to = copy == 1 ? firstEndpoint : endpoint;
      client
          .shared()
          .network()
          .scan(
              to,
              question.consistency,
              /* needsHistory= */ true,
              question.view,
              timeoutNanos,
              answer -> reply.accept(to, answer));
    }

    @Override
    public void answered(Reply.Answered answer) {
      AnswerChecker answers = client.shared().answers();
      if (question.consistency.equals(NOW)) {
        answers.readAnswered(asked, answer.index());
      }
      answers.done();
      View view = (View) answer.result();
      answers.saw(asked, model -> view.check(model, answer.index()));
      if (view instanceof Seen seen) {
        next.accept(seen.range.entries());
      }
    }

    @Override
    public void finished(Step.Finish finish) {
      // The client gives up.
    }

    @Override
    public void openSession(long sessionStart) {
      throw new IllegalStateException("reads have no session");
    }
  }
}
