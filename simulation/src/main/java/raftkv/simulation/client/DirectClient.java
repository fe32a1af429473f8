package raftkv.simulation.client;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.ReadRequest;
import raftkv.raft.Bytes;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.RangeQuery;

/** Sends each request once, to the node that the caller chooses, as an operator's tool does. */
public final class DirectClient {
  private static final long TIMEOUT_NANOS = 3 * Timeline.SECOND;

  private final ClientNetwork network;

  /**
   * How a request ended.
   *
   * @param failure the reason, or null if the request succeeded
   * @param index the index of the write, or of the state that the read saw
   */
  public record Result(@Nullable String failure, long index) {}

  public DirectClient(ClientNetwork network) {
    this.network = network;
  }

  public void write(SimNode node, KvCommand command, Consumer<Result> done) {
    network.write(
        node.id().value() - 1,
        CommandCodec.encode(command),
        TIMEOUT_NANOS,
        reply -> done.accept(resultOf(reply)));
  }

  /** Reads the value of a key. */
  public void read(SimNode node, Bytes key, Consumer<Result> done) {
    network.scan(
        node.id().value() - 1,
        new ReadRequest.Linearizable(),
        /* needsHistory= */ false,
        (view, leases) -> Serialized.draft(view.range(RangeQuery.all(KeyRange.only(key)), 0)),
        TIMEOUT_NANOS,
        reply -> done.accept(resultOf(reply)));
  }

  private static Result resultOf(Reply reply) {
    return switch (reply) {
      case Reply.Answered answered -> new Result(null, answered.index());
      case Reply.Failed(_, var failure) -> new Result(failure.reason(), 0);
    };
  }
}
