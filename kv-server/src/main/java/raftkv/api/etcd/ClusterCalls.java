package raftkv.api.etcd;

import com.google.protobuf.MessageLite;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import raftkv.api.Call;
import raftkv.api.Endpoints;
import raftkv.api.InvalidRequest;
import raftkv.api.MemberFields;
import raftkv.node.contract.MemberRequest;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.ports.Transport;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.Member;
import raftkv.proto.etcd.MemberAddRequest;
import raftkv.proto.etcd.MemberAddResponse;
import raftkv.proto.etcd.MemberListRequest;
import raftkv.proto.etcd.MemberListResponse;
import raftkv.proto.etcd.MemberPromoteRequest;
import raftkv.proto.etcd.MemberPromoteResponse;
import raftkv.proto.etcd.MemberRemoveRequest;
import raftkv.proto.etcd.MemberRemoveResponse;
import raftkv.proto.etcd.MemberUpdateRequest;
import raftkv.proto.etcd.MemberUpdateResponse;
import raftkv.raft.NodeId;

/**
 * etcd's service Cluster (safety rule 13.23). What etcd calls a learner is a replica here: it stays
 * one until it is promoted. As in etcd, changes are unconditional, and repeating one is an error.
 */
final class ClusterCalls extends ClusterGrpc.ClusterImplBase {
  private final EtcdNode node;
  private final Endpoints endpoints;
  private final String scheme;

  ClusterCalls(EtcdNode node, Endpoints endpoints) {
    this.node = node;
    this.endpoints = endpoints;
    this.scheme = endpoints.requireTls() ? "https://" : "http://";
  }

  @Override
  public void memberList(MemberListRequest request, StreamObserver<MemberListResponse> observer) {
    Call<MemberListResponse> call = node.call(observer);
    long deadline = Call.answerBy(node.requests.nowNanos());
    node.whenReadable(
        !request.getLinearizable(),
        deadline,
        call,
        () -> {
          // Before the first change every node knows all members.
          if (request.getLinearizable() && node.requests.header().configurationIndex() > 0) {
            node.requests.listMembers(deadline, call.responding(list -> list(list.members())));
          } else {
            node.status(call, status -> list(status.members()));
          }
        });
  }

  private MemberListResponse list(List<MemberStatus> members) {
    return MemberListResponse.newBuilder()
        .setHeader(node.header())
        .addAllMembers(members(members))
        .build();
  }

  /** The node is started after this call, so its address cannot be probed. */
  @Override
  public void memberAdd(MemberAddRequest request, StreamObserver<MemberAddResponse> observer) {
    change(
        observer,
        () ->
            new MemberRequest.Add(
                null,
                address(request.getPeerURLsList()),
                request.getIsLearner(),
                /* probe= */ false),
        result -> {
          List<Member> members = members(result.list().members());
          MemberAddResponse.Builder response =
              MemberAddResponse.newBuilder().setHeader(node.header()).addAllMembers(members);
          members.stream()
              .filter(member -> member.getID() == result.node().value())
              .forEach(response::setMember);
          return response.build();
        });
  }

  @Override
  public void memberRemove(
      MemberRemoveRequest request, StreamObserver<MemberRemoveResponse> observer) {
    change(
        observer,
        () -> new MemberRequest.Remove(nodeId(request.getID())),
        result ->
            MemberRemoveResponse.newBuilder()
                .setHeader(node.header())
                .addAllMembers(membersIfChanged(result, EtcdErrors.MEMBER_NOT_FOUND))
                .build());
  }

  @Override
  public void memberUpdate(
      MemberUpdateRequest request, StreamObserver<MemberUpdateResponse> observer) {
    change(
        observer,
        () -> new MemberRequest.Update(nodeId(request.getID()), address(request.getPeerURLsList())),
        result ->
            MemberUpdateResponse.newBuilder()
                .setHeader(node.header())
                .addAllMembers(members(result.list().members()))
                .build());
  }

  @Override
  public void memberPromote(
      MemberPromoteRequest request, StreamObserver<MemberPromoteResponse> observer) {
    change(
        observer,
        () -> new MemberRequest.Promote(nodeId(request.getID()), /* awaitsAdmission= */ true),
        result ->
            MemberPromoteResponse.newBuilder()
                .setHeader(node.header())
                .addAllMembers(membersIfChanged(result, EtcdErrors.NOT_LEARNER))
                .build());
  }

  private static NodeId nodeId(long id) {
    if (!MemberFields.isNodeId(id)) {
      throw EtcdErrors.MEMBER_NOT_FOUND.status();
    }
    return new NodeId((int) id);
  }

  /** A member has one address for its peers. */
  private static String address(List<String> urls) {
    if (urls.size() != 1) {
      throw EtcdErrors.BAD_MEMBER_URLS.status();
    }
    try {
      return MemberFields.address(urls.get(0));
    } catch (InvalidRequest malformed) {
      throw EtcdErrors.BAD_MEMBER_URLS.status();
    }
  }

  private <A extends MessageLite> void change(
      StreamObserver<A> observer,
      Supplier<MemberRequest.Change> change,
      Function<MemberResult, A> response) {
    Call<A> call = node.call(observer);
    long deadline = Call.answerBy(node.requests.nowNanos());
    call.run(() ->
        node.requests.changeMembers(
            new MemberRequest(change.get(), MemberRequest.UNCONDITIONAL, deadline),
            call.responding(response)));
  }

  private List<Member> membersIfChanged(MemberResult result, EtcdErrors otherwise) {
    if (!result.changed()) {
      throw otherwise.status();
    }
    return members(result.list().members());
  }

  private List<Member> members(List<MemberStatus> members) {
    return members.stream().map(this::member).toList();
  }

  private Member member(MemberStatus status) {
    Member.Builder member =
        Member.newBuilder()
            .setID(status.node().value())
            .addPeerURLs(scheme + endpoints.forPeers(status, node.requests.header()))
            .setIsLearner(status.role() == MemberRole.REPLICA);
    // Clients take the client URLs as their endpoints, and etcdctl shows no name as "unstarted".
    if (hasStarted(status)) {
      member.setName("node" + status.node()).addClientURLs(scheme + endpoints.forClients(status));
    }
    return member.build();
  }

  private boolean hasStarted(MemberStatus member) {
    return member.role().isInQuorum()
        || member.progress().contactAgeNanos() >= 0
        || member.linkState().equals(Transport.CONNECTED)
        || member.node().equals(node.requests.header().node());
  }
}
