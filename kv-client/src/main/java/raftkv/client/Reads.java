package raftkv.client;

import java.util.Optional;
import java.util.function.Function;
import raftkv.client.session.RequestId;
import raftkv.client.session.RequestKind;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.Consistency;
import raftkv.proto.kv.v1.CountRequest;
import raftkv.proto.kv.v1.CountResponse;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.GetResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.proto.kv.v1.ListResponse;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ReadOptions;
import raftkv.proto.kv.v1.StatusRequest;
import raftkv.proto.kv.v1.StatusResponse;

/** Makes the requests that may be sent any number of times. */
final class Reads {
  private Reads() {}

  static Operation<GetRequest, GetResponse, GetResult> get(String key, ReadMode mode) {
    GetRequest.Builder request = GetRequest.newBuilder();
    KeyFields.setKey(key, request::setKey, request::setBytesKey);
    return new Operation<>(
        KvServiceGrpc.getGetMethod(),
        RequestKind.READ,
        new Operation.PipelineForm<>(PipelineCall.Builder::setGet, PipelineAnswer::getGet),
        request.setRead(options(mode)).setAtIndex(mode.atIndex()).build(),
        GetResponse::getHeader,
        GetResult::of);
  }

  static Operation<ListRequest, ListResponse, ListPage> list(PageRequest page, ReadMode mode) {
    ListRequest.Builder request =
        ListRequest.newBuilder()
            .setPageSize(page.size())
            .setPageToken(page.token())
            .setKeysOnly(page.part() == PageRequest.Part.KEYS)
            .setRead(options(mode))
            .setReverse(page.order() == PageRequest.Order.DESCENDING)
            .setAtIndex(mode.atIndex());
    if (page.from().isEmpty() && page.to().isEmpty()) {
      KeyFields.setRange(
          KeyRange.prefix(page.prefix()),
          request::setPrefix,
          request::setFrom,
          request::setTo,
          request::setBinaryKeys);
    } else {
      // The node rejects a prefix together with bounds.
      request.setPrefix(page.prefix());
      KeyFields.setRange(
          KeyRange.between(page.from(), page.to()),
          request::setPrefix,
          request::setFrom,
          request::setTo,
          request::setBinaryKeys);
    }
    return new Operation<>(
        KvServiceGrpc.getListMethod(),
        RequestKind.READ,
        new Operation.PipelineForm<>(PipelineCall.Builder::setList, PipelineAnswer::getList),
        request.build(),
        ListResponse::getHeader,
        ListPage::of);
  }

  static Operation<CountRequest, CountResponse, CountResult> count(KeyRange keys, ReadMode mode) {
    CountRequest.Builder request =
        CountRequest.newBuilder().setRead(options(mode)).setAtIndex(mode.atIndex());
    KeyFields.setRange(
        keys, request::setPrefix, request::setFrom, request::setTo, request::setBinaryKeys);
    return new Operation<>(
        KvServiceGrpc.getCountMethod(),
        RequestKind.READ,
        new Operation.PipelineForm<>(PipelineCall.Builder::setCount, PipelineAnswer::getCount),
        request.build(),
        CountResponse::getHeader,
        CountResult::of);
  }

  static Operation<GetRequestOutcomeRequest, GetRequestOutcomeResponse, FateResult> fateOf(
      RequestId id) {
    return outcome(outcomeRequest(id).build(), RequestKind.READ, FateResult::of);
  }

  static Operation<GetRequestOutcomeRequest, GetRequestOutcomeResponse, Optional<Boolean>>
      conditionHeld(RequestId id) {
    return outcome(outcomeRequest(id).build(), RequestKind.READ, FateResult::conditionHeld);
  }

  /**
   * Sealing a number twice has the same effect as sealing it once, so this request may be repeated
   * too. It changes the state, so its outcome is unknown if a copy is not answered.
   */
  static Operation<GetRequestOutcomeRequest, GetRequestOutcomeResponse, FateResult> cancel(
      RequestId id) {
    return outcome(
        outcomeRequest(id).setCancel(true).build(),
        RequestKind.WRITE_WITH_GIVEN_ID,
        FateResult::of);
  }

  /** Acknowledges the responses up to the floor, by sealing a number that is not in use. */
  static Operation<GetRequestOutcomeRequest, GetRequestOutcomeResponse, FateResult> acknowledge(
      RequestId unused, long floor) {
    return outcome(
        outcomeRequest(unused).setCancel(true).setAckSeq(floor).build(),
        RequestKind.WRITE_WITH_GIVEN_ID,
        FateResult::of);
  }

  private static <R> Operation<GetRequestOutcomeRequest, GetRequestOutcomeResponse, R> outcome(
      GetRequestOutcomeRequest request,
      RequestKind kind,
      Function<GetRequestOutcomeResponse, R> result) {
    return new Operation<>(
        KvServiceGrpc.getGetRequestOutcomeMethod(),
        kind,
        new Operation.PipelineForm<>(
            PipelineCall.Builder::setGetRequestOutcome, PipelineAnswer::getGetRequestOutcome),
        request,
        GetRequestOutcomeResponse::getHeader,
        result);
  }

  private static GetRequestOutcomeRequest.Builder outcomeRequest(RequestId id) {
    GetRequestOutcomeRequest.Builder request =
        GetRequestOutcomeRequest.newBuilder().setClientId(id.clientId()).setSeqNum(id.seqNum());
    return id.sessionStart() == 0 ? request : request.setSessionStart(id.sessionStart());
  }

  static Operation<StatusRequest, StatusResponse, StatusResponse> status() {
    return new Operation<>(
        ClusterServiceGrpc.getStatusMethod(),
        RequestKind.READ,
        null,
        StatusRequest.getDefaultInstance(),
        StatusResponse::getHeader,
        response -> response);
  }

  private static ReadOptions options(ReadMode mode) {
    return ReadOptions.newBuilder()
        .setConsistency(
            mode.consistency() == ReadMode.Consistency.STALE
                ? Consistency.CONSISTENCY_STALE
                : Consistency.CONSISTENCY_LINEARIZABLE)
        .setMinIndex(mode.minIndex())
        .setMaxStalenessMs(mode.maxStalenessMillis())
        .build();
  }
}
