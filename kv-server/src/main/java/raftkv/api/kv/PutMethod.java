package raftkv.api.kv;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.PutResponse;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.Routing;
import raftkv.raft.Bytes;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnResult;
import raftkv.state.model.TxnStep;
import raftkv.state.model.TxnStep.LeaseChange;

/** {@code Put} of the data service. */
final class PutMethod extends WriteMethod<PutRequest, Put.Done, PutResponse> {
  PutMethod() {
    super(KvServiceGrpc.getPutMethod(), PipelineCall.CallCase.PUT, Put.Done.class);
  }

  @Override
  KvCommand command(PutRequest request, RequestFields fields) {
    Bytes key = fields.key(request.getKey(), request.getBytesKey());
    KvValue value =
        switch (request.getDataCase()) {
          case BYTES_VALUE -> fields.bytes(request.getBytesValue(), "value_bytes");
          case VALUE, DATA_NOT_SET -> fields.text(request.getValue(), "value");
        };
    RequestIdentity identity =
        RequestFields.identity(
            request.getClientId(),
            request.getSeqNum(),
            request.hasAckSeq() ? request.getAckSeq() : null,
            request.hasSessionStart() ? request.getSessionStart() : null);
    return switch (request.getLeaseCase()) {
      case LEASE_NOT_SET -> new Put(identity, key, value);
      case TTL_MS -> {
        long ttl = RequestFields.ttlMillis(request.getTtlMs());
        yield withLease(identity, key, value, LeaseChange.OWN, ttl);
      }
      case LEASE_ID -> {
        long lease = RequestFields.lease(request.getLeaseId());
        yield withLease(identity, key, value, LeaseChange.ATTACH, lease);
      }
    };
  }

  /** A put with a lease is a transaction of one operation. */
  private static Txn withLease(
      @Nullable RequestIdentity identity,
      Bytes key,
      KvValue value,
      LeaseChange lease,
      long number) {
    TxnStep put = new TxnStep.Store(key, value, false, lease, number, false);
    return new Txn(identity, new TxnBranches(List.of(), List.of(put), List.of()));
  }

  @Override
  Routing routing(PutRequest request) {
    return request.getRouting();
  }

  @Override
  boolean tracksAttempts(PutRequest request) {
    return request.getTracksAttempts();
  }

  @Override
  PutResponse response(Put.Done done, ResponseHeader header) {
    return response(done).setHeader(header).build();
  }

  @Override
  PutResponse responseTo(KvAnswer answer, ResponseHeader header) {
    if (!(answer instanceof Txn.Done done)) {
      return super.responseTo(answer, header);
    }
    TxnResult.Stored stored = (TxnResult.Stored) done.result().results().get(0);
    return PutResponse.newBuilder()
        .setHeader(header)
        .setModIndex(done.index())
        .setCreateIndex(stored.createIndex())
        .setVersion(stored.version())
        .setLeaseId(stored.lease())
        .build();
  }

  @Override
  void addTo(Put.Done stored, GetRequestOutcomeResponse.Builder outcome) {
    outcome.setPut(response(stored));
  }

  private static PutResponse.Builder response(Put.Done done) {
    return PutResponse.newBuilder()
        .setModIndex(done.index())
        .setCreateIndex(done.createIndex())
        .setVersion(done.version());
  }

  @Override
  PutRequest requestOf(PipelineCall call) {
    return call.getPut();
  }

  @Override
  void addTo(PutResponse response, PipelineAnswer.Builder answer) {
    answer.setPut(response);
  }
}
