package raftkv.api.kv;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.api.Call;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.GetResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.service.Draft;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;

/** {@code Get} of the data service. */
final class GetMethod extends DataMethod<GetRequest, GetResponse> {
  GetMethod() {
    super(KvServiceGrpc.getGetMethod(), PipelineCall.CallCase.GET);
  }

  @Override
  void begin(GetRequest request, DataRequests data, long answerBy, Call<GetResponse> call) {
    KeyRange only = KeyRange.only(data.fields().key(request.getKey(), request.getBytesKey()));
    long atIndex = request.getAtIndex();
    data.scanAt(
        only,
        atIndex,
        request.getRead(),
        answerBy,
        call,
        (view, header) -> draft(view.get(only.from(), atIndex), atIndex, header));
  }

  private static Draft<GetResponse> draft(
      @Nullable KvEntry found, long atIndex, ResponseHeader header) {
    Draft<GetResponse> once =
        Draft.of(
            found == null ? List.of() : List.of(found),
            () -> response(found, header).setAtIndex(atIndex).build());
    // The response has the value in two fields.
    return new Draft<>(once.entries(), 2 * once.bytes(), once.response());
  }

  private static GetResponse.Builder response(@Nullable KvEntry found, ResponseHeader header) {
    GetResponse.Builder response =
        GetResponse.newBuilder().setHeader(header).setFound(found != null);
    if (found != null) {
      KvValue value = found.value();
      switch (value.kind()) {
        case TEXT -> response.setValueBytes(EntryMessages.wrap(value.bytes()));
        case BYTES -> response.setBytesValue(EntryMessages.wrap(value.bytes()));
      }
      response.setEntry(EntryMessages.entry(found));
    }
    return response;
  }

  @Override
  GetRequest requestOf(PipelineCall call) {
    return call.getGet();
  }

  @Override
  void addTo(GetResponse response, PipelineAnswer.Builder answer) {
    answer.setGet(response);
  }
}
