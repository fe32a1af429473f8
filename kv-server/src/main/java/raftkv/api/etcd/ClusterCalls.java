package raftkv.api.etcd;

import io.grpc.stub.StreamObserver;
import java.util.Map;
import raftkv.api.Call;
import raftkv.api.Caller;
import raftkv.api.Endpoints;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.Member;
import raftkv.proto.etcd.MemberListRequest;
import raftkv.proto.etcd.MemberListResponse;
import raftkv.raft.NodeId;

/** etcd's service Cluster. The members of a cluster are fixed, so only the list is offered. */
final class ClusterCalls extends ClusterGrpc.ClusterImplBase {
  private final EtcdNode node;
  private final Endpoints endpoints;

  ClusterCalls(EtcdNode node, Endpoints endpoints) {
    this.node = node;
    this.endpoints = endpoints;
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> observer) {
    Caller<MemberListResponse> caller = node.caller(observer);
    node.read(
        !request.getLinearizable(),
        Call.answerBy(node.requests.nowNanos()),
        caller,
        machine -> members());
  }

  private MemberListResponse members() {
    MemberListResponse.Builder response = MemberListResponse.newBuilder().setHeader(node.header());
    for (Map.Entry<NodeId, String> member : endpoints.addresses().entrySet()) {
      String url = (endpoints.requireTls() ? "https://" : "http://") + member.getValue();
      response.addMembers(
          Member.newBuilder()
              .setID(member.getKey().value())
              .setName("node" + member.getKey())
              .addPeerURLs(url)
              .addClientURLs(url));
    }
    return response.build();
  }
}
