package raftkv.api.etcd;

import com.google.protobuf.MessageLite;
import io.grpc.stub.StreamObserver;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.api.ApiServer;
import raftkv.api.Call;
import raftkv.api.Errors;
import raftkv.api.RecentClients;
import raftkv.node.contract.NodeHeader;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.EventLoop;
import raftkv.proto.etcd.ResponseHeader;
import raftkv.raft.ClusterId;
import raftkv.service.Draft;
import raftkv.service.KvService;
import raftkv.service.Responder;
import raftkv.service.auth.Permit;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;

/** Calls the {@link KvService} with the headers and errors of etcd's API. Owned by the loop. */
final class EtcdNode {
  final Requests requests;
  final EventLoop loop;
  final KvStateMachine machine;
  final KvService service;
  final Errors errors;
  final ApiServer.OpenCalls open;
  final RecentClients recent;

  EtcdNode(ApiServer.Node node, ApiServer.Shared shared) {
    this.requests = node.requests();
    this.loop = node.loop();
    this.machine = node.machine();
    this.service = shared.service();
    this.errors = shared.errors();
    this.open = shared.open();
    this.recent = shared.clients().recent();
  }

  /** Creates the unary call whose handler is running, and whose request is small. */
  <A extends MessageLite> Call<A> call(StreamObserver<A> observer) {
    return Call.unary(errors, EtcdErrors::of, null, observer, MessageLite::getSerializedSize);
  }

  /** The same for a call whose request and response may be large. */
  Call<WireMessage> call(MessageLite request, StreamObserver<WireMessage> observer) {
    return Call.unary(errors, EtcdErrors::of, request, observer, WireMessage::size);
  }

  /**
   * The same for the Lock and Election services.
   *
   * @param request null if it is not counted while the call waits
   */
  <A extends MessageLite> Call<A> lockCall(
      @Nullable MessageLite request, StreamObserver<A> observer) {
    return Call.unary(errors, LockCalls::error, request, observer, MessageLite::getSerializedSize);
  }

  /** Responds with something about this node. */
  <A extends MessageLite> void status(
      StreamObserver<A> observer, Function<NodeStatus, A> response) {
    status(call(observer), response);
  }

  <A> void status(Call<A> call, Function<NodeStatus, A> response) {
    requests.status(status -> call.run(() -> call.succeed(response.apply(status))));
  }

  /** Replicates a command and responds with its result. */
  <A> void write(
      KvCommand command,
      long answerBy,
      Responder<A> responder,
      Function<KvAnswer.Result, A> response) {
    service.write(
        command,
        WriteRequest.Routing.ANY,
        KvService.Acknowledge.APPLIED_HERE,
        answerBy,
        responder,
        result -> response.apply((KvAnswer.Result) result));
  }

  /**
   * Looks something up in the state machine.
   *
   * @param serializable whether this node's own state, which may be old, is enough
   */
  <A> void read(
      boolean serializable,
      long answerBy,
      Permit permit,
      Responder<A> responder,
      KvService.Lookup<A> lookup) {
    service.read(request(serializable, answerBy), permit, responder, lookup);
  }

  /** Runs an action once the state machine may be read. */
  void whenReadable(boolean serializable, long answerBy, Responder<?> responder, Runnable action) {
    service.whenReadable(request(serializable, answerBy), responder, action);
  }

  /** Reads any number of keys. */
  <A> void scan(
      boolean serializable,
      long answerBy,
      Permit permit,
      Responder<A> responder,
      KvService.Scan<ResponseHeader, Draft<A>> scan) {
    service.fetch(request(serializable, answerBy), permit, responder, this::header, scan);
  }

  static ReadRequest request(boolean serializable, long answerBy) {
    return new ReadRequest(
            serializable ? new ReadRequest.Stale(0, 0) : new ReadRequest.Linearizable(), answerBy)
        .withHistory();
  }

  /** Returns the header of a response from the present state. Called on the loop. */
  ResponseHeader header() {
    return header(revision());
  }

  /** Returns the header of a response that names a revision. Called on the loop. */
  ResponseHeader header(long revision) {
    NodeHeader node = requests.header();
    return ResponseHeader.newBuilder()
        .setClusterId(clusterId(node.clusterId()))
        .setMemberId(node.node().value())
        .setRevision(revision)
        .setRaftTerm(node.term())
        .build();
  }

  /** The newest revision of the state. Called on the loop. */
  long revision() {
    return machine.revision();
  }

  /** Half of our id is enough; a cluster's id is random. */
  private static long clusterId(@Nullable ClusterId id) {
    return id == null ? 1 : Math.max(1, id.high() & Long.MAX_VALUE);
  }
}
