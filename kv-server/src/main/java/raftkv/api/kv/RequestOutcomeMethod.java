package raftkv.api.kv;

import raftkv.api.Call;
import raftkv.api.InvalidRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.state.auth.Rights;
import raftkv.state.model.Cancel;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.OutcomeQuery;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.RequestOutcome;

/** {@code GetRequestOutcome} of the data service: a read, or a write if it cancels the request. */
final class RequestOutcomeMethod
    extends DataMethod<GetRequestOutcomeRequest, GetRequestOutcomeResponse> {
  RequestOutcomeMethod() {
    super(KvServiceGrpc.getGetRequestOutcomeMethod(), PipelineCall.CallCase.GET_REQUEST_OUTCOME);
  }

  @Override
  void begin(
      GetRequestOutcomeRequest request,
      DataRequests data,
      long answerBy,
      Call<GetRequestOutcomeResponse> call) {
    RequestIdentity asked = identity(request);
    if (request.getCancel()) {
      data.write(
          new Cancel(asked),
          WriteRequest.Routing.ANY,
          answerBy,
          call,
          (answer, header) ->
              response(((Cancel.Done) answer).outcome(), data).setHeader(header).build());
      return;
    }
    OutcomeQuery query = new OutcomeQuery(asked.clientId(), asked.seqNum(), asked.sessionStart());
    data.read(
        answerBy,
        call,
        machine -> {
          Rights caller = call.credentials().rights(machine);
          RequestOutcome outcome = machine.requestOutcome(query, caller);
          GetRequestOutcomeResponse.Builder response = response(outcome, data);
          if (!response.hasError()) {
            machine.succeeded(asked, outcome.index(), caller).ifPresent(response::setSucceeded);
          }
          return response.setHeader(data.header()).build();
        });
  }

  private static RequestIdentity identity(GetRequestOutcomeRequest request) {
    RequestIdentity identity =
        RequestFields.identity(
            request.getClientId(),
            request.getSeqNum(),
            request.hasAckSeq() ? request.getAckSeq() : null,
            request.hasSessionStart() ? request.getSessionStart() : null);
    if (identity == null) {
      throw new InvalidRequest("CLIENT_ID_MISSING", "client_id", "client_id is missing");
    }
    return identity;
  }

  private static GetRequestOutcomeResponse.Builder response(
      RequestOutcome outcome, DataRequests data) {
    if (outcome.answer() instanceof KvAnswer.Rejected rejected) {
      // The state did not allow the request, and every later copy gets the same refusal.
      return GetRequestOutcomeResponse.newBuilder()
          .setOutcome(raftkv.proto.kv.v1.RequestOutcome.REQUEST_OUTCOME_NOT_APPLIED)
          .setError(data.errors().stored(rejected.refusal()));
    }
    GetRequestOutcomeResponse.Builder response =
        GetRequestOutcomeResponse.newBuilder()
            .setOutcome(
                switch (outcome.kind()) {
                  case APPLIED -> raftkv.proto.kv.v1.RequestOutcome.REQUEST_OUTCOME_APPLIED;
                  case NOT_YET_APPLIED ->
                      raftkv.proto.kv.v1.RequestOutcome.REQUEST_OUTCOME_NOT_YET_APPLIED;
                  case NOT_APPLIED -> raftkv.proto.kv.v1.RequestOutcome.REQUEST_OUTCOME_NOT_APPLIED;
                  case EXPIRED -> raftkv.proto.kv.v1.RequestOutcome.REQUEST_OUTCOME_EXPIRED;
                })
            .setIndex(outcome.index());
    KvAnswer.Result stored = outcome.answer();
    if (stored != null) {
      addStored(stored, response);
    }
    return response;
  }

  private static void addStored(
      KvAnswer.Result stored, GetRequestOutcomeResponse.Builder response) {
    for (DataMethod<?, ?> method : DataMethods.ALL) {
      if (method instanceof WriteMethod<?, ?, ?> write && write.putIfItsResult(stored, response)) {
        return;
      }
    }
    throw new IllegalArgumentException("no method has the result " + stored);
  }

  @Override
  GetRequestOutcomeRequest requestOf(PipelineCall call) {
    return call.getGetRequestOutcome();
  }

  @Override
  void addTo(GetRequestOutcomeResponse response, PipelineAnswer.Builder answer) {
    answer.setGetRequestOutcome(response);
  }
}
