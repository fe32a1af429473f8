package raftkv.api.kv;

import raftkv.api.Call;
import raftkv.proto.kv.v1.CountRequest;
import raftkv.proto.kv.v1.CountResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.service.Draft;
import raftkv.state.model.KeyRange;

/** {@code Count} of the data service. */
final class CountMethod extends DataMethod<CountRequest, CountResponse> {
  CountMethod() {
    super(KvServiceGrpc.getCountMethod(), PipelineCall.CallCase.COUNT);
  }

  @Override
  void begin(CountRequest request, DataRequests data, long answerBy, Call<CountResponse> call) {
    KeyRange keys =
        KeySelection.ofPrefix(request.getPrefix(), request.getFrom(), request.getTo())
            .or(request.hasBinaryKeys(), request.getBinaryKeys())
            .orAll(data.fields());
    long atIndex = request.getAtIndex();
    data.scanAt(
        keys,
        atIndex,
        request.getRead(),
        answerBy,
        call,
        (view, header) ->
            Draft.of(
                CountResponse.newBuilder()
                    .setHeader(header)
                    .setCount(view.entriesAt(atIndex, keys).count(keys))
                    .setIndex(ListMethod.indexOfState(atIndex, header))
                    .build()));
  }

  @Override
  CountRequest requestOf(PipelineCall call) {
    return call.getCount();
  }

  @Override
  void addTo(CountResponse response, PipelineAnswer.Builder answer) {
    answer.setCount(response);
  }
}
