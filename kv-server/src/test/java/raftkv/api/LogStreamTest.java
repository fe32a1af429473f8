package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.FollowLogRequest;
import raftkv.proto.kv.v1.FollowLogResponse;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;

/** The log reaches its client at the client's pace, with a time only while the node is current. */
class LogStreamTest {
  private final ServiceFixture service = new ServiceFixture().atNewestLevel();

  @AfterEach
  void close() {
    service.close();
  }

  private final class Client extends ClientCall.Listener<FollowLogResponse> {
    final List<FollowLogResponse> messages = new ArrayList<>();
    final ClientCall<FollowLogRequest, FollowLogResponse> call =
        service.channel.newCall(ClusterServiceGrpc.getFollowLogMethod(), CallOptions.DEFAULT);
    String end = "";

    Client(long afterIndex, int messagesWanted) {
      call.start(this, new Metadata());
      call.request(messagesWanted);
      call.sendMessage(FollowLogRequest.newBuilder().setAfterIndex(afterIndex).build());
      call.halfClose();
    }

    @Override
    public void onMessage(FollowLogResponse message) {
      messages.add(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      end =
          status.getCode() == Status.Code.CANCELLED
              ? ""
              : ServiceFixture.seen(status.asRuntimeException(trailers)).reason();
    }

    /** The index of each message, with a star if it has a time. */
    List<String> marks() {
      return messages.stream().map(m -> m.getIndex() + (m.getTimeMs() > 0 ? "*" : "")).toList();
    }
  }

  private void apply(int entries) {
    for (int i = 0; i < entries; i++) {
      service.requests.log.apply(new AuthCommand(new AuthChange.Disable()));
    }
  }

  @Test
  void catchesUpInPagesAndKeepsMarkingAnIdleLog() {
    apply(4);
    Client client = new Client(1, 100);
    service.loop.runTimers();
    apply(1);
    service.loop.runTimers();

    assertThat(client.marks()).containsExactly("1", "3", "5", "6*", "6*", "7*");
    assertThat(client.messages.get(0).getHeader().getNodeId()).isPositive();
    assertThat(client.messages.get(5).getStateHash()).isEqualTo(service.machine.hash().toString());
  }

  @Test
  void missedEntriesGetTheTimesThatTheNodeNoted() {
    apply(1);
    service.timeMarks.follow(service.loop, service.requests);
    apply(1);

    assertThat(new Client(2, 100).marks()).containsExactly("2", "3*", "4*");
  }

  @Test
  void aNodeWithoutTheNextEntrySendsOnlyItsHeader() {
    service.timeMarks.follow(service.loop, service.requests);
    apply(2);
    service.requests.log.compactedIndex = 3;

    Client client = new Client(2, 100);

    assertThat(client.marks()).containsExactly("2");
    assertThat(client.end).isEqualTo("COMPACTED");
  }

  @Test
  void startsAtTheCurrentIndexOnRequest() {
    assertThat(new Client(0, 100).marks()).containsExactly("2", "2*");
  }

  @Test
  void aNodeWithoutALeaderSendsWhatItHasWithoutATimeAndEnds() {
    Client client = new Client(2, 100);
    apply(1);
    service.requests.log.hasLeader = false;

    service.loop.runTimers();

    assertThat(client.marks()).containsExactly("2", "2*", "3");
    assertThat(client.end).isEqualTo("NO_LEADER");
  }

  @Test
  void refusesAnIndexThatTheClusterHasNotReached() {
    assertThat(new Client(3, 100).end).isEqualTo("FUTURE_INDEX");
    assertThat(new Client(-1, 100).end).isNotEmpty();
  }

  @Test
  void aSlowClientGetsTheMarksThatItMissed() {
    Client client = new Client(2, 2);
    for (int i = 0; i < 3; i++) {
      apply(1);
      service.loop.runTimers();
    }
    assertThat(client.marks()).containsExactly("2", "2*");

    client.call.request(100);

    assertThat(client.marks()).containsExactly("2", "2*", "3*", "4*", "5*");
    assertThat(service.budget.usedBytes()).isZero();
  }

  @Test
  void theFifthStreamWaitsUntilOneIsCancelledOrHasReadNothingForAMinute() {
    List<Client> clients = Stream.generate(() -> new Client(0, 1)).limit(4).toList();
    assertThat(new Client(0, 1).end).isEqualTo("OVERLOADED");

    clients.get(0).call.cancel("enough", null);
    assertThat(new Client(0, 1).marks()).containsExactly("2");
    assertThat(new Client(0, 1).end).isEqualTo("OVERLOADED");

    for (int i = 0; i <= 300; i++) {
      service.loop.runTimers();
    }
    assertThat(new Client(0, 1).marks()).containsExactly("2");
  }
}
