package raftkv.api.etcd;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.api.Call;
import raftkv.api.GuardedCall;
import raftkv.errors.Refusal;
import raftkv.proto.etcd.ResponseHeader;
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
import raftkv.service.Allowance;
import raftkv.service.Draft;
import raftkv.service.Responder;
import raftkv.service.auth.Credentials;
import raftkv.service.auth.Permit;
import raftkv.service.lock.LockCommands;
import raftkv.service.lock.LockService;
import raftkv.service.lock.Place;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.Txn;

/** etcd's Election service, on {@link LockService}: the leader holds a lock and has a value. */
final class ElectionCalls extends ElectionGrpc.ElectionImplBase {
  private static final Status NO_LEADER = Status.UNKNOWN.withDescription("election: no leader");
  private static final Status NOT_LEADER = Status.UNKNOWN.withDescription("election: not leader");
  private static final Status LEADER_MISSING =
      Status.UNKNOWN.withDescription("\"leader\" field must be provided");

  /** An observer keeps its name on the heap, and only the number of observers is limited. */
  private static final int MAX_OBSERVED_NAME_BYTES = 4 << 10;

  private final EtcdNode node;
  private final LockService locks;

  ElectionCalls(EtcdNode node, LockService locks) {
    this.node = node;
    this.locks = locks;
  }

  @Override
  public void campaign(CampaignRequest request, StreamObserver<CampaignResponse> observer) {
    ByteString name = request.getName();
    new AcquireCall<>(node, observer, (place, lease) -> elected(name, place, lease))
        .start(locks, bytes(name), request.getLease(), KvMessages.value(request.getValue()));
  }

  private CampaignResponse elected(ByteString name, Place place, long lease) {
    LeaderKey.Builder leader =
        LeaderKey.newBuilder()
            .setName(name)
            .setKey(ByteString.copyFrom(place.key().toByteArray()))
            .setRev(place.createIndex())
            .setLease(lease);
    return CampaignResponse.newBuilder().setHeader(node.header()).setLeader(leader).build();
  }

  @Override
  public void proclaim(ProclaimRequest request, StreamObserver<ProclaimResponse> observer) {
    KvValue value = KvMessages.value(request.getValue());
    writeAsLeader(
        request.hasLeader() ? request.getLeader() : null,
        place -> LockCommands.proclaim(place, value),
        node.lockCall(null, observer),
        done -> {
          if (!((Txn.Done) done).result().succeeded()) {
            throw NOT_LEADER.asRuntimeException();
          }
          return ProclaimResponse.newBuilder().setHeader(node.header()).build();
        });
  }

  @Override
  public void resign(ResignRequest request, StreamObserver<ResignResponse> observer) {
    writeAsLeader(
        request.hasLeader() ? request.getLeader() : null,
        LockCommands::resign,
        node.lockCall(null, observer),
        done -> ResignResponse.newBuilder().setHeader(node.header()).build());
  }

  private <A> void writeAsLeader(
      @Nullable LeaderKey leader,
      Function<Place, Txn> command,
      Call<A> call,
      Function<KvAnswer.Result, A> response) {
    if (leader == null) {
      call.fail(LEADER_MISSING.asRuntimeException());
    } else if (leader.getKey().isEmpty()) {
      call.fail(LockCalls.error(EtcdErrors.EMPTY_KEY));
    } else {
      Txn txn = command.apply(new Place(bytes(leader.getKey()), leader.getRev()));
      node.write(txn, Call.answerBy(node.requests.nowNanos()), call, response);
    }
  }

  @Override
  public void leader(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
    Bytes name = bytes(request.getName());
    node.scan(
        false,
        Call.answerBy(node.requests.nowNanos()),
        Permit.read(LockCommands.line(name)),
        node.lockCall(request, observer),
        (view, header) -> {
          List<KvEntry> first = view.range(LockCommands.holder(name), 0).entries();
          if (first.isEmpty()) {
            throw NO_LEADER.asRuntimeException();
          }
          return Draft.of(first, () -> response(header, first.get(0)));
        });
  }

  @Override
  public void observe(LeaderRequest request, StreamObserver<LeaderResponse> observer) {
    // The stream keeps its name in memory.
    if (request.getName().size()
        > Math.min(MAX_OBSERVED_NAME_BYTES, node.machine.requestLimits().maxKeyBytes())) {
      observer.onError(EtcdErrors.TOO_LARGE.status());
      return;
    }
    Runnable close = locks.observe(bytes(request.getName()), new LeaderStream(observer));
    ((ServerCallStreamObserver<LeaderResponse>) observer).setOnCancelHandler(close);
  }

  private static LeaderResponse response(ResponseHeader header, KvEntry leader) {
    return LeaderResponse.newBuilder().setHeader(header).setKv(KvMessages.entry(leader)).build();
  }

  private static Bytes bytes(ByteString bytes) {
    return Bytes.wrap(bytes.toByteArray());
  }

  /** Sends each leader once the outbound budget has memory for it. */
  private final class LeaderStream implements LockService.LeaderSink {
    /** An upper bound for a response without its key and value. */
    private static final long FRAMING_BYTES = 128;

    private final Allowance allowance = GuardedCall.current().allowance().forEvents();
    private final StreamObserver<LeaderResponse> observer;
    private final Responder<LeaderResponse> errors;

    LeaderStream(StreamObserver<LeaderResponse> observer) {
      this.observer = observer;
      this.errors = node.lockCall(null, observer);
    }

    @Override
    public Credentials credentials() {
      return errors.credentials();
    }

    @Override
    public boolean offer(KvEntry leader, Runnable retry) {
      long bytes = FRAMING_BYTES + leader.sizeBytes();
      if (!allowance.tryReserve(bytes)) {
        allowance.whenAvailable(bytes, retry);
        return false;
      }
      observer.onNext(response(node.header(), leader));
      return true;
    }

    @Override
    public void refuse(Refusal refusal) {
      errors.refuse(refusal);
    }

    @Override
    public void fail(RuntimeException failure) {
      errors.fail(failure);
    }
  }
}
