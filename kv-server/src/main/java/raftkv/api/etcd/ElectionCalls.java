package raftkv.api.etcd;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.api.Call;
import raftkv.api.Caller;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.RequestDeadline;
import raftkv.ports.EventLoop;
import raftkv.ports.Refusal;
import raftkv.proto.etcd.election.CampaignRequest;
import raftkv.proto.etcd.election.CampaignResponse;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.election.LeaderKey;
import raftkv.proto.etcd.election.LeaderRequest;
import raftkv.proto.etcd.election.LeaderResponse;
import raftkv.proto.etcd.election.ProclaimRequest;
import raftkv.proto.etcd.election.ProclaimResponse;
import raftkv.proto.etcd.election.ResignRequest;
import raftkv.proto.etcd.election.ResignResponse;
import raftkv.raft.Bytes;
import raftkv.service.watch.ChangeFeed;
import raftkv.service.watch.WatchRegistry;
import raftkv.state.model.Compare;
import raftkv.state.model.Compare.Property;
import raftkv.state.model.Compare.Relation;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeQuery.By;
import raftkv.state.model.RangeQuery.Content;
import raftkv.state.model.RangeQuery.Filter;
import raftkv.state.model.RangeQuery.Order;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;
import raftkv.state.store.History;

/** etcd's service Election: the leader has the first place in a {@link WaitingLine}. */
final class ElectionCalls extends ElectionGrpc.ElectionImplBase {
  private static final long RETRY_NANOS = 200_000_000L;
  private static final Status NO_LEADER = Status.UNKNOWN.withDescription("election: no leader");

  private final EtcdNode node;
  private final EventLoop loop;
  private final WatchRegistry watches;
  private final WaitingLine line;

  ElectionCalls(EtcdNode node, EventLoop loop, WatchRegistry watches, WaitingLine line) {
    this.node = node;
    this.loop = loop;
    this.watches = watches;
    this.line = line;
  }

  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> observer) {
    line.join(
        Bytes.wrap(request.getName().toByteArray()),
        request.getLease(),
        KvMessages.value(request.getValue()),
        Call.answerBy(node.requests.nowNanos()),
        LockCalls.waiter(
            line,
            observer,
            place ->
                CampaignResponse.newBuilder()
                    .setHeader(node.header())
                    .setLeader(
                        LeaderKey.newBuilder()
                            .setName(request.getName())
                            .setKey(ByteString.copyFrom(place.key().toByteArray()))
                            .setRev(place.createIndex())
                            .setLease(place.lease()))
                    .build()));
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> observer) {
    Caller<ProclaimResponse> caller = node.caller(observer);
    Bytes key = Bytes.wrap(request.getLeader().getKey().toByteArray());
    if (key.length() == 0) {
      caller.fail(EtcdErrors.EMPTY_KEY.status());
      return;
    }
    TxnStep put =
        new TxnStep.Store(
            key, KvMessages.value(request.getValue()), false, LeaseChange.KEEP, 0, false);
    node.write(
        ifLeads(request.getLeader(), put),
        Call.answerBy(node.requests.nowNanos()),
        caller,
        done -> ProclaimResponse.newBuilder().setHeader(node.header()).build());
  }

  @Override
  public void resign(ResignRequest request, StreamObserver<ResignResponse> observer) {
    Caller<ResignResponse> caller = node.caller(observer);
    Bytes key = Bytes.wrap(request.getLeader().getKey().toByteArray());
    if (key.length() == 0) {
      caller.fail(EtcdErrors.EMPTY_KEY.status());
      return;
    }
    node.write(
        ifLeads(request.getLeader(), new TxnStep.Remove(KeyRange.only(key), false)),
        Call.answerBy(node.requests.nowNanos()),
        caller,
        done -> ResignResponse.newBuilder().setHeader(node.header()).build());
  }

  private static Txn ifLeads(LeaderKey leader, TxnStep step) {
    KeyRange key = KeyRange.only(Bytes.wrap(leader.getKey().toByteArray()));
    Compare same = Compare.number(key, Property.CREATE_INDEX, Relation.EQUAL, leader.getRev());
    return new Txn(null, new TxnBranches(List.of(same), List.of(step), List.of()));
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
    Caller<LeaderResponse> caller = node.caller(observer);
    node.read(
        false,
        Call.answerBy(node.requests.nowNanos()),
        caller,
        machine -> {
          KvEntry leader = leader(request);
          if (leader == null) {
            throw NO_LEADER.asRuntimeException();
          }
          return response(leader);
        });
  }

  private @Nullable KvEntry leader(LeaderRequest request) {
    KeyRange all = WaitingLine.below(Bytes.wrap(request.getName().toByteArray()));
    Order oldest = new Order(By.CREATE_INDEX, false);
    List<KvEntry> first =
        node.machine
            .now()
            .range(new RangeQuery(all, 1, oldest, Filter.NONE, Content.ENTRIES))
            .entries();
    return first.isEmpty() ? null : first.get(0);
  }

  private LeaderResponse response(KvEntry leader) {
    return LeaderResponse.newBuilder()
        .setHeader(node.header())
        .setKv(KvMessages.entry(leader))
        .build();
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
    ServerCallStreamObserver<LeaderResponse> call =
        (ServerCallStreamObserver<LeaderResponse>) observer;
    Observer watching = new Observer(request, call);
    call.setOnCancelHandler(() -> loop.execute(watching::close));
    call.setOnReadyHandler(() -> loop.execute(watching::tell));
    loop.execute(watching::begin);
  }

  /** Tells a client of each new leader, and of each new value of the leader. */
  private final class Observer implements ChangeFeed.Listener {
    private final LeaderRequest request;
    private final ServerCallStreamObserver<LeaderResponse> call;
    private @Nullable ChangeFeed watch;
    private long toldIndex;
    private boolean closed;

    Observer(LeaderRequest request, ServerCallStreamObserver<LeaderResponse> call) {
      this.request = request;
      this.call = call;
    }

    /** A node that has just started, or is cut off, does not know who leads now. */
    void begin() {
      long answerBy = loop.nowNanos() + RequestDeadline.DEFAULT_NANOS;
      node.requests.read(
          new ReadRequest(new ReadRequest.Linearizable(), answerBy),
          outcome -> {
            if (closed) {
              return;
            }
            if (outcome.refusal() != null || node.machine.history() == null) {
              loop.schedule(this::begin, RETRY_NANOS);
              return;
            }
            KeyRange all = WaitingLine.below(Bytes.wrap(request.getName().toByteArray()));
            watch = watches.follow(all, node.revision() + 1, this);
            tell();
          });
    }

    void tell() {
      KvEntry leader = watch == null ? null : leader(request);
      if (leader != null && leader.modIndex() != toldIndex && call.isReady()) {
        toldIndex = leader.modIndex();
        call.onNext(response(leader));
      }
    }

    void close() {
      closed = true;
      if (watch != null) {
        watch.close();
      }
    }

    /** Only the newest state is told, so nothing waits for a slow client. */
    @Override
    public boolean changes(List<History.Change> changes) {
      tell();
      return true;
    }

    @Override
    public void ended(Refusal refusal) {
      if (refusal.reason() == Refusal.Reason.COMPACTED) {
        begin();
      }
    }
  }
}
