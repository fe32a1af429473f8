package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.errors.Outcome;
import raftkv.proto.raft.v1.ProbeRequest;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.raft.Bytes;
import raftkv.state.model.AuthChange;
import raftkv.state.model.AuthCommand;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** A sole member may enable authentication without a secret, and then accepts no peer. */
@Timeout(120)
final class SoleMemberPeersTest {
  @TempDir Path directory;

  @Test
  void peerCallsEndWithAuthEnableAndStayClosedAfterARestart() {
    try (KvCluster cluster = Internals.clusterIn(directory, 1).start()) {
      assertThat(probe(cluster)).isEqualTo(Status.Code.OK);

      for (AuthChange change :
          List.of(
              new AuthChange.AddUser("root", Bytes.wrap(new byte[0])),
              new AuthChange.GrantRole("root", "root"),
              new AuthChange.Enable(Bytes.wrap(new byte[AuthChange.TOKEN_SECRET_BYTES])))) {
        assertThat(Internals.write(cluster, new AuthCommand(change))).matches(Outcome::isDone);
      }
      assertThat(probe(cluster)).isEqualTo(Status.Code.PERMISSION_DENIED);

      cluster.stop(1);
      cluster.startNode(1);
      assertThat(probe(cluster)).isIn(Status.Code.UNAVAILABLE, Status.Code.PERMISSION_DENIED);
    }
  }

  private static Status.Code probe(KvCluster cluster) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.port(1)).usePlaintext().build();
    try {
      var _ = RaftPeerGrpc.newBlockingStub(channel).probe(ProbeRequest.getDefaultInstance());
      return Status.Code.OK;
    } catch (StatusRuntimeException refused) {
      return refused.getStatus().getCode();
    } finally {
      channel.shutdownNow();
    }
  }
}
