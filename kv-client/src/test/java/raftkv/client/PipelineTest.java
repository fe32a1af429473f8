package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.session.CopyFailure;
import raftkv.client.session.Outcome;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.GetResponse;

/**
 * Requests that wait for a connection that never becomes ready: the server accepts it but sends
 * nothing.
 */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class PipelineTest {
  private final ClientLoop loop = new ClientLoop();
  private ServerSocket socket;
  private NodeChannel node;
  private Pipeline pipeline;

  @BeforeEach
  void listen() throws IOException {
    socket = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    node =
        new NodeChannel(
            new Address("localhost", socket.getLocalPort()),
            loop,
            null,
            null,
            new Dialer(new SplittableRandom(1), 0),
            new ClusterCheck(List.of(), false));
    pipeline = new Pipeline(node, loop);
  }

  @AfterEach
  void stop() throws IOException {
    node.close();
    loop.close();
    socket.close();
  }

  /**
   * The second request must fail at its own deadline. If the pipeline waited for the deadline of
   * the first, the fate of the second would be unknown.
   */
  @Test
  void requestFailsAtItsOwnDeadlineBehindOneWithALaterDeadline() {
    CompletableFuture<CopyFailure> patient = call(TimeUnit.SECONDS.toNanos(25));

    CopyFailure hurried = call(TimeUnit.MILLISECONDS.toNanos(50)).join();

    assertThat(hurried.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(hurried.reason()).isEqualTo(CopyFailure.NOT_CONNECTED);
    assertThat(patient).isNotDone();
  }

  @Test
  void laterDeadlineIsKeptAfterAnEarlierOne() {
    CompletableFuture<CopyFailure> later = call(TimeUnit.MILLISECONDS.toNanos(150));
    CompletableFuture<CopyFailure> sooner = call(TimeUnit.MILLISECONDS.toNanos(50));

    assertThat(sooner.join().outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(later.join().outcome()).isEqualTo(Outcome.NOT_APPLIED);
  }

  private CompletableFuture<CopyFailure> call(long timeoutNanos) {
    CompletableFuture<CopyFailure> failure = new CompletableFuture<>();
    Operation<GetRequest, GetResponse, GetResult> get = Reads.get("k", ReadMode.LINEARIZABLE);
    ResponseCallback<GetResponse> callback =
        new ResponseCallback<>() {
          @Override
          public void onAnswer(GetResponse answer) {
            failure.completeExceptionally(new AssertionError("there is no server to answer"));
          }

          @Override
          public void onFailure(ErrorReader.ParsedError error) {
            failure.complete(error.failure());
          }
        };
    GetRequest message = get.encode().apply(SessionFields.NONE);
    long deadlineNanos = loop.nowNanos() + timeoutNanos;
    loop.execute(() ->
        pipeline.call(
            new Pipeline.QueuedCall<>(
                get,
                Objects.requireNonNull(get.form()),
                message,
                message.getSerializedSize(),
                Token.NONE,
                deadlineNanos,
                callback)));
    return failure;
  }
}
