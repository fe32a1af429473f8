package raftkv.client;

import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Function;
import raftkv.client.session.RequestKind;
import raftkv.proto.kv.v1.CompareAndSetRequest;
import raftkv.proto.kv.v1.CompareAndSetResponse;
import raftkv.proto.kv.v1.DeleteRangeRequest;
import raftkv.proto.kv.v1.DeleteRangeResponse;
import raftkv.proto.kv.v1.DeleteRequest;
import raftkv.proto.kv.v1.DeleteResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.PutResponse;
import raftkv.proto.kv.v1.Routing;
import raftkv.proto.kv.v1.TxnRequest;
import raftkv.proto.kv.v1.TxnResponse;

/** Makes the requests that change keys. */
final class Writes {
  private Writes() {}

  static Operation<PutRequest, PutResponse, PutResult> put(
      String key, KvValue value, WriteOptions options) {
    // Puts are the most frequent writes, so their message is built only once, on the loop.
    Keys.check(key);
    Objects.requireNonNull(value, "value");
    Function<SessionFields, PutRequest> encode =
        session -> {
          PutRequest.Builder request = PutRequest.newBuilder();
          KeyFields.setKey(key, request::setKey, request::setBytesKey);
          if (value instanceof KvValue.Raw raw) {
            request.setBytesValue(raw.bytes());
          } else {
            request.setValue(value.toText());
          }
          session.copyTo(
              request::setClientId,
              request::setSeqNum,
              request::setAckSeq,
              request::setSessionStart,
              request::setTracksAttempts);
          return request.setRouting(routing(options)).build();
        };
    return new Operation<>(
        KvServiceGrpc.getPutMethod(),
        kind(options),
        SessionFields.of(options),
        new Operation.PipelineForm<>(PipelineCall.Builder::setPut, PipelineAnswer::getPut),
        encode,
        PutResponse::getHeader,
        PutResult::of);
  }

  static Operation<DeleteRequest, DeleteResponse, DeleteResult> delete(
      String key, WriteOptions options) {
    return delete(key, DeleteRequest.newBuilder(), options);
  }

  static Operation<DeleteRequest, DeleteResponse, DeleteResult> deleteIf(
      String key, long modIndex, WriteOptions options) {
    return delete(key, DeleteRequest.newBuilder().setExpectedModIndex(modIndex), options);
  }

  static Operation<DeleteRequest, DeleteResponse, DeleteResult> deleteOmittingEntry(
      String key, OptionalLong modIndex, WriteOptions options) {
    DeleteRequest.Builder plain = DeleteRequest.newBuilder().setOmitEntry(true);
    modIndex.ifPresent(plain::setExpectedModIndex);
    return delete(key, plain, options);
  }

  private static Operation<DeleteRequest, DeleteResponse, DeleteResult> delete(
      String key, DeleteRequest.Builder plain, WriteOptions options) {
    KeyFields.setKey(key, plain::setKey, plain::setBytesKey);
    Function<SessionFields, DeleteRequest> encode =
        session -> {
          DeleteRequest.Builder request = plain.clone();
          session.copyTo(
              request::setClientId,
              request::setSeqNum,
              request::setAckSeq,
              request::setSessionStart,
              request::setTracksAttempts);
          return request.setRouting(routing(options)).build();
        };
    return new Operation<>(
        KvServiceGrpc.getDeleteMethod(),
        kind(options),
        SessionFields.of(options),
        new Operation.PipelineForm<>(PipelineCall.Builder::setDelete, PipelineAnswer::getDelete),
        encode,
        DeleteResponse::getHeader,
        DeleteResult::of);
  }

  static Operation<CompareAndSetRequest, CompareAndSetResponse, CompareAndSetResult> compareAndSet(
      String key, Condition condition, KvValue value, WriteOptions options) {
    CompareAndSetRequest plain = withoutSession(key, condition, value);
    Function<SessionFields, CompareAndSetRequest> encode =
        session -> {
          CompareAndSetRequest.Builder request = plain.toBuilder();
          session.copyTo(
              request::setClientId,
              request::setSeqNum,
              request::setAckSeq,
              request::setSessionStart,
              request::setTracksAttempts);
          return request.setRouting(routing(options)).build();
        };
    return new Operation<>(
        KvServiceGrpc.getCompareAndSetMethod(),
        kind(options),
        SessionFields.of(options),
        new Operation.PipelineForm<>(
            PipelineCall.Builder::setCompareAndSet, PipelineAnswer::getCompareAndSet),
        encode,
        CompareAndSetResponse::getHeader,
        CompareAndSetResult::of);
  }

  static Operation<TxnRequest, TxnResponse, TxnResult> txn(Txn txn, WriteOptions options) {
    return txn(txn, options, TxnResult::of);
  }

  /** A put with a lifetime is a transaction of one operation. */
  static Operation<TxnRequest, TxnResponse, PutResult> put(
      TxnOperation.Put put, WriteOptions options) {
    return txn(Txn.of(put), options, PutResult::of);
  }

  private static <R> Operation<TxnRequest, TxnResponse, R> txn(
      Txn txn, WriteOptions options, Operation.ToResult<TxnResponse, R> result) {
    Objects.requireNonNull(options, "options");
    TxnRequest plain = TxnMessages.request(txn);
    Function<SessionFields, TxnRequest> encode =
        session -> {
          TxnRequest.Builder request = plain.toBuilder();
          session.copyTo(
              request::setClientId,
              request::setSeqNum,
              request::setAckSeq,
              request::setSessionStart,
              request::setTracksAttempts);
          return request.setRouting(routing(options)).build();
        };
    boolean writes = txn.canWrite();
    return new Operation<>(
        KvServiceGrpc.getTxnMethod(),
        writes ? kind(options) : RequestKind.READ,
        writes ? SessionFields.of(options) : SessionFields.NONE,
        new Operation.PipelineForm<>(PipelineCall.Builder::setTxn, PipelineAnswer::getTxn),
        writes ? encode : session -> plain,
        TxnResponse::getHeader,
        result);
  }

  static Operation<DeleteRangeRequest, DeleteRangeResponse, DeletedKeys> deleteRange(
      KeyRange keys, WriteOptions options) {
    DeleteRangeRequest.Builder plain = DeleteRangeRequest.newBuilder();
    KeyFields.setRange(keys, plain::setPrefix, plain::setFrom, plain::setTo, plain::setBinaryKeys);
    Function<SessionFields, DeleteRangeRequest> encode =
        session -> {
          DeleteRangeRequest.Builder request = plain.clone();
          session.copyTo(
              request::setClientId,
              request::setSeqNum,
              request::setAckSeq,
              request::setSessionStart,
              request::setTracksAttempts);
          return request.setRouting(routing(options)).build();
        };
    return new Operation<>(
        KvServiceGrpc.getDeleteRangeMethod(),
        kind(options),
        SessionFields.of(options),
        new Operation.PipelineForm<>(
            PipelineCall.Builder::setDeleteRange, PipelineAnswer::getDeleteRange),
        encode,
        DeleteRangeResponse::getHeader,
        DeletedKeys::of);
  }

  private static CompareAndSetRequest withoutSession(
      String key, Condition condition, KvValue value) {
    Objects.requireNonNull(condition, "condition");
    CompareAndSetRequest.Builder request = CompareAndSetRequest.newBuilder();
    KeyFields.setKey(key, request::setKey, request::setBytesKey);
    if (value instanceof KvValue.Raw raw) {
      request.setBytesValue(raw.bytes());
    } else {
      request.setValue(value.toText());
    }
    if (condition instanceof Condition.ModIndexIs at) {
      return request.setExpectedModIndex(at.modIndex()).build();
    }
    if (condition instanceof Condition.ValueIs current) {
      return current.value() instanceof KvValue.Raw raw
          ? request.setExpectedBytesValue(raw.bytes()).build()
          : request.setExpectedValue(current.value().toText()).build();
    }
    return request.setExpectedAbsent(true).build();
  }

  private static RequestKind kind(WriteOptions options) {
    return options.id() == null
        ? RequestKind.WRITE_IN_OWN_SESSION
        : RequestKind.WRITE_WITH_GIVEN_ID;
  }

  private static Routing routing(WriteOptions options) {
    return options.routing() == WriteOptions.Routing.LEADER_ONLY
        ? Routing.ROUTING_LEADER_ONLY
        : Routing.ROUTING_ANY;
  }
}
