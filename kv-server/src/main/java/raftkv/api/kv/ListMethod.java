package raftkv.api.kv;

import java.util.List;
import raftkv.api.Call;
import raftkv.api.InvalidRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.proto.kv.v1.ListResponse;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.service.Draft;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;

/** {@code List} of the data service. */
final class ListMethod extends DataMethod<ListRequest, ListResponse> {
  ListMethod() {
    super(KvServiceGrpc.getListMethod(), PipelineCall.CallCase.LIST);
  }

  @Override
  void begin(ListRequest request, DataRequests data, long answerBy, Call<ListResponse> call) {
    RequestFields fields = data.fields();
    KeyRange keys =
        KeySelection.ofPrefix(request.getPrefix(), request.getFrom(), request.getTo())
            .or(request.hasBinaryKeys(), request.getBinaryKeys())
            .orAll(fields);
    int size = fields.pageSize(request.getPageSize());
    InvalidRequest.unlessNumber(request.getAtIndex(), "at_index");
    PageToken token = PageToken.read(request.getPageToken(), keys, request.getAtIndex());
    RangeQuery first = RangeQuery.page(keys, size, request.getReverse(), request.getKeysOnly());
    RangeQuery query = token == null ? first : first.after(token.lastKey());
    long atIndex = token == null ? request.getAtIndex() : token.atIndex();
    data.scanAt(
        keys,
        atIndex,
        request.getRead(),
        answerBy,
        call,
        (view, header) -> {
          RangeResult page = view.page(query, atIndex, fields.limits().maxPageBytes());
          return Draft.of(
              request.getKeysOnly() ? List.of() : page.entries(),
              () -> response(request, page, atIndex, header));
        });
  }

  private static ListResponse response(
      ListRequest request, RangeResult page, long atIndex, ResponseHeader header) {
    ListResponse.Builder response =
        ListResponse.newBuilder()
            .setHeader(header)
            .setNextPageToken(PageToken.after(page, atIndex));
    for (KvEntry entry : page.entries()) {
      response.addEntries(
          request.getKeysOnly() ? EntryMessages.withoutValue(entry) : EntryMessages.entry(entry));
    }
    return response.setIndex(indexOfState(atIndex, header)).build();
  }

  /** Returns the index of the state that was read. */
  static long indexOfState(long atIndex, ResponseHeader header) {
    return atIndex == 0 ? header.getAppliedIndex() : atIndex;
  }

  @Override
  ListRequest requestOf(PipelineCall call) {
    return call.getList();
  }

  @Override
  void addTo(ListResponse response, PipelineAnswer.Builder answer) {
    answer.setList(response);
  }
}
