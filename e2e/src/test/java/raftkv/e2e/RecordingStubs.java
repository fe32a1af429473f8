package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.e2e.cluster.Waiting;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PipelineRequest;
import raftkv.proto.kv.v1.PipelineResponse;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.simulation.history.Answer;
import raftkv.simulation.history.Call;
import raftkv.simulation.history.History;
import raftkv.simulation.history.Operation;

/**
 * Plain stubs of both APIs that record their calls. They send a timeout without enforcing it, so
 * they also see the node's response to a call that has expired.
 */
final class RecordingStubs implements AutoCloseable {
  /** Enough that no call waits in the client for a stream. */
  private static final int CONNECTIONS = 8;

  private static final int WRITES_PER_SESSION = 100;

  /** The calls to each key. */
  enum Kind {
    ETCD_PUT,
    ETCD_GET,
    PUT,
    GET,
    PIPELINED_PUT,
    /** Sent twice, on different connections. */
    PUT_WITH_ID,
    WITHOUT_DEADLINE;

    static final Set<Kind> SHEDDABLE = EnumSet.complementOf(EnumSet.of(WITHOUT_DEADLINE));
  }

  /** The calls of all stubs. A write that was reported as NOT_APPLIED is left out. */
  static final class Records {
    final History history = new History();

    long leastWrites(String key) {
      return writes(key).stream().filter(put -> put.answer() instanceof Answer.Stored).count();
    }

    long mostWrites(String key) {
      return writes(key).size();
    }

    private List<Operation> writes(String key) {
      return history.of(key).stream().filter(each -> each.call() instanceof Call.Put).toList();
    }
  }

  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<StreamObserver<PipelineRequest>> pipelines = new ArrayList<>();
  private final Map<Long, Pending> pipelined = new ConcurrentHashMap<>();
  private final List<Pending> calls = new ArrayList<>();
  private final Set<Kind> shed = ConcurrentHashMap.newKeySet();
  private final Semaphore ended = new Semaphore(0);
  private final Metadata headers = new Metadata();
  private final Duration timeout;
  private final Records records;
  private int copies;

  RecordingStubs(String endpoint, Duration timeout, Records records) {
    this.timeout = timeout;
    this.records = records;
    headers.put(
        Metadata.Key.of("grpc-timeout", Metadata.ASCII_STRING_MARSHALLER),
        timeout.toMillis() + "m");
    for (int i = 0; i < CONNECTIONS; i++) {
      ManagedChannel channel =
          Grpc.newChannelBuilder(endpoint, InsecureChannelCredentials.create()).build();
      channels.add(channel);
      pipelines.add(KvServiceGrpc.newStub(channel).pipeline(new PipelineAnswers()));
      GetRequest connect = GetRequest.newBuilder().setKey("connect").build();
      assertThat(KvServiceGrpc.newBlockingStub(channel).get(connect).getFound()).isFalse();
    }
  }

  static String key(int number) {
    return "key" + number;
  }

  /** Starts one call of each kind. */
  void callAll(int number) {
    String key = key(number);
    ByteString bytes = ByteString.copyFromUtf8(key);
    KVGrpc.newStub(timed(number))
        .put(
            raftkv.proto.etcd.PutRequest.newBuilder()
                .setKey(bytes)
                .setValue(ByteString.copyFromUtf8(Kind.ETCD_PUT.name()))
                .build(),
            begin(Kind.ETCD_PUT, key).stored());
    KVGrpc.newStub(timed(number + 1))
        .range(
            RangeRequest.newBuilder().setKey(bytes).build(),
            begin(Kind.ETCD_GET, key)
                .read(it -> it.getCount() == 0 ? null : it.getKvs(0).getValue().toStringUtf8()));
    KvServiceGrpc.newStub(timed(number + 2))
        .put(put(Kind.PUT, key).build(), begin(Kind.PUT, key).stored());
    KvServiceGrpc.newStub(timed(number + 3))
        .get(
            GetRequest.newBuilder().setKey(key).build(),
            begin(Kind.GET, key).read(it -> it.getFound() ? it.getValue() : null));
    KvServiceGrpc.newStub(channels.get(number % CONNECTIONS))
        .put(put(Kind.WITHOUT_DEADLINE, key).build(), begin(Kind.WITHOUT_DEADLINE, key).stored());
    putTwice(number);
    putInPipeline(number);
  }

  private void putTwice(int number) {
    PutRequest request =
        put(Kind.PUT_WITH_ID, key(number))
            .setClientId("burst" + number / WRITES_PER_SESSION)
            .setSeqNum(1 + number % WRITES_PER_SESSION)
            .build();
    Pending both = begin(Kind.PUT_WITH_ID, key(number));
    KvServiceGrpc.newStub(timed(number + 4)).put(request, both.stored());
    KvServiceGrpc.newStub(timed(number + 5)).put(request, both.stored());
  }

  private void putInPipeline(int number) {
    copies++;
    pipelined.put((long) number, begin(Kind.PIPELINED_PUT, key(number)));
    PipelineCall.Builder call =
        PipelineCall.newBuilder()
            .setId(number)
            .setTimeoutMs((int) timeout.toMillis())
            .setPut(put(Kind.PIPELINED_PUT, key(number)));
    pipelines.get(number % CONNECTIONS).onNext(PipelineRequest.newBuilder().addCalls(call).build());
  }

  private static PutRequest.Builder put(Kind kind, String key) {
    return PutRequest.newBuilder().setKey(key).setValue(kind.name());
  }

  private Channel timed(int number) {
    return ClientInterceptors.intercept(
        channels.get(number % CONNECTIONS), MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private Pending begin(Kind kind, String key) {
    Pending call = new Pending(kind, key);
    calls.add(call);
    return call;
  }

  /** Waits for all calls, and records them. Returns the kinds of which some were shed. */
  List<Kind> awaitShed() throws InterruptedException {
    assertThat(ended.tryAcquire(copies, Waiting.PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    calls.forEach(Pending::record);
    return List.copyOf(shed);
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  /** A call, with all its copies. */
  private final class Pending {
    private final Kind kind;
    private final String key;
    private final long startNanos = System.nanoTime();
    private @Nullable Answer answer;
    private long endNanos;
    private boolean isNotApplied;

    Pending(Kind kind, String key) {
      this.kind = kind;
      this.key = key;
    }

    <T> StreamObserver<T> stored() {
      return observer(response -> new Answer.Stored());
    }

    <T> StreamObserver<T> read(Function<T, @Nullable String> value) {
      return observer(response -> new Answer.Read(value.apply(response)));
    }

    private <T> StreamObserver<T> observer(Function<T, Answer> meaning) {
      copies++;
      return new StreamObserver<>() {
        @Override
        public void onNext(T response) {
          succeed(meaning.apply(response));
        }

        @Override
        public void onError(Throwable failure) {
          fail(StatusProto.fromThrowable(failure));
        }

        @Override
        public void onCompleted() {
          ended.release();
        }
      };
    }

    synchronized void succeed(Answer result) {
      answer = result;
      endNanos = System.nanoTime();
    }

    synchronized void fail(com.google.rpc.@Nullable Status status) {
      ErrorInfo info = infoOf(status);
      isNotApplied |= info.getMetadataOrDefault("outcome", "").equals("NOT_APPLIED");
      // etcd's errors do not name the limit.
      if (info.getReason().equals("OVERLOADED")
          && info.getMetadataOrDefault("limit", "node's queue").contains("node's queue")) {
        shed.add(kind);
      }
      ended.release();
    }

    synchronized void record() {
      assertThat(isNotApplied && answer != null).as("%s is applied and not", key).isFalse();
      boolean isRead = kind == Kind.GET || kind == Kind.ETCD_GET;
      Call call = isRead ? new Call.Get() : new Call.Put(kind.name());
      int client = 1 + kind.ordinal();
      if (answer != null) {
        records.history.add(key, new Operation(client, call, answer, startNanos, endNanos));
      } else if (!isRead && !isNotApplied) {
        records.history.add(key, Operation.unknown(client, call, startNanos));
      }
    }
  }

  private static ErrorInfo infoOf(com.google.rpc.@Nullable Status status) {
    try {
      for (Any detail : status == null ? List.<Any>of() : status.getDetailsList()) {
        if (detail.is(ErrorInfo.class)) {
          return detail.unpack(ErrorInfo.class);
        }
      }
      return ErrorInfo.getDefaultInstance();
    } catch (InvalidProtocolBufferException malformed) {
      throw new AssertionError(malformed);
    }
  }

  private final class PipelineAnswers implements StreamObserver<PipelineResponse> {
    @Override
    public void onNext(PipelineResponse response) {
      for (PipelineAnswer answer : response.getAnswersList()) {
        Pending call = pipelined.remove(answer.getId());
        if (answer.hasError()) {
          call.fail(answer.getError());
        } else {
          call.succeed(new Answer.Stored());
          ended.release();
        }
      }
    }

    /** Its calls never end, which fails the test. */
    @Override
    public void onError(Throwable closed) {}

    @Override
    public void onCompleted() {}
  }
}
