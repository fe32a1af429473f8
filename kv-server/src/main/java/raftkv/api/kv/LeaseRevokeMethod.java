package raftkv.api.kv;

import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.LeaseRevokeRequest;
import raftkv.proto.kv.v1.LeaseRevokeResponse;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.Routing;
import raftkv.state.model.KvCommand;
import raftkv.state.model.RevokeLease;

/** {@code LeaseRevoke} of the data service. */
final class LeaseRevokeMethod
    extends WriteMethod<LeaseRevokeRequest, RevokeLease.Done, LeaseRevokeResponse> {
  LeaseRevokeMethod() {
    super(
        KvServiceGrpc.getLeaseRevokeMethod(),
        PipelineCall.CallCase.LEASE_REVOKE,
        RevokeLease.Done.class);
  }

  @Override
  KvCommand command(LeaseRevokeRequest request, RequestFields fields) {
    return new RevokeLease(
        RequestFields.identity(
            request.getClientId(),
            request.getSeqNum(),
            request.hasAckSeq() ? request.getAckSeq() : null,
            request.hasSessionStart() ? request.getSessionStart() : null),
        RequestFields.lease(request.getLeaseId()));
  }

  @Override
  Routing routing(LeaseRevokeRequest request) {
    return request.getRouting();
  }

  @Override
  boolean tracksAttempts(LeaseRevokeRequest request) {
    return request.getTracksAttempts();
  }

  @Override
  LeaseRevokeResponse response(RevokeLease.Done done, ResponseHeader header) {
    return response(done).setHeader(header).build();
  }

  @Override
  void addTo(RevokeLease.Done stored, GetRequestOutcomeResponse.Builder outcome) {
    outcome.setLeaseRevoke(response(stored));
  }

  private static LeaseRevokeResponse.Builder response(RevokeLease.Done done) {
    return LeaseRevokeResponse.newBuilder().setDeleted(done.keys()).setIndex(done.index());
  }

  @Override
  LeaseRevokeRequest requestOf(PipelineCall call) {
    return call.getLeaseRevoke();
  }

  @Override
  void addTo(LeaseRevokeResponse response, PipelineAnswer.Builder answer) {
    answer.setLeaseRevoke(response);
  }
}
