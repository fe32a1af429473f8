package raftkv.api.kv;

import java.util.List;
import raftkv.proto.kv.v1.DeleteRangeRequest;
import raftkv.proto.kv.v1.DeleteRangeResponse;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.Routing;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;

/** {@code DeleteRange} of the data service: a transaction of one operation. */
final class DeleteRangeMethod
    extends WriteMethod<DeleteRangeRequest, Txn.Done, DeleteRangeResponse> {
  DeleteRangeMethod() {
    super(KvServiceGrpc.getDeleteRangeMethod(), PipelineCall.CallCase.DELETE_RANGE, Txn.Done.class);
  }

  @Override
  KvCommand command(DeleteRangeRequest request, RequestFields fields) {
    String prefix = request.hasPrefix() ? request.getPrefix() : null;
    KeyRange keys =
        KeySelection.of(null, prefix, request.getFrom(), request.getTo())
            .or(request.hasBinaryKeys(), request.getBinaryKeys())
            .required(fields);
    TxnStep delete = new TxnStep.Remove(keys, request.getWithPrevious());
    return new Txn(
        RequestFields.identity(
            request.getClientId(),
            request.getSeqNum(),
            request.hasAckSeq() ? request.getAckSeq() : null,
            request.hasSessionStart() ? request.getSessionStart() : null),
        new TxnBranches(List.of(), List.of(delete), List.of()));
  }

  @Override
  Routing routing(DeleteRangeRequest request) {
    return request.getRouting();
  }

  @Override
  boolean tracksAttempts(DeleteRangeRequest request) {
    return request.getTracksAttempts();
  }

  @Override
  DeleteRangeResponse response(Txn.Done done, ResponseHeader header) {
    TxnResult.Removed removed = (TxnResult.Removed) done.result().results().get(0);
    DeleteRangeResponse.Builder response =
        DeleteRangeResponse.newBuilder()
            .setHeader(header)
            .setDeleted(removed.count())
            .setIndex(done.index());
    removed.previous().forEach(entry -> response.addPrevious(EntryMessages.entry(entry)));
    return response.build();
  }

  /** A stored result does not say by which method it came. */
  @Override
  void addTo(Txn.Done stored, GetRequestOutcomeResponse.Builder outcome) {
    outcome.setTxn(TxnMethod.response(stored));
  }

  @Override
  DeleteRangeRequest requestOf(PipelineCall call) {
    return call.getDeleteRange();
  }

  @Override
  void addTo(DeleteRangeResponse response, PipelineAnswer.Builder answer) {
    answer.setDeleteRange(response);
  }
}
