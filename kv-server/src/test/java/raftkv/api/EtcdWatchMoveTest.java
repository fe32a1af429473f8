package raftkv.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.node.contract.Requests.Contact;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchResponse;
import raftkv.raft.Bytes;
import raftkv.state.model.Compact;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;

/** When a node ends one of etcd's watch streams, so that its client moves to another node. */
class EtcdWatchMoveTest {
  private static final int ALL = 1_000_000;
  private static final long SECOND = 1_000_000_000L;
  private static final String GO = "client-api-version";

  /** A quiet watch takes 514 bytes. */
  private static final int ROOM_FOR_100 = 51_400;

  private final ServiceFixture service =
      new ServiceFixture().atNewestLevel(ModelLimits.withHistory(1 << 20));

  @AfterEach
  void close() {
    service.close();
  }

  @Test
  void aStreamWhoseFirstWatchHasNoRoomEndsHoweverOldItIs() {
    leaveRoomFor(0);
    EtcdWatchClient client = stream();
    service.requests.nowNanos += 3_600 * SECOND;

    client.create(watch());
    assertThat(client.status).isNull();
    service.loop.runTimers();

    assertThat(client.messages).isEmpty();
    assertSentAway(client, "watches on this node");
  }

  @Test
  void aYoungStreamKeepsItsWatchesDuringAPauseAndThenEnds() {
    leaveRoomFor(10);
    EtcdWatchClient client = stream();
    service.requests.nowNanos += 29 * SECOND;

    client.create(20, watch()).create(watch().setStartRevision(-1));

    assertThat(client.status).isNull();
    assertThat(client.messages).hasSize(5).noneMatch(WatchResponse::getCanceled);
    service.loop.runTimers();
    assertSentAway(client, "watches on this node");
    assertThat(service.watches.count()).isZero();
  }

  @Test
  void anOldStreamLosesOnlyTheNewWatch() {
    leaveRoomFor(10);
    EtcdWatchClient client = stream().create(5, watch());
    service.requests.nowNanos += 30 * SECOND;

    client.create(watch());
    service.loop.runTimers();

    assertThat(client.status).isNull();
    assertThat(client.last().getCancelReason()).contains("watches on this node");
    assertThat(service.watches.count()).isEqualTo(5);
  }

  @Test
  void aStreamWithAQuarterOfTheLimitKeepsTheWatchesThatFit() {
    leaveRoomFor(50);

    EtcdWatchClient client = stream().create(30, watch());
    service.loop.runTimers();

    assertThat(client.status).isNull();
    assertThat(client.messages).filteredOn(WatchResponse::getCanceled).hasSize(5);
    assertThat(service.watches.count()).isEqualTo(25);
  }

  @ParameterizedTest
  @EnumSource(names = {"LOST", "NEVER_MADE"})
  void aNodeWithoutContactRepeatedlyEndsOnlyTheStreamsThatWillResume(Contact contact) {
    EtcdWatchClient go = stream(GO).create(20, watch());
    List<EtcdWatchClient> others =
        List.of(stream(), stream(GO, "token"), stream(GO, "authorization"));
    others.forEach(other -> other.create(watch()));

    service.requests.report(contact);
    assertThat(go.status).isNull();
    service.loop.runTimers();
    assertSentAway(go, "cut off");

    EtcdWatchClient returned = stream(GO).create(watch());
    assertThat(returned.last().getCreated()).isTrue();
    service.loop.runTimers();
    assertSentAway(returned, "cut off");
    assertThat(others).allMatch(other -> other.status == null);
  }

  @Test
  void aWatchThatCouldNotResumeKeepsItsStream() {
    EtcdWatchClient quiet = stream(GO).create(watch());
    put("other", 1);
    service.requests.log.apply(new Compact(null, service.machine.appliedIndex()));
    service.requests.changed();
    EtcdWatchClient recent = stream(GO).create(watch());
    EtcdWatchClient resumed =
        stream(GO).create(watch().setStartRevision(recent.headers().getFirst()));

    service.requests.loseContact();
    service.loop.runTimers();

    assertThat(quiet.status).isNull();
    assertSentAway(recent, "cut off");
    assertSentAway(resumed, "cut off");
  }

  @Test
  void behindTheHistoryOnlyAPlainWatchOfAnExistingKeyIsMoved() {
    put("a", 1);
    EtcdWatchClient range = stream(GO).create(watch());
    EtcdWatchClient waiter = stream(GO).create(watch().clearRangeEnd());
    EtcdWatchClient withPrevious = stream(GO).create(watch().clearRangeEnd().setPrevKv(true));
    EtcdWatchClient absent =
        stream(GO).create(watch().clearRangeEnd().setKey(ByteString.copyFromUtf8("b")));
    IntStream.range(0, 5).forEach(_ -> put("other", 1 << 19));

    service.requests.loseContact();
    service.loop.runTimers();

    assertSentAway(waiter, "cut off");
    assertThat(List.of(range, withPrevious, absent)).allMatch(client -> client.status == null);
  }

  private void put(String key, int size) {
    service.requests.log.apply(
        new Put(null, Bytes.wrap(key.getBytes(UTF_8)), KvValue.bytes(new byte[size])));
    service.requests.changed();
  }

  @Test
  void streamsEndInBatchesUntilContactReturns() {
    List<EtcdWatchClient> clients = Stream.generate(() -> stream(GO)).limit(600).toList();
    service.requests.loseContact();
    service.loop.hold();
    service.loop.runTimers();
    service.loop.execute(() -> service.requests.report(Contact.PRESENT));
    service.loop.release();
    service.loop.runTimers();
    assertThat(clients).filteredOn(client -> client.status != null).hasSize(256);

    service.requests.loseContact();
    service.loop.runTimers();
    assertThat(clients).allMatch(client -> client.status != null);
  }

  /** A stream may take half of this room. */
  private void leaveRoomFor(int watches) {
    service.streamHeap.setLimit(ROOM_FOR_100);
    service.streamHeap.charge(ROOM_FOR_100 / 100L * (100 - watches));
  }

  private static void assertSentAway(EtcdWatchClient client, String reason) {
    assertThat(client.status).isNotNull();
    assertThat(client.status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(client.status.getDescription()).contains(reason);
  }

  private EtcdWatchClient stream(String... headerNames) {
    Metadata headers = new Metadata();
    for (String name : headerNames) {
      headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), "value");
    }
    return new EtcdWatchClient(service.channel, ALL, headers);
  }

  private static WatchCreateRequest.Builder watch() {
    return WatchCreateRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8("a"))
        .setRangeEnd(ByteString.copyFromUtf8("b"));
  }
}
