package raftkv.e2e.differential;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.proto.etcd.Event.EventType;
import raftkv.proto.etcd.PutResponse;
import raftkv.proto.etcd.RangeResponse;
import raftkv.proto.etcd.WatchResponse;

/**
 * Checks the comparison itself, with a real etcd on both sides: equal servers show no difference,
 * and a wrong answer is found.
 */
@Tag("long")
@Tag("release")
class ServerComparisonIT {
  private static final int PROGRAMS = 1_000;
  private static final int JOBS = 32;

  /** Mistakes that a server could make. */
  @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
  enum Mistake {
    RANGE_COUNTS_ONLY_WHAT_IT_RETURNS(answer ->
        answer instanceof RangeResponse range && range.getMore()
            ? range.toBuilder().setCount(range.getKvsCount()).build()
            : answer),
    PUT_NAMES_THE_NEXT_REVISION(
        answer -> answer instanceof PutResponse put ? withLaterRevision(put) : answer),
    WATCH_LOSES_DELETES(
        answer -> answer instanceof WatchResponse watch ? withoutDeletes(watch) : answer);

    private final UnaryOperator<Message> change;

    Mistake(UnaryOperator<Message> change) {
      this.change = change;
    }
  }

  private static Server left;
  private static Server right;

  @BeforeAll
  static void startServers() {
    assumeTrue(Server.etcdBinary() != null, "no etcd: run bench/peers.sh etcd, or set ETCD_BIN");
    left = Server.open("etcd");
    right = Server.open("etcd");
  }

  @AfterAll
  static void endServers() {
    if (left != null) {
      left.close();
    }
    if (right != null) {
      right.close();
    }
  }

  @Test
  void equalServersGiveEqualAnswers() {
    int programs = Boolean.getBoolean("exhaustive") ? PROGRAMS : 200;

    Difference found =
        new ServerComparison(left, right, Set.of())
            .search(ProgramGenerator::generate, 1, programs, JOBS);

    assertThat(found).isNull();
  }

  @ParameterizedTest
  @EnumSource
  void aMistakeIsFoundAndShrunk(Mistake mistake) {
    Server wrong = right.seenThrough(new ChangedAnswers(mistake.change));

    Difference found =
        new ServerComparison(left, wrong, Set.of())
            .search(ProgramGenerator::generate, 1, PROGRAMS, JOBS);

    assertThat(found).isNotNull();
    assertThat(found.program().steps()).as(found.toString()).hasSizeLessThanOrEqualTo(3);
  }

  private static Message withLaterRevision(PutResponse put) {
    PutResponse.Builder later = put.toBuilder();
    later.getHeaderBuilder().setRevision(put.getHeader().getRevision() + 1);
    return later.build();
  }

  private static Message withoutDeletes(WatchResponse response) {
    WatchResponse.Builder puts = response.toBuilder().clearEvents();
    response.getEventsList().stream()
        .filter(event -> event.getType() == EventType.PUT)
        .forEach(puts::addEvents);
    return puts.build();
  }

  /** Changes what a client gets to see. */
  private record ChangedAnswers(UnaryOperator<Message> change) implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                @SuppressWarnings("unchecked") // A message of the same type.
                public void onMessage(A answer) {
                  super.onMessage((A) change.apply((Message) answer));
                }
              },
              headers);
        }
      };
    }
  }
}
