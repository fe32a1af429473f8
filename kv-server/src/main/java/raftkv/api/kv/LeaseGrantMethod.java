package raftkv.api.kv;

import raftkv.api.Call;
import raftkv.api.LeaseIds;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.LeaseGrantRequest;
import raftkv.proto.kv.v1.LeaseGrantResponse;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.Routing;
import raftkv.raft.Bytes;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RequestIdentity;

/** {@code LeaseGrant} of the data service. */
final class LeaseGrantMethod
    extends WriteMethod<LeaseGrantRequest, GrantLease.Done, LeaseGrantResponse> {
  LeaseGrantMethod() {
    super(
        KvServiceGrpc.getLeaseGrantMethod(),
        PipelineCall.CallCase.LEASE_GRANT,
        GrantLease.Done.class);
  }

  @Override
  void begin(
      LeaseGrantRequest request, DataRequests data, long answerBy, Call<LeaseGrantResponse> call) {
    LeaseGrantRequest named =
        request.getLeaseId() == KvEntry.NO_LEASE
            ? request.toBuilder().setLeaseId(newId(request, answerBy)).build()
            : request;
    super.begin(named, data, answerBy, call);
  }

  private static long newId(LeaseGrantRequest request, long answerBy) {
    return request.getClientId().isEmpty()
        ? LeaseIds.next(answerBy)
        : LeaseIds.of(
            Bytes.wrap(request.getClientIdBytes().toByteArray()),
            request.getSeqNum(),
            request.getSessionStart());
  }

  @Override
  KvCommand command(LeaseGrantRequest request, RequestFields fields) {
    RequestIdentity identity =
        RequestFields.identity(
            request.getClientId(),
            request.getSeqNum(),
            request.hasAckSeq() ? request.getAckSeq() : null,
            request.hasSessionStart() ? request.getSessionStart() : null);
    long ttl = RequestFields.ttlMillis(request.getTtlMs());
    return new GrantLease(identity, RequestFields.lease(request.getLeaseId()), ttl);
  }

  @Override
  Routing routing(LeaseGrantRequest request) {
    return request.getRouting();
  }

  @Override
  boolean tracksAttempts(LeaseGrantRequest request) {
    return request.getTracksAttempts();
  }

  @Override
  LeaseGrantResponse response(GrantLease.Done done, ResponseHeader header) {
    return response(done).setHeader(header).build();
  }

  @Override
  void addTo(GrantLease.Done stored, GetRequestOutcomeResponse.Builder outcome) {
    outcome.setLeaseGrant(response(stored));
  }

  private static LeaseGrantResponse.Builder response(GrantLease.Done done) {
    return LeaseGrantResponse.newBuilder()
        .setLeaseId(done.lease())
        .setTtlMs(done.ttlMillis())
        .setIndex(done.index());
  }

  @Override
  LeaseGrantRequest requestOf(PipelineCall call) {
    return call.getLeaseGrant();
  }

  @Override
  void addTo(LeaseGrantResponse response, PipelineAnswer.Builder answer) {
    answer.setLeaseGrant(response);
  }
}
