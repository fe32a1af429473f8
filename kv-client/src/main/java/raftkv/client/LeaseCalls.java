package raftkv.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import raftkv.client.session.RequestKind;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseLeasesRequest;
import raftkv.proto.etcd.LeaseStatus;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.LeaseGrantRequest;
import raftkv.proto.kv.v1.LeaseGrantResponse;
import raftkv.proto.kv.v1.LeaseInfoRequest;
import raftkv.proto.kv.v1.LeaseInfoResponse;
import raftkv.proto.kv.v1.LeaseKeepAliveRequest;
import raftkv.proto.kv.v1.LeaseKeepAliveResponse;
import raftkv.proto.kv.v1.LeaseRevokeRequest;
import raftkv.proto.kv.v1.LeaseRevokeResponse;
import raftkv.proto.kv.v1.PipelineAnswer;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * The individual lease calls, for programs that send their own keep-alives. Most use {@link
 * KvClient#openLease} instead. Thread-safe; futures as in {@link AsyncKv}.
 *
 * <p>Calls on an expired or unknown lease fail with {@link KvException#LEASE_NOT_FOUND}.
 */
public final class LeaseCalls {
  private final Engine engine;

  LeaseCalls(Engine engine) {
    this.engine = engine;
  }

  /**
   * Creates a lease.
   *
   * @param ttl the time without a keep-alive after which the lease expires, and its keys are
   *     deleted
   */
  public CompletableFuture<LeaseGrant> grant(Duration ttl) {
    return engine.submit(grantRequest(ttl), CallStyle.UNARY);
  }

  /** Revokes a lease and deletes its keys. */
  public CompletableFuture<DeletedKeys> revoke(long leaseId) {
    return engine.submit(revokeRequest(leaseId), CallStyle.UNARY);
  }

  /** Renews a lease. Returns its TTL, which counts from this call rather than from the response. */
  public CompletableFuture<Duration> keepAlive(long leaseId) {
    return engine.submit(keepAliveRequest(leaseId), CallStyle.UNARY);
  }

  /** Returns a lease's remaining TTL and its keys. */
  public CompletableFuture<LeaseInfo> info(long leaseId) {
    Operation<LeaseInfoRequest, LeaseInfoResponse, LeaseInfo> request =
        new Operation<>(
            KvServiceGrpc.getLeaseInfoMethod(),
            RequestKind.READ,
            new Operation.PipelineForm<>(
                PipelineCall.Builder::setLeaseInfo, PipelineAnswer::getLeaseInfo),
            LeaseInfoRequest.newBuilder().setLeaseId(leaseId).build(),
            LeaseInfoResponse::getHeader,
            LeaseInfo::of);
    return engine.submit(request, CallStyle.UNARY);
  }

  /** Returns the ids of all leases, ascending. With authentication, it requires the role root. */
  public CompletableFuture<long[]> list() {
    return engine.submit(
        new Operation<>(
            LeaseGrpc.getLeaseLeasesMethod(),
            RequestKind.READ,
            null,
            LeaseLeasesRequest.getDefaultInstance(),
            response -> ResponseHeader.getDefaultInstance(),
            response -> response.getLeasesList().stream().mapToLong(LeaseStatus::getID).toArray()),
        CallStyle.UNARY);
  }

  static Operation<LeaseGrantRequest, LeaseGrantResponse, LeaseGrant> grantRequest(Duration ttl) {
    long ttlMillis = TxnMessages.millis(ttl);
    Function<SessionFields, LeaseGrantRequest> encode =
        session -> {
          LeaseGrantRequest.Builder request = LeaseGrantRequest.newBuilder().setTtlMs(ttlMillis);
          session.copyTo(
              request::setClientId,
              request::setSeqNum,
              request::setAckSeq,
              request::setSessionStart,
              request::setTracksAttempts);
          return request.build();
        };
    return new Operation<>(
        KvServiceGrpc.getLeaseGrantMethod(),
        RequestKind.WRITE_IN_OWN_SESSION,
        SessionFields.NONE,
        new Operation.PipelineForm<>(
            PipelineCall.Builder::setLeaseGrant, PipelineAnswer::getLeaseGrant),
        encode,
        LeaseGrantResponse::getHeader,
        LeaseGrant::of);
  }

  private static Operation<LeaseRevokeRequest, LeaseRevokeResponse, DeletedKeys> revokeRequest(
      long leaseId) {
    Function<SessionFields, LeaseRevokeRequest> encode =
        session -> {
          LeaseRevokeRequest.Builder request = LeaseRevokeRequest.newBuilder().setLeaseId(leaseId);
          session.copyTo(
              request::setClientId,
              request::setSeqNum,
              request::setAckSeq,
              request::setSessionStart,
              request::setTracksAttempts);
          return request.build();
        };
    return new Operation<>(
        KvServiceGrpc.getLeaseRevokeMethod(),
        RequestKind.WRITE_IN_OWN_SESSION,
        SessionFields.NONE,
        new Operation.PipelineForm<>(
            PipelineCall.Builder::setLeaseRevoke, PipelineAnswer::getLeaseRevoke),
        encode,
        LeaseRevokeResponse::getHeader,
        DeletedKeys::of);
  }

  /**
   * A revoke whose result nobody reads. The lease's id identifies it, so it needs no session, and
   * neither waits behind other writes nor is refused when their queue is full.
   */
  static Operation<LeaseRevokeRequest, LeaseRevokeResponse, DeletedKeys> releaseRequest(
      long leaseId) {
    return revokeRequest(leaseId).as(RequestKind.WRITE_WITH_GIVEN_ID);
  }

  /** A keep-alive changes nothing that is replicated, so any node may get any number of copies. */
  static Operation<LeaseKeepAliveRequest, LeaseKeepAliveResponse, Duration> keepAliveRequest(
      long leaseId) {
    return new Operation<>(
        KvServiceGrpc.getLeaseKeepAliveMethod(),
        RequestKind.READ,
        new Operation.PipelineForm<>(
            PipelineCall.Builder::setLeaseKeepAlive, PipelineAnswer::getLeaseKeepAlive),
        LeaseKeepAliveRequest.newBuilder().setLeaseId(leaseId).build(),
        LeaseKeepAliveResponse::getHeader,
        response -> Duration.ofMillis(response.getTtlMs()));
  }
}
