package raftkv.api.kv;

import raftkv.api.Call;
import raftkv.api.InvalidRequest;
import raftkv.node.contract.ReadRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.Routing;
import raftkv.proto.kv.v1.TxnRequest;
import raftkv.proto.kv.v1.TxnResponse;
import raftkv.service.Draft;
import raftkv.state.model.KvEntry;
import raftkv.state.model.Rejection;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnResult;

/** {@code Txn} of the data service: a write, or a read if no operation can write. */
final class TxnMethod extends WriteMethod<TxnRequest, Txn.Done, TxnResponse> {
  /** With the limit on their bytes, it keeps a response within the 4 MiB that clients accept. */
  private static final int MAX_RETURNED_ENTRIES = 10_000;

  TxnMethod() {
    super(KvServiceGrpc.getTxnMethod(), PipelineCall.CallCase.TXN, Txn.Done.class);
  }

  @Override
  void begin(TxnRequest request, DataRequests data, long answerBy, Call<TxnResponse> call) {
    Txn txn = command(request, data.fields());
    if (txn.branches().canWrite()) {
      InvalidRequest.unless(
          !request.hasRead(),
          "READ_OPTIONS_INVALID",
          "read",
          "read options apply only to read-only transactions");
      write(txn, request, data, answerBy, call);
      return;
    }
    data.fields().checkSize(request);
    data.service()
        .evaluate(
            new ReadRequest(RequestFields.consistency(request.getRead()), answerBy),
            txn.branches(),
            call,
            data::header,
            (found, header) -> {
              TxnResult.Branch result = withinLimits(found);
              return Draft.of(result.entries(), () -> response(result).setHeader(header).build());
            });
  }

  private static TxnResult.Branch withinLimits(TxnResult.Branch result) throws Rejection {
    if (TxnResults.sum(result, entry -> 1) > MAX_RETURNED_ENTRIES) {
      throw new Rejection(Rejection.Reason.TOO_MANY_KEYS, MAX_RETURNED_ENTRIES);
    }
    long bytes = TxnResults.sum(result, KvEntry::sizeBytes);
    if (bytes > Txn.MAX_ANSWER_BYTES && result.entries().size() > 1) {
      throw new Rejection(Rejection.Reason.ANSWER_TOO_LARGE, bytes);
    }
    return result;
  }

  @Override
  Txn command(TxnRequest request, RequestFields fields) {
    return new Txn(
        RequestFields.identity(
            request.getClientId(),
            request.getSeqNum(),
            request.hasAckSeq() ? request.getAckSeq() : null,
            request.hasSessionStart() ? request.getSessionStart() : null),
        new TxnMessages(fields)
            .transaction(request.getIfList(), request.getThenList(), request.getElseList()));
  }

  @Override
  Routing routing(TxnRequest request) {
    return request.getRouting();
  }

  @Override
  boolean tracksAttempts(TxnRequest request) {
    return request.getTracksAttempts();
  }

  @Override
  TxnResponse response(Txn.Done done, ResponseHeader header) {
    return response(done).setHeader(header).build();
  }

  @Override
  void addTo(Txn.Done stored, GetRequestOutcomeResponse.Builder outcome) {
    outcome.setTxn(response(stored));
  }

  static TxnResponse.Builder response(Txn.Done done) {
    return response(done.result()).setIndex(done.index());
  }

  private static TxnResponse.Builder response(TxnResult.Branch result) {
    return TxnResponse.newBuilder()
        .setSucceeded(result.succeeded())
        .addAllResults(TxnResults.of(result));
  }

  @Override
  TxnRequest requestOf(PipelineCall call) {
    return call.getTxn();
  }

  @Override
  void addTo(TxnResponse response, PipelineAnswer.Builder answer) {
    answer.setTxn(response);
  }
}
