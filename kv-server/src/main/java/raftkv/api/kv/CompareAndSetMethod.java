package raftkv.api.kv;

import raftkv.api.InvalidRequest;
import raftkv.proto.kv.v1.CompareAndSetRequest;
import raftkv.proto.kv.v1.CompareAndSetResponse;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.Routing;
import raftkv.raft.Bytes;
import raftkv.state.model.CompareAndSet;
import raftkv.state.model.Condition;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;

/** {@code CompareAndSet} of the data service. */
final class CompareAndSetMethod
    extends WriteMethod<CompareAndSetRequest, CompareAndSet.Done, CompareAndSetResponse> {
  CompareAndSetMethod() {
    super(
        KvServiceGrpc.getCompareAndSetMethod(),
        PipelineCall.CallCase.COMPARE_AND_SET,
        CompareAndSet.Done.class);
  }

  @Override
  KvCommand command(CompareAndSetRequest request, RequestFields fields) {
    Bytes key = fields.key(request.getKey(), request.getBytesKey());
    Condition condition = condition(request, fields);
    KvValue value =
        switch (request.getDataCase()) {
          case BYTES_VALUE -> fields.bytes(request.getBytesValue(), "value_bytes");
          case VALUE, DATA_NOT_SET -> fields.text(request.getValue(), "value");
        };
    return new CompareAndSet(
        RequestFields.identity(
            request.getClientId(),
            request.getSeqNum(),
            request.hasAckSeq() ? request.getAckSeq() : null,
            request.hasSessionStart() ? request.getSessionStart() : null),
        key,
        condition,
        value);
  }

  private static Condition condition(CompareAndSetRequest request, RequestFields fields) {
    return switch (request.getConditionCase()) {
      case EXPECTED_VALUE ->
          new Condition.ValueIs(fields.text(request.getExpectedValue(), "expected_value"));
      case EXPECTED_BYTES_VALUE ->
          new Condition.ValueIs(
              fields.bytes(request.getExpectedBytesValue(), "expected_value_bytes"));
      case EXPECTED_MOD_INDEX -> {
        InvalidRequest.unlessNumber(request.getExpectedModIndex(), "expected_mod_index");
        yield new Condition.ModIndexIs(request.getExpectedModIndex());
      }
      case EXPECTED_ABSENT -> {
        InvalidRequest.unless(
            request.getExpectedAbsent(),
            "CONDITION_INVALID",
            "expected_absent",
            "expected_absent must be true if it is given");
        yield new Condition.Absent();
      }
      case CONDITION_NOT_SET ->
          throw new InvalidRequest(
              "CONDITION_MISSING",
              "condition",
              "one of expected_value, expected_value_bytes, expected_mod_index or expected_absent"
                  + " is required");
    };
  }

  @Override
  Routing routing(CompareAndSetRequest request) {
    return request.getRouting();
  }

  @Override
  boolean tracksAttempts(CompareAndSetRequest request) {
    return request.getTracksAttempts();
  }

  @Override
  CompareAndSetResponse response(CompareAndSet.Done done, ResponseHeader header) {
    return response(done).setHeader(header).build();
  }

  @Override
  void addTo(CompareAndSet.Done stored, GetRequestOutcomeResponse.Builder outcome) {
    outcome.setCompareAndSet(response(stored));
  }

  private static CompareAndSetResponse.Builder response(CompareAndSet.Done done) {
    CompareAndSetResponse.Builder response =
        CompareAndSetResponse.newBuilder().setSucceeded(done.succeeded()).setIndex(done.index());
    if (done.entry() != null) {
      response.setEntry(EntryMessages.entry(done.entry()));
    }
    return response;
  }

  @Override
  CompareAndSetRequest requestOf(PipelineCall call) {
    return call.getCompareAndSet();
  }

  @Override
  void addTo(CompareAndSetResponse response, PipelineAnswer.Builder answer) {
    answer.setCompareAndSet(response);
  }
}
