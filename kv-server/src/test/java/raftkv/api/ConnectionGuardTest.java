package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import org.junit.jupiter.api.Test;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.proto.raft.v1.RaftPeerGrpc;

class ConnectionGuardTest {
  @Test
  void methodForMembersHasAClientsLimitsWhereItIsNotServed() {
    MethodDescriptor<?, ?> served = RaftPeerGrpc.getProbeMethod();
    MethodDescriptor<?, ?> unknown =
        served.toBuilder().setType(MethodDescriptor.MethodType.UNKNOWN).build();

    assertThat(ConnectionGuard.kindOf(served)).isEqualTo(CallKind.MEMBER);
    assertThat(ConnectionGuard.kindOf(unknown)).isEqualTo(CallKind.LONG_LIVED);
  }
}
