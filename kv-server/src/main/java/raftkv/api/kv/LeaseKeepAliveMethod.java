package raftkv.api.kv;

import raftkv.api.Call;
import raftkv.node.contract.LeaseRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.LeaseKeepAliveRequest;
import raftkv.proto.kv.v1.LeaseKeepAliveResponse;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;

/** {@code LeaseKeepAlive} of the data service. */
final class LeaseKeepAliveMethod extends DataMethod<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {
  LeaseKeepAliveMethod() {
    super(KvServiceGrpc.getLeaseKeepAliveMethod(), PipelineCall.CallCase.LEASE_KEEP_ALIVE);
  }

  @Override
  void begin(
      LeaseKeepAliveRequest request,
      DataRequests data,
      long answerBy,
      Call<LeaseKeepAliveResponse> call) {
    long lease = RequestFields.lease(request.getLeaseId());
    data.service()
        .lease(
            new LeaseRequest(lease, true, answerBy),
            call,
            time -> {
              data.clients.recent().renewed(call.guarded(), lease);
              return LeaseKeepAliveResponse.newBuilder()
                  .setHeader(data.header())
                  .setTtlMs(time.leftMillis())
                  .build();
            });
  }

  @Override
  LeaseKeepAliveRequest requestOf(PipelineCall call) {
    return call.getLeaseKeepAlive();
  }

  @Override
  void addTo(LeaseKeepAliveResponse response, PipelineAnswer.Builder answer) {
    answer.setLeaseKeepAlive(response);
  }
}
