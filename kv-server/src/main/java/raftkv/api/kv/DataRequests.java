package raftkv.api.kv;

import com.google.protobuf.MessageLite;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import raftkv.api.ApiServer;
import raftkv.api.Caller;
import raftkv.api.CallerResponder;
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
import raftkv.service.Responder;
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
  private final Function<Refusal, StatusRuntimeException> readErrors;
  private final Function<Refusal, StatusRuntimeException> writeErrors;

  DataRequests(ApiServer.Node node, ApiServer.Shared shared) {
    this.service = shared.service();
    this.requests = node.requests();
    this.machine = node.machine();
    this.headers = new Headers(node.endpoints());
    this.errors = shared.errors();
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

  /** Returns the responder of a request that is not a write. */
  <A> Responder<A> responder(Caller<A> caller) {
    return new CallerResponder<>(caller, readErrors, errors);
  }

  /** Starts a request. A malformed one is refused at once. */
  <Q extends MessageLite, A extends MessageLite> void begin(
      DataMethod<Q, A> method, Q request, long answerBy, Caller<A> caller) {
    errors.answer(caller::fail, () -> method.begin(request, this, answerBy, caller));
  }

  /** Replicates a command and responds with its result. */
  <A> void write(
      KvCommand command,
      WriteRequest.Routing routing,
      long answerBy,
      Caller<A> caller,
      BiFunction<KvAnswer, ResponseHeader, A> response) {
    service.write(
        command,
        routing,
        KvService.Acknowledge.COMMITTED,
        answerBy,
        new CallerResponder<>(caller, writeErrors, errors),
        result -> response.apply(result, header(result)));
  }

  /** Starts a write if the cluster has this level, and otherwise refuses it. */
  <A> void whenAtLevel(int level, long answerBy, Caller<A> caller, Runnable write) {
    if (machine.level() >= level) {
      write.run();
      return;
    }
    // A node that has just started may not have applied the entry that raised the level.
    service.whenReadable(
        new ReadRequest(new ReadRequest.Linearizable(), answerBy),
        level,
        new CallerResponder<>(caller, writeErrors, errors),
        () -> errors.answer(caller::fail, write));
  }

  private ResponseHeader header(KvAnswer answer) {
    ResponseHeader header = header();
    return answer.deduplicated() ? header.toBuilder().setDeduplicated(true).build() : header;
  }

  /** Looks something up in a linearizable state, for any user. */
  <A> void read(long answerBy, Caller<A> caller, KvService.Lookup<A> lookup) {
    service.read(
        new ReadRequest(new ReadRequest.Linearizable(), answerBy),
        KvService.ANY_LEVEL,
        Permit.USER,
        responder(caller),
        lookup);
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
      Caller<A> caller,
      KvService.Scan<ResponseHeader, Draft<A>> scan) {
    InvalidRequest.unlessNumber(atIndex, "at_index");
    ReadRequest.Consistency consistency = RequestFields.consistency(options);
    Permit permit = Permit.read(keys);
    if (atIndex == 0) {
      scan(new ReadRequest(consistency, answerBy), KvService.ANY_LEVEL, permit, caller, scan);
      return;
    }
    ReadRequest.Stale past =
        consistency instanceof ReadRequest.Stale stale
            ? new ReadRequest.Stale(Math.max(atIndex, stale.minIndex()), stale.maxStalenessNanos())
            : new ReadRequest.Stale(atIndex, 0);
    scan(new ReadRequest(past, answerBy), KvService.HISTORY_LEVEL, permit, caller, scan);
  }

  <A> void scan(
      ReadRequest request,
      int level,
      Permit permit,
      Caller<A> caller,
      KvService.Scan<ResponseHeader, Draft<A>> scan) {
    service.fetch(request, level, permit, responder(caller), this::header, scan);
  }

  /** The keys of a lease in the state that the header names. */
  record LeaseKeys(ResponseHeader header, List<byte[]> keys) {}

  /** Reads the keys of a lease in a linearizable state. */
  <A> void scanKeysOf(
      long lease, long answerBy, Caller<A> caller, KvService.Scan<LeaseKeys, A> scan) {
    service.scan(
        new ReadRequest(new ReadRequest.Linearizable(), answerBy),
        KvService.HISTORY_LEVEL,
        Permit.lease(lease, Access.READ),
        responder(caller),
        () -> new LeaseKeys(header(), machine.leases().keysOf(lease)),
        scan);
  }
}
