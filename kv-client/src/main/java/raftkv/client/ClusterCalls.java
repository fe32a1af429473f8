package raftkv.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import raftkv.client.session.RequestKind;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.kv.v1.AdjustableLimits;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.BackupResponse;
import raftkv.proto.kv.v1.ClientsRequest;
import raftkv.proto.kv.v1.ClientsResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.DiagnoseRequest;
import raftkv.proto.kv.v1.DiagnoseResponse;
import raftkv.proto.kv.v1.FinishUpgradeRequest;
import raftkv.proto.kv.v1.FinishUpgradeResponse;
import raftkv.proto.kv.v1.ForgetClientIdsRequest;
import raftkv.proto.kv.v1.ForgetClientIdsResponse;
import raftkv.proto.kv.v1.GetLimitsRequest;
import raftkv.proto.kv.v1.GetLimitsResponse;
import raftkv.proto.kv.v1.HealthRequest;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.MembersRequest;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.PrefixUsageRequest;
import raftkv.proto.kv.v1.PrefixUsageResponse;
import raftkv.proto.kv.v1.ReportBackupRequest;
import raftkv.proto.kv.v1.ReportBackupResponse;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.SetLimitsRequest;
import raftkv.proto.kv.v1.SetLimitsResponse;
import raftkv.proto.kv.v1.SnapshotRequest;
import raftkv.proto.kv.v1.SnapshotResponse;
import raftkv.proto.kv.v1.StateHashRequest;
import raftkv.proto.kv.v1.StateHashResponse;
import raftkv.proto.kv.v1.StatusRequest;
import raftkv.proto.kv.v1.StatusResponse;
import raftkv.proto.kv.v1.TimeMarksRequest;
import raftkv.proto.kv.v1.TimeMarksResponse;
import raftkv.proto.kv.v1.TopRequest;
import raftkv.proto.kv.v1.TopResponse;
import raftkv.proto.kv.v1.TransferLeadershipRequest;
import raftkv.proto.kv.v1.TransferLeadershipResponse;

/**
 * Administrative calls. Thread-safe. The results are the messages of the gRPC API, which {@code
 * cluster.proto} describes.
 *
 * <p>Most calls query one node and are not retried; its {@code endpoint} is an index into {@link
 * #endpoints}. {@link #transferLeadership}, {@link #finishUpgrade}, {@link #forgetClientIds} and
 * the calls for limits choose an endpoint themselves. A future fails with a {@link KvException} if
 * the node rejects the call or it times out.
 *
 * <pre>{@code
 * ClusterCalls cluster = client.cluster();
 * StatusResponse status = cluster.status(0, Duration.ofSeconds(2)).join();
 * }</pre>
 */
public final class ClusterCalls {
  private final Engine engine;

  ClusterCalls(Engine engine) {
    this.engine = engine;
  }

  /** The endpoints of this client, in the order in which they were configured. */
  public List<String> endpoints() {
    return engine.configured().stream().map(Endpoint::toString).toList();
  }

  /**
   * The configured endpoints, followed by the discovered ones that are in use. For a client with
   * {@linkplain KvClient#connectWithDiscovery discovery}, completes once it has tried each member.
   */
  public CompletableFuture<List<String>> allEndpoints() {
    Discovery discovery = engine.discovery();
    return discovery == null
        ? CompletableFuture.completedFuture(endpoints())
        : discovery.endpoints();
  }

  /**
   * Like {@link #allEndpoints()}, which gives a node 3 s to respond, but waits this long for slower
   * nodes. It does not wait for nodes that refuse the connection.
   */
  public CompletableFuture<List<String>> allEndpoints(Duration patience) {
    Objects.requireNonNull(patience, "patience");
    Discovery discovery = engine.discovery();
    return discovery == null ? allEndpoints() : discovery.endpoints(patience);
  }

  /**
   * The role, indexes, limits and condition of one node. It responds immediately, even without a
   * leader.
   */
  public CompletableFuture<StatusResponse> status(int endpoint, Duration timeout) {
    return once(
        engine.configured().get(endpoint),
        ClusterServiceGrpc.getStatusMethod(),
        StatusRequest.getDefaultInstance(),
        timeout);
  }

  /** The health of the whole cluster, as one node sees it. */
  public CompletableFuture<HealthResponse> health(int endpoint, Duration timeout) {
    return once(
        engine.configured().get(endpoint),
        ClusterServiceGrpc.getHealthMethod(),
        HealthRequest.getDefaultInstance(),
        timeout);
  }

  /** The members of the cluster, as one node sees them. Only the leader reports their progress. */
  public CompletableFuture<MembersResponse> members(int endpoint, Duration timeout) {
    return once(
        engine.configured().get(endpoint),
        ClusterServiceGrpc.getMembersMethod(),
        MembersRequest.getDefaultInstance(),
        timeout);
  }

  /**
   * One page of a node's time marks, which relate log indexes to wall-clock time.
   *
   * @param fromIndex the page starts with the last mark below it
   */
  public CompletableFuture<TimeMarksResponse> timeMarks(
      int endpoint, long fromIndex, Duration timeout) {
    return once(
        engine.configured().get(endpoint),
        ClusterServiceGrpc.getTimeMarksMethod(),
        TimeMarksRequest.newBuilder().setFromIndex(fromIndex).build(),
        timeout);
  }

  /** Requests that list, add, remove, replace and promote members. */
  public MemberCalls membership() {
    return new MemberCalls(engine);
  }

  /**
   * The hash of one node's state after it applied an index. Equal hashes at one index mean equal
   * states.
   *
   * @param index 0 for the last one applied; the node waits for a later index within the timeout
   */
  public CompletableFuture<StateHashResponse> stateHash(
      int endpoint, long index, Duration timeout) {
    return once(
        engine.configured().get(endpoint),
        ClusterServiceGrpc.getStateHashMethod(),
        StateHashRequest.newBuilder().setIndex(index).build(),
        timeout);
  }

  /** One node's options, threads, metrics and the end of its log, by file name. */
  public CompletableFuture<DiagnoseResponse> diagnose(int endpoint, Duration timeout) {
    return once(
        engine.configured().get(endpoint),
        ClusterServiceGrpc.getDiagnoseMethod(),
        DiagnoseRequest.getDefaultInstance(),
        timeout);
  }

  /**
   * The keys, bytes and history under a prefix, by folder. Linearizable, so every node gives the
   * same result.
   */
  public CompletableFuture<PrefixUsageResponse> prefixUsage(
      int endpoint, PrefixUsageRequest request, Duration timeout) {
    return once(
        engine.configured().get(endpoint),
        ClusterServiceGrpc.getPrefixUsageMethod(),
        request,
        timeout);
  }

  /** The busiest clients and prefixes of one node. */
  public CompletableFuture<TopResponse> top(int endpoint, TopRequest request, Duration timeout) {
    return once(
        engine.configured().get(endpoint), ClusterServiceGrpc.getTopMethod(), request, timeout);
  }

  /** The clients of one node, the watches of a key, or the last renewal of a lease. */
  public CompletableFuture<ClientsResponse> clients(
      int endpoint, ClientsRequest request, Duration timeout) {
    return once(
        engine.configured().get(endpoint), ClusterServiceGrpc.getClientsMethod(), request, timeout);
  }

  /** Triggers a snapshot on one node. Completes when the snapshot is durable. */
  public CompletableFuture<SnapshotResponse> snapshot(int endpoint, Duration timeout) {
    return once(
        engine.configured().get(endpoint),
        ClusterServiceGrpc.getSnapshotMethod(),
        SnapshotRequest.getDefaultInstance(),
        timeout);
  }

  /**
   * Streams the log entries that one node has applied, for a continuous backup.
   *
   * @param afterIndex the last index that the caller has; 0 to start at the cluster's current index
   */
  public LogStream followLog(int endpoint, long afterIndex) {
    return LogStream.start(engine, engine.configured().get(endpoint), afterIndex);
  }

  /**
   * Streams a backup for {@code kv-server restore}. Any member can serve it; it contains every
   * write that was acknowledged before.
   *
   * @param timeout for the whole transfer
   * @param messages receives the messages in order, on the client's thread. A slow consumer slows
   *     the node's sending
   * @return the last message, with the checksum of all data. Without it, the backup is incomplete
   */
  public CompletableFuture<BackupResponse> backup(
      int endpoint, Duration timeout, Consumer<BackupResponse> messages) {
    return backup(endpoint, BackupRequest.getDefaultInstance(), timeout, messages);
  }

  /** Like {@link #backup(int, Duration, Consumer)}, with the options in {@code request}. */
  public CompletableFuture<BackupResponse> backup(
      int endpoint, BackupRequest request, Duration timeout, Consumer<BackupResponse> messages) {
    return BackupCall.start(engine, engine.configured().get(endpoint), request, timeout, messages);
  }

  /**
   * Tells one node of a saved backup, of the archive's progress, or how old backups may get. The
   * other members learn of it from that node.
   */
  public CompletableFuture<ReportBackupResponse> reportBackup(
      int endpoint, ReportBackupRequest report, Duration timeout) {
    return once(
        engine.configured().get(endpoint),
        ClusterServiceGrpc.getReportBackupMethod(),
        report,
        timeout);
  }

  /**
   * Transfers leadership, within the client's timeout. If the response is lost, the outcome is
   * unknown and the request is not retried: a second transfer could move leadership back.
   *
   * @param targetId the new leader; 0 for the most up-to-date voter
   */
  public CompletableFuture<TransferLeadershipResponse> transferLeadership(int targetId) {
    TransferLeadershipRequest request =
        TransferLeadershipRequest.newBuilder().setTargetId(targetId).build();
    return engine.submit(
        new Operation<>(
            ClusterServiceGrpc.getTransferLeadershipMethod(),
            RequestKind.ONCE,
            null,
            request,
            TransferLeadershipResponse::getHeader,
            response -> response),
        CallStyle.UNARY);
  }

  /**
   * Upgrades to the newest data format now, rather than some minutes after the last node was
   * upgraded. After that, a rollback to an older version is impossible.
   */
  public CompletableFuture<FinishUpgradeResponse> finishUpgrade() {
    return engine.submit(
        new Operation<>(
            ClusterServiceGrpc.getFinishUpgradeMethod(),
            RequestKind.ONCE,
            null,
            FinishUpgradeRequest.getDefaultInstance(),
            FinishUpgradeResponse::getHeader,
            response -> response),
        CallStyle.UNARY);
  }

  /** The cluster's adjustable limits, and the current usage. */
  public CompletableFuture<GetLimitsResponse> limits() {
    return engine.submit(
        new Operation<>(
            ClusterServiceGrpc.getGetLimitsMethod(),
            RequestKind.READ,
            null,
            GetLimitsRequest.getDefaultInstance(),
            GetLimitsResponse::getHeader,
            response -> response),
        CallStyle.UNARY);
  }

  /**
   * Changes the limits that are set in {@code change}, on all nodes. Requires an operator's
   * certificate or the role root, if either is in use.
   */
  public CompletableFuture<SetLimitsResponse> setLimits(AdjustableLimits change) {
    return engine.submit(
        new Operation<>(
            ClusterServiceGrpc.getSetLimitsMethod(),
            RequestKind.ONCE,
            null,
            SetLimitsRequest.newBuilder().setLimits(change).build(),
            SetLimitsResponse::getHeader,
            response -> response),
        CallStyle.UNARY);
  }

  /**
   * Makes the cluster forget which client ids have lost their sessions, so that new ids work
   * without a session start again. An old write without one that arrives afterwards is applied a
   * second time. Never retried, and authorized like {@link #setLimits}.
   */
  public CompletableFuture<ForgetClientIdsResponse> forgetClientIds() {
    return engine.submit(
        new Operation<>(
            ClusterServiceGrpc.getForgetClientIdsMethod(),
            RequestKind.ONCE,
            null,
            ForgetClientIdsRequest.getDefaultInstance(),
            ForgetClientIdsResponse::getHeader,
            response -> response),
        CallStyle.UNARY);
  }

  /** The index of the newest change of any key, which etcd calls the revision. Linearizable. */
  public CompletableFuture<Long> newestChange() {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFrom(new byte[1]))
            .setCountOnly(true)
            .build();
    return engine.submit(
        new Operation<>(
            KVGrpc.getRangeMethod(),
            RequestKind.READ,
            null,
            request,
            response -> ResponseHeader.getDefaultInstance(),
            response -> response.getHeader().getRevision()),
        CallStyle.UNARY);
  }

  /**
   * Drops the changes before an index from the history. Fails with COMPACTED if a client has
   * already compacted that far. With authentication, it requires the role root.
   *
   * @param index at most {@link #newestChange}
   */
  public CompletableFuture<Void> compact(long index) {
    return engine
        .submit(
            new Operation<>(
                KVGrpc.getCompactMethod(),
                RequestKind.ONCE,
                null,
                CompactionRequest.newBuilder().setRevision(index).build(),
                response -> ResponseHeader.getDefaultInstance(),
                response -> response),
            CallStyle.UNARY)
        .thenAccept(done -> {});
  }

  private <Q extends MessageLite, A> CompletableFuture<A> once(
      Endpoint node, MethodDescriptor<Q, A> method, Q message, Duration timeout) {
    return once(engine, node, method, message, timeout);
  }

  static <Q extends MessageLite, A> CompletableFuture<A> once(
      Engine engine, Endpoint node, MethodDescriptor<Q, A> method, Q message, Duration timeout) {
    Objects.requireNonNull(message, "request");
    return DirectCall.start(
        engine,
        node,
        timeout,
        (token, timeoutNanos) -> send(node, method, message, token, timeoutNanos),
        () -> true);
  }

  private static <Q extends MessageLite, A> CompletableFuture<A> send(
      Endpoint node, MethodDescriptor<Q, A> method, Q message, Token token, long timeoutNanos) {
    CompletableFuture<A> result = new CompletableFuture<>();
    ResponseCallback<A> callback =
        new ResponseCallback<>() {
          @Override
          public void onAnswer(A answer) {
            result.complete(answer);
          }

          @Override
          public void onFailure(ErrorReader.ParsedError error) {
            result.completeExceptionally(error.asException());
          }
        };
    node.connection().call(method, message, token, timeoutNanos, callback);
    return result;
  }
}
