package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.api.PipelineClient.put;

import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.ports.EntryCodec;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PipelineRequest;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.Incarnation;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.Settings;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/** Flow control of a pipeline: the limits on what a client can make a server hold. */
class PipelineFlowTest {
  private static final int MEBIBYTE = 1 << 20;

  private final ServiceFixture service = new ServiceFixture();
  private final PipelineClient client = new PipelineClient(service.channel);
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();

  @BeforeEach
  void scriptAPut() {
    service.answerWrites(new Put.Done(80, 12, 3, false));
  }

  @AfterEach
  void close() {
    service.close();
  }

  @Test
  void callsInProgressAreLimited() {
    service.requests.held = waiting;
    client.read(Integer.MAX_VALUE);

    LongStream.range(0, 3_000).forEach(id -> client.send(put(id)));

    assertThat(waiting).hasSize(PipelineClient.MAX_CALLS);
    answerAll();
    assertThat(client.ids()).hasSize(3_000);
  }

  @Test
  void bytesInProgressAreLimited() {
    service.requests.held = waiting;
    client.read(Integer.MAX_VALUE);
    String large = "x".repeat(MEBIBYTE);

    LongStream.range(0, 12).forEach(id -> client.send(put(id, large)));

    assertThat(waiting).hasSize(8);
    answerAll();
    assertThat(client.ids()).hasSize(12);
  }

  /** Answered calls count until their answers are sent. */
  @Test
  void serverStopsReadingFromAClientThatDoesNotRead() {
    LongStream.range(0, 5_000).forEach(id -> client.send(put(id)));

    assertThat(service.requests.writes).isEqualTo(PipelineClient.MAX_CALLS);
    assertThat(client.messages).isEmpty();

    client.read(Integer.MAX_VALUE);
    assertThat(service.requests.writes).isEqualTo(5_000);
    assertThat(new HashSet<>(client.ids())).hasSize(5_000);
  }

  /**
   * A small request can have a large response. Such responses are not made while the client does
   * not read.
   */
  @Tag("long")
  @Test
  void readsWaitWhileAnswersAreUnsent() {
    store("k", "x".repeat(MEBIBYTE));
    PipelineRequest.Builder message = PipelineRequest.newBuilder();
    LongStream.range(0, 500).forEach(id -> message.addCalls(get(id)));
    client.send(message.build());

    long asked = service.requests.reads;
    assertThat(asked).as("each read asked the node once").isEqualTo(500);
    assertThat(service.budget.usedBytes()).isBetween(1L, 10L * MEBIBYTE);
    client.read(1);
    assertThat(client.messages).hasSize(1);
    assertThat(service.requests.reads - asked)
        .as("retries after one message")
        .isLessThanOrEqualTo(64);

    client.read(1_000);
    for (int i = 0; i < 500; i++) {
      service.loop.runTimers();
    }
    assertThat(service.budget.usedBytes()).isZero();
    assertThat(service.requests.reads)
        .as("postponed reads asked the node again")
        .isGreaterThanOrEqualTo(500 + 495);
    assertThat(new HashSet<>(client.ids())).hasSize(500);
    assertThat(client.messages).as("one message per large answer").hasSize(500);
    assertThat(client.answers()).allMatch(answer -> answer.getGet().getFound());
  }

  @Test
  void answersOfALargeTurnAreSplitIntoMessages() {
    store("k", "x".repeat(100_000));
    List<Runnable> turn = new ArrayList<>();
    service.requests.turn = turn;
    client.read(Integer.MAX_VALUE);
    PipelineRequest.Builder message = PipelineRequest.newBuilder();
    LongStream.range(0, 20).forEach(id -> message.addCalls(get(id)));
    client.send(message.build());

    turn.forEach(Runnable::run);

    assertThat(client.ids()).hasSize(20);
    assertThat(client.messages).hasSizeBetween(10, 20);
    assertThat(client.messages).allMatch(m -> m.getSerializedSize() < 300_000);
  }

  private void answerAll() {
    while (!waiting.isEmpty()) {
      waiting.remove().run();
    }
  }

  private void store(String key, String value) {
    byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
    KvCommand command = new Put(null, Bytes.wrap(bytes), KvValue.text(value));
    Settings.Member member = new Settings.Member(new NodeId(2), new Incarnation(1, 1));
    Settings settings =
        new Settings(new ClusterId(1, 2), List.of(member), KvLimits.DEFAULTS.encode());
    apply(EntryKind.SETTINGS, settings.encode());
    apply(EntryKind.COMMAND, CommandCodec.encode(command));
  }

  private void apply(EntryKind kind, Bytes body) {
    long next = service.machine.appliedIndex() + 1;
    service.machine.apply(new EntryCodec().encode(new LogPosition(next, 1), kind, body));
  }

  private static PipelineCall get(long id) {
    return PipelineCall.newBuilder().setId(id).setGet(GetRequest.newBuilder().setKey("k")).build();
  }
}
