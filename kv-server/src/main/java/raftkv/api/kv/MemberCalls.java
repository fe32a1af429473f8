package raftkv.api.kv;

import com.google.protobuf.MessageLite;
import io.grpc.stub.StreamObserver;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import raftkv.api.Call;
import raftkv.api.InvalidRequest;
import raftkv.api.MemberFields;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.Requests;
import raftkv.proto.kv.v1.AddMemberRequest;
import raftkv.proto.kv.v1.AddMemberResponse;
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
import raftkv.raft.NodeId;

/** The methods of {@link ClusterCalls} that list and change the members. */
final class MemberCalls {
  private final Requests requests;
  private final DataRequests data;
  private final MemberMessages messages;

  MemberCalls(Requests requests, DataRequests data, MemberMessages messages) {
    this.messages = messages;
    this.requests = requests;
    this.data = data;
  }

  void list(MembersRequest request, StreamObserver<MembersResponse> observer) {
    Call<MembersResponse> call = data.asWrite(data.call(request, observer));
    if (request.getAskLeader()) {
      requests.listMembers(
          Call.answerBy(requests.nowNanos()),
          call.responding(list -> messages.ofLeader(list, data.header())));
    } else {
      requests.status(
          status -> call.run(() -> call.succeed(messages.ofNode(status, data.header()))));
    }
  }

  void add(AddMemberRequest request, StreamObserver<AddMemberResponse> observer) {
    change(
        data.call(request, observer),
        () ->
            request(
                new MemberRequest.Add(
                    nodeId(request.getNodeId()),
                    MemberFields.address(request.getEndpoint()),
                    request.getReplica(),
                    /* probe= */ true),
                request.hasConfigurationIndex(),
                request.getConfigurationIndex()),
        (header, result) ->
            AddMemberResponse.newBuilder().setHeader(header).setChange(result).build());
  }

  void remove(RemoveMemberRequest request, StreamObserver<RemoveMemberResponse> observer) {
    change(
        data.call(request, observer),
        () ->
            request(
                new MemberRequest.Remove(nodeId(request.getNodeId())),
                request.hasConfigurationIndex(),
                request.getConfigurationIndex()),
        (header, result) ->
            RemoveMemberResponse.newBuilder().setHeader(header).setChange(result).build());
  }

  void replace(ReplaceMemberRequest request, StreamObserver<ReplaceMemberResponse> observer) {
    change(
        data.call(request, observer),
        () ->
            request(
                new MemberRequest.Replace(
                    nodeId(request.getNodeId()), MemberFields.address(request.getEndpoint())),
                request.hasConfigurationIndex(),
                request.getConfigurationIndex()),
        (header, result) ->
            ReplaceMemberResponse.newBuilder().setHeader(header).setChange(result).build());
  }

  void promote(PromoteMemberRequest request, StreamObserver<PromoteMemberResponse> observer) {
    change(
        data.call(request, observer),
        () ->
            request(
                new MemberRequest.Promote(nodeId(request.getNodeId()), /* awaitsAdmission= */ true),
                request.hasConfigurationIndex(),
                request.getConfigurationIndex()),
        (header, result) ->
            PromoteMemberResponse.newBuilder().setHeader(header).setChange(result).build());
  }

  private static NodeId nodeId(int id) {
    InvalidRequest.unless(
        MemberFields.isNodeId(id),
        "NODE_ID_INVALID",
        "node_id",
        "node_id must be between 1 and " + NodeId.MAX);
    return new NodeId(id);
  }

  private MemberRequest request(MemberRequest.Change change, boolean conditional, long index) {
    InvalidRequest.unlessNumber(index, "configuration_index");
    return new MemberRequest(
        change,
        conditional ? index : MemberRequest.UNCONDITIONAL,
        Call.answerBy(requests.nowNanos()));
  }

  /** Submits a change. The supplier throws if the request is malformed. */
  private <A extends MessageLite> void change(
      Call<A> call,
      Supplier<MemberRequest> request,
      BiFunction<ResponseHeader, MemberChangeResult, A> response) {
    call.run(() ->
        requests.changeMembers(
            request.get(),
            data.asWrite(call)
                .responding(result -> response.apply(data.header(), messages.result(result)))));
  }
}
