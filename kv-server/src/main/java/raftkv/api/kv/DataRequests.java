package raftkv.api.kv;

import com.google.protobuf.MessageLite;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import raftkv.api.ApiServer;
import raftkv.api.Call;
import raftkv.api.ClientSurvey;
import raftkv.api.Errors;
import raftkv.api.InvalidRequest;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.proto.kv.v1.ReadOptions;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.service.Draft;
import raftkv.service.KvService;
import raftkv.service.auth.Permit;
import raftkv.state.KvStateMachine;
import raftkv.state.model.Access;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;

/** Calls the {@link KvService} with the headers, errors and read options of {@code kv.v1}. */
final class DataRequests {
  private final KvService service;
  private final Requests requests;
  private final KvStateMachine machine;
  private final Headers headers;
  private final Errors errors;
  private final RequestFields fields;
  final ClientSurvey.Sources clients;
  private final Function<Refusal, StatusRuntimeException> readErrors;
  private final Function<Refusal, StatusRuntimeException> writeErrors;

  DataRequests(ApiServer.Node node, ApiServer.Shared shared) {
    this.service = shared.service();
    this.requests = node.requests();
    this.machine = node.machine();
    this.headers = new Headers(node.endpoints());
    this.errors = shared.errors();
    this.clients = shared.clients();
    this.fields = new RequestFields(machine);
    this.readErrors = refusal -> errors.of(refusal, requests::header);
    this.writeErrors = refusal -> errors.ofWrite(refusal, requests::header);
  }

  KvService service() {
    return service;
  }

  RequestFields fields() {
    return fields;
  }

  Errors errors() {
    return errors;
  }

  /** Returns the header of a response made now. */
  ResponseHeader header() {
    return headers.of(requests.header());
  }

  /** Creates the call whose handler is running. */
  <A extends MessageLite> Call<A> call(MessageLite request, StreamObserver<A> observer) {
    return Call.unary(errors, readErrors, request, observer, MessageLite::getSerializedSize);
  }

  /** Translates the refusals of a request that is not a write. */
  Function<Refusal, StatusRuntimeException> readErrors() {
    return readErrors;
  }

  /** Makes the errors of a call say whether its write was applied. */
  <A> Call<A> asWrite(Call<A> call) {
    return call.refusingWith(writeErrors);
  }

  /** Starts a request. A malformed one is refused at once. */
  <Q extends MessageLite, A extends MessageLite> void begin(
      DataMethod<Q, A> method, Q request, long answerBy, Call<A> call) {
    call.run(() -> method.begin(request, this, answerBy, call));
  }

  /** Replicates a command and responds with its result. */
  <A> void write(
      KvCommand command,
      WriteRequest.Routing routing,
      long answerBy,
      Call<A> call,
      BiFunction<KvAnswer, ResponseHeader, A> response) {
    service.write(
        command,
        routing,
        KvService.Acknowledge.COMMITTED,
        answerBy,
        asWrite(call),
        result -> response.apply(result, header(result)));
  }

  private ResponseHeader header(KvAnswer answer) {
    ResponseHeader header = header();
    return answer.deduplicated() ? header.toBuilder().setDeduplicated(true).build() : header;
  }

  /** Looks something up in a linearizable state, for any user. */
  <A> void read(long answerBy, Call<A> call, KvService.Lookup<A> lookup) {
    service.read(
        new ReadRequest(new ReadRequest.Linearizable(), answerBy), Permit.USER, call, lookup);
  }

  /**
   * Reads keys, now or after an earlier index. The past is the same on all nodes, so it needs no
   * leader, but this node has to have reached the index.
   *
   * @param atIndex 0 for the present
   */
  <A> void scanAt(
      KeyRange keys,
      long atIndex,
      ReadOptions options,
      long answerBy,
      Call<A> call,
      KvService.Scan<ResponseHeader, Draft<A>> scan) {
    InvalidRequest.unlessNumber(atIndex, "at_index");
    ReadRequest.Consistency consistency = RequestFields.consistency(options);
    Permit permit = Permit.read(keys);
    if (atIndex == 0) {
      scan(new ReadRequest(consistency, answerBy), permit, call, scan);
      return;
    }
    ReadRequest.Stale past =
        consistency instanceof ReadRequest.Stale stale
            ? new ReadRequest.Stale(Math.max(atIndex, stale.minIndex()), stale.maxStalenessNanos())
            : new ReadRequest.Stale(atIndex, 0);
    scan(new ReadRequest(past, answerBy).withHistory(), permit, call, scan);
  }

  <A> void scan(
      ReadRequest request,
      Permit permit,
      Call<A> call,
      KvService.Scan<ResponseHeader, Draft<A>> scan) {
    service.fetch(request, permit, call, this::header, scan);
  }

  /** The keys of a lease in the state that the header names. */
  record LeaseKeys(ResponseHeader header, List<byte[]> keys) {}

  /** Reads the keys of a lease in a state that is known to be current. */
  <A> void scanKeysOf(long lease, long answerBy, Call<A> call, KvService.Scan<LeaseKeys, A> scan) {
    service.scan(
        new ReadRequest(new ReadRequest.Stale(0, 0), answerBy),
        Permit.lease(lease, Access.READ),
        call,
        () -> new LeaseKeys(header(), machine.leases().keysOf(lease)),
        scan);
  }
}
