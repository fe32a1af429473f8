package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.ErrorInfo;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.ClientConfig;
import raftkv.client.Condition;
import raftkv.client.DeleteResult;
import raftkv.client.FateResult;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.WriteOptions;
import raftkv.client.session.Outcome;
import raftkv.client.session.RequestId;
import raftkv.proto.kv.v1.AdjustableLimits;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** What sessions store for the clients of a real node, and what a refusal says about retries. */
@Timeout(120)
class StoredResponsesTest {
  private static final String LARGE = "v".repeat(2_000);
  private static final String HEX_ID = "0123456789abcdef".repeat(2);

  @TempDir static Path directory;

  private static KvCluster cluster;
  private static KvClient client;

  @BeforeAll
  static void start() {
    cluster = Internals.clusterIn(directory, 1).start();
    client = cluster.client();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aDeleteCanOmitItsEntryUnlessTheConditionFails() {
    long index = client.put("omitted", LARGE).modIndex();
    WriteOptions once = WriteOptions.DEFAULT.withId(new RequestId("omitting", 1), null);

    DeleteResult kept =
        client
            .async()
            .deleteOmittingEntry("omitted", OptionalLong.of(index + 1), WriteOptions.DEFAULT)
            .join();
    DeleteResult deleted =
        client.async().deleteOmittingEntry("omitted", OptionalLong.empty(), once).join();

    assertThat(kept.entry()).isNotNull();
    assertThat(deleted.found() && deleted.succeeded()).isTrue();
    assertThat(deleted.entry()).isNull();
    assertThat(client.async().delete("omitted", once).join().by().deduplicated()).isTrue();
  }

  /** Returns the first request of a client that has run and was closed. */
  private static RequestId firstRequestOf(Consumer<KvClient> program) {
    List<String> trace = new CopyOnWriteArrayList<>();
    try (KvClient brief =
        KvClient.connect(
            ClientConfig.of(cluster.endpoints())
                .withTimeout(Duration.ofSeconds(60))
                .withTrace(trace::add))) {
      program.accept(brief);
    }
    String line = trace.stream().filter(each -> each.contains("new session ")).findFirst().get();
    return new RequestId(line.replaceAll(".*new session (\\w+).*", "$1"), 1);
  }

  /** Closing waits only briefly, so a stalled machine may need another attempt. */
  @Test
  void aClientThatClosesAcknowledgesLargeResponses() {
    await()
        .atMost(Duration.ofSeconds(60))
        .pollDelay(Duration.ZERO)
        .until(
            () -> {
              client.put("large", LARGE);
              return client.fateOf(firstRequestOf(brief -> brief.delete("large"))).fate();
            },
            FateResult.Fate.EXPIRED::equals);
  }

  @Test
  void itAcknowledgesNeitherSmallResponsesNorThoseOfTheCallersIds() {
    client.put("given", LARGE);
    RequestId given = new RequestId("given", 1);

    RequestId own =
        firstRequestOf(brief -> {
          brief.put("small", "v");
          brief.delete("given", WriteOptions.DEFAULT.withWindowedId(given, null, 0));
        });

    assertThat(client.fateOf(own).fate()).isEqualTo(FateResult.Fate.APPLIED);
    assertThat(client.fateOf(given).fate()).isEqualTo(FateResult.Fate.APPLIED);
  }

  @Test
  void onlyARequestThatTracksItsAttemptsIsToldAboutOne() throws Exception {
    client.put("some", "data");
    setQuota(1);
    try {
      WriteOptions given = WriteOptions.DEFAULT.withWindowedId(new RequestId(HEX_ID, 1), null, 0);

      assertThat(outcomeOf(WriteOptions.DEFAULT)).isEqualTo(Outcome.NOT_APPLIED);
      assertThat(otherWritesOfItsOwnSession()).containsOnly(Outcome.NOT_APPLIED);
      assertThat(outcomeOf(given)).isEqualTo(Outcome.UNKNOWN);
      assertThat(outcomeForGrpcJava(false)).isEqualTo("UNKNOWN");
      assertThat(outcomeForGrpcJava(true)).isEqualTo("NOT_APPLIED");
    } finally {
      setQuota(0);
    }
  }

  private static Stream<Outcome> otherWritesOfItsOwnSession() {
    return Stream.<ThrowingCallable>of(
            () -> client.compareAndSet("k", new Condition.Absent(), KvValue.of("v")),
            () -> client.txn(Txn.of(TxnOperation.put("k", "v"))),
            () -> client.openLease(Duration.ofSeconds(60)))
        .map(write -> catchThrowableOfType(KvException.class, write).outcome());
  }

  private static void setQuota(long bytes) {
    client
        .cluster()
        .setLimits(AdjustableLimits.newBuilder().setDataQuotaBytes(bytes).build())
        .join();
  }

  private static Outcome outcomeOf(WriteOptions options) {
    return catchThrowableOfType(KvException.class, () -> client.put("k", KvValue.of("v"), options))
        .outcome();
  }

  private static String outcomeForGrpcJava(boolean tracksAttempts)
      throws InvalidProtocolBufferException {
    ManagedChannel channel =
        ManagedChannelBuilder.forTarget(cluster.endpoint(1)).usePlaintext().build();
    PutRequest put =
        PutRequest.newBuilder()
            .setKey("k")
            .setValue("v")
            .setClientId(HEX_ID)
            .setSeqNum(1)
            .setAckSeq(0)
            .setTracksAttempts(tracksAttempts)
            .build();
    try {
      StatusRuntimeException refused =
          catchThrowableOfType(
              StatusRuntimeException.class, () -> KvServiceGrpc.newBlockingStub(channel).put(put));
      return StatusProto.fromThrowable(refused)
          .getDetails(0)
          .unpack(ErrorInfo.class)
          .getMetadataOrThrow("outcome");
    } finally {
      channel.shutdownNow();
    }
  }
}
