package raftkv.api.kv;

import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import raftkv.api.Call;
import raftkv.api.WatchTurns;
import raftkv.node.contract.Requests;
import raftkv.ports.EventLoop;
import raftkv.ports.Refusal;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;
import raftkv.state.KvStateMachine;

/** The open calls of {@code Watch}. A node that stops ends them. */
final class WatchStreams {
  final Requests requests;
  final KvStateMachine machine;
  final EventLoop loop;
  final DataRequests data;
  final WatchTurns turns;

  /** Owned by the loop, like the flag below. */
  private final Set<WatchStream> open = new LinkedHashSet<>();

  private boolean stopped;

  WatchStreams(
      Requests requests,
      KvStateMachine machine,
      EventLoop loop,
      DataRequests data,
      WatchTurns turns) {
    this.requests = requests;
    this.machine = machine;
    this.loop = loop;
    this.data = data;
    this.turns = turns;
  }

  /** Begins a watch. Runs on gRPC's thread, inside the handler. */
  void open(WatchRequest request, ServerCallStreamObserver<WatchResponse> responses) {
    data.errors()
        .answer(
            responses::onError,
            () -> {
              WatchStream stream = new WatchStream(this, request, responses);
              responses.setOnReadyHandler(() -> loop.execute(stream::onReady));
              responses.setOnCancelHandler(() -> loop.execute(stream::close));
              long answerBy = Call.answerBy(requests.nowNanos());
              loop.execute(() -> opened(stream, answerBy));
            });
  }

  private void opened(WatchStream stream, long answerBy) {
    if (stopped) {
      stream.fail(stopping());
    } else {
      open.add(stream);
      stream.begin(answerBy);
    }
  }

  void closed(WatchStream stream) {
    open.remove(stream);
  }

  /** Ends all watches. Their clients go on at another node. Runs on the loop. */
  void stop() {
    if (!stopped) {
      stopped = true;
      List.copyOf(open).forEach(stream -> stream.fail(stopping()));
    }
  }

  private StatusRuntimeException stopping() {
    return data.errors().of(Refusal.notReady("stopping"), requests::header);
  }
}
