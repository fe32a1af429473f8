package raftkv.client;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import raftkv.client.session.RequestKind;
import raftkv.proto.kv.v1.AddMemberRequest;
import raftkv.proto.kv.v1.AddMemberResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.MemberChangeResult;
import raftkv.proto.kv.v1.MembersRequest;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.PromoteMemberRequest;
import raftkv.proto.kv.v1.PromoteMemberResponse;
import raftkv.proto.kv.v1.RemoveMemberRequest;
import raftkv.proto.kv.v1.RemoveMemberResponse;
import raftkv.proto.kv.v1.ReplaceMemberRequest;
import raftkv.proto.kv.v1.ReplaceMemberResponse;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * Lists and changes the members of the cluster. Thread-safe. Any member accepts these requests, so
 * the leader need not be among the endpoints. Changes require an operator's certificate or the role
 * root, if either is in use.
 *
 * <pre>{@code
 * MemberCalls members = client.cluster().membership();
 * MembersResponse seen = members.list().join();
 * members.remove(4, seen.getConfigurationIndex()).join();
 * }</pre>
 *
 * <p>A change names the configuration on which the caller based its decision, and fails with {@link
 * KvException#MEMBERS_CHANGED} if that is no longer the current one. A request that is already
 * satisfied succeeds regardless. So the client retries a change until its timeout, and the caller
 * may repeat one whose outcome is unknown (safety rule 13.12).
 */
public final class MemberCalls {
  private final Engine engine;

  MemberCalls(Engine engine) {
    this.engine = engine;
  }

  /** Returns the leader's view of all members: roles, addresses and catch-up progress. */
  public CompletableFuture<MembersResponse> list() {
    return engine.submit(
        new Operation<>(
            ClusterServiceGrpc.getMembersMethod(),
            RequestKind.READ,
            null,
            MembersRequest.newBuilder().setAskLeader(true).build(),
            MembersResponse::getHeader,
            response -> response),
        CallStyle.UNARY);
  }

  /**
   * Adds a running node as a learner. The leader makes it a voter once it has caught up; {@link
   * #list} shows the progress.
   *
   * @param endpoint {@code host:port}, as the other members reach the node
   */
  public CompletableFuture<MemberChangeResult> add(
      int nodeId, String endpoint, long configurationIndex) {
    return add(nodeId, endpoint, false, configurationIndex);
  }

  /** Adds a running node as a read replica, which serves clients but never votes. */
  public CompletableFuture<MemberChangeResult> addReplica(
      int nodeId, String endpoint, long configurationIndex) {
    return add(nodeId, endpoint, true, configurationIndex);
  }

  private CompletableFuture<MemberChangeResult> add(
      int nodeId, String endpoint, boolean replica, long configurationIndex) {
    return change(
        ClusterServiceGrpc.getAddMemberMethod(),
        AddMemberRequest.newBuilder()
            .setNodeId(nodeId)
            .setEndpoint(endpoint)
            .setReplica(replica)
            .setConfigurationIndex(configurationIndex)
            .build(),
        AddMemberResponse::getHeader,
        AddMemberResponse::getChange);
  }

  /** Removes a member. If it is the leader, it transfers leadership first. */
  public CompletableFuture<MemberChangeResult> remove(int nodeId, long configurationIndex) {
    return change(
        ClusterServiceGrpc.getRemoveMemberMethod(),
        RemoveMemberRequest.newBuilder()
            .setNodeId(nodeId)
            .setConfigurationIndex(configurationIndex)
            .build(),
        RemoveMemberResponse::getHeader,
        RemoveMemberResponse::getChange);
  }

  /**
   * Gives a dead member's id to the node at another address. Refused while the member responds at
   * its old address.
   */
  public CompletableFuture<MemberChangeResult> replace(
      int nodeId, String endpoint, long configurationIndex) {
    return change(
        ClusterServiceGrpc.getReplaceMemberMethod(),
        ReplaceMemberRequest.newBuilder()
            .setNodeId(nodeId)
            .setEndpoint(endpoint)
            .setConfigurationIndex(configurationIndex)
            .build(),
        ReplaceMemberResponse::getHeader,
        ReplaceMemberResponse::getChange);
  }

  /** Makes a replica that has caught up a voter. */
  public CompletableFuture<MemberChangeResult> promote(int nodeId, long configurationIndex) {
    return change(
        ClusterServiceGrpc.getPromoteMemberMethod(),
        PromoteMemberRequest.newBuilder()
            .setNodeId(nodeId)
            .setConfigurationIndex(configurationIndex)
            .build(),
        PromoteMemberResponse::getHeader,
        PromoteMemberResponse::getChange);
  }

  /** The configuration index identifies the request: at most one of its copies takes effect. */
  private <Q extends MessageLite, A> CompletableFuture<MemberChangeResult> change(
      MethodDescriptor<Q, A> method,
      Q request,
      Function<A, ResponseHeader> header,
      Function<A, MemberChangeResult> result) {
    return engine.submit(
        new Operation<>(method, RequestKind.WRITE_WITH_GIVEN_ID, null, request, header, result),
        CallStyle.UNARY);
  }
}
