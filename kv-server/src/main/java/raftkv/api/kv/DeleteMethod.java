package raftkv.api.kv;

import raftkv.api.InvalidRequest;
import raftkv.proto.kv.v1.DeleteRequest;
import raftkv.proto.kv.v1.DeleteResponse;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.Routing;
import raftkv.raft.Bytes;
import raftkv.state.model.Delete;
import raftkv.state.model.KvCommand;
import raftkv.state.model.RequestIdentity;

/** {@code Delete} of the data service. */
final class DeleteMethod extends WriteMethod<DeleteRequest, Delete.Done, DeleteResponse> {
  DeleteMethod() {
    super(KvServiceGrpc.getDeleteMethod(), PipelineCall.CallCase.DELETE, Delete.Done.class);
  }

  @Override
  KvCommand command(DeleteRequest request, RequestFields fields) {
    Bytes key = fields.key(request.getKey(), request.getBytesKey());
    RequestIdentity identity =
        RequestFields.identity(
            request.getClientId(),
            request.getSeqNum(),
            request.hasAckSeq() ? request.getAckSeq() : null,
            request.hasSessionStart() ? request.getSessionStart() : null);
    InvalidRequest.unlessNumber(request.getExpectedModIndex(), "expected_mod_index");
    return new Delete(
        identity,
        key,
        request.hasExpectedModIndex() ? request.getExpectedModIndex() : Delete.ANY,
        request.getOmitEntry());
  }

  @Override
  Routing routing(DeleteRequest request) {
    return request.getRouting();
  }

  @Override
  boolean tracksAttempts(DeleteRequest request) {
    return request.getTracksAttempts();
  }

  @Override
  DeleteResponse response(Delete.Done done, ResponseHeader header) {
    return response(done).setHeader(header).build();
  }

  @Override
  void addTo(Delete.Done stored, GetRequestOutcomeResponse.Builder outcome) {
    outcome.setDelete(response(stored));
  }

  private static DeleteResponse.Builder response(Delete.Done done) {
    DeleteResponse.Builder response =
        DeleteResponse.newBuilder()
            .setFound(done.found())
            .setSucceeded(done.succeeded())
            .setIndex(done.index());
    if (done.entry() != null) {
      response.setEntry(EntryMessages.entry(done.entry()));
    }
    return response;
  }

  @Override
  DeleteRequest requestOf(PipelineCall call) {
    return call.getDelete();
  }

  @Override
  void addTo(DeleteResponse response, PipelineAnswer.Builder answer) {
    answer.setDelete(response);
  }
}
