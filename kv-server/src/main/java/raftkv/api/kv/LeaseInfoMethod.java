package raftkv.api.kv;

import java.util.List;
import raftkv.api.Call;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.LeaseInfoRequest;
import raftkv.proto.kv.v1.LeaseInfoResponse;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.raft.Bytes;
import raftkv.state.ReadView;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;
import raftkv.state.model.Rejection;
import raftkv.state.store.RangeScan;

/** {@code LeaseInfo} of the data service. */
final class LeaseInfoMethod extends DataMethod<LeaseInfoRequest, LeaseInfoResponse> {
  private static final KeyRange ALL = KeyRange.prefix(Bytes.EMPTY);

  LeaseInfoMethod() {
    super(KvServiceGrpc.getLeaseInfoMethod(), PipelineCall.CallCase.LEASE_INFO);
  }

  /** The leader knows the time, and a linearizable read of this node the keys. */
  @Override
  void begin(
      LeaseInfoRequest request, DataRequests data, long answerBy, Call<LeaseInfoResponse> call) {
    long lease = RequestFields.lease(request.getLeaseId());
    RangeQuery first =
        RangeQuery.page(ALL, data.fields().pageSize(request.getPageSize()), false, true);
    PageToken token = PageToken.read(request.getPageToken(), ALL, 0);
    RangeQuery query = token == null ? first : first.after(token.lastKey());
    data.service()
        .whenLeaseKnown(
            new LeaseRequest(lease, false, answerBy),
            /* withState= */ true,
            call,
            time ->
                data.scanKeysOf(
                    lease,
                    answerBy,
                    call,
                    (view, captured) -> {
                      long maxBytes = data.fields().limits().maxPageBytes();
                      RangeResult page = page(view, captured.keys(), query, maxBytes);
                      return response(time, page).setHeader(captured.header()).build();
                    }));
  }

  private static RangeResult page(ReadView view, List<byte[]> keys, RangeQuery query, long maxBytes)
      throws Rejection {
    view.spend(keys.size());
    RangeScan page = new RangeScan(query, maxBytes);
    for (byte[] key : keys) {
      KvEntry entry = query.range().contains(key) ? view.entriesAt(0).get(key) : null;
      if (entry != null && !page.visit(entry)) {
        break;
      }
    }
    return page.result(keys.size());
  }

  private static LeaseInfoResponse.Builder response(LeaseTime time, RangeResult page) {
    LeaseInfoResponse.Builder response =
        LeaseInfoResponse.newBuilder()
            .setTtlMs(time.ttlMillis())
            .setRemainingMs(time.leftMillis())
            .setKeyCount(page.count())
            .setNextPageToken(PageToken.after(page, 0));
    page.entries().forEach(entry -> response.addEntries(EntryMessages.withoutValue(entry)));
    return response;
  }

  @Override
  LeaseInfoRequest requestOf(PipelineCall call) {
    return call.getLeaseInfo();
  }

  @Override
  void addTo(LeaseInfoResponse response, PipelineAnswer.Builder answer) {
    answer.setLeaseInfo(response);
  }
}
