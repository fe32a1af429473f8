package raftkv.cli.common.options;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.HealthState;
import raftkv.proto.kv.v1.MemberRole;

/** A single node, and a call that uses the three default endpoints. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DefaultEndpointsTest {
  private final CallFixture fixture = new CallFixture();

  @BeforeEach
  void keepOnlyNode1() {
    fixture.cluster().store().skipTo(1);
    for (int id = 2; id <= 3; id++) {
      fixture.cluster().membership().remove(id);
      fixture.cluster().node(id).stop();
    }
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "status",
        "status --wait healthy",
        "status --wait cluster",
        "hash",
        "snapshot",
        "shell"
      })
  void onlyTheMemberIsShown(String command) {
    fixture.stdin("status\n".getBytes(StandardCharsets.UTF_8));

    Call call = fixture.callWithDefaults(command.split(" "));

    assertThat(call.code()).as(call.err()).isZero();
    assertThat(call.out() + call.err())
        .contains(fixture.cluster().node(1).endpoint())
        .doesNotContain(fixture.cluster().node(2).endpoint(), fixture.cluster().node(3).endpoint());
  }

  @Test
  void endpointsThatTheUserNamedAreAllShown() {
    assertThat(fixture.call("status").out().lines())
        .filteredOn(row -> row.contains("no answer"))
        .hasSize(2);
  }

  @Test
  void waitForClusterTrustsTheReportOnMembersElsewhere() {
    fixture.cluster().membership().put(2, "node2:1", MemberRole.MEMBER_ROLE_VOTER);
    fixture
        .cluster()
        .node(1)
        .report(HealthResponse.newBuilder().setState(HealthState.HEALTH_STATE_HEALTHY).build());

    assertThat(fixture.callWithDefaults("status", "--wait", "cluster").code()).isZero();
  }

  /** A container's port may be published under another number. */
  @Test
  void silentEndpointMayBeAMemberThatIsDown() {
    fixture.cluster().membership().put(2, "node2:1", MemberRole.MEMBER_ROLE_VOTER);

    assertThat(fixture.callWithDefaults("status").out()).hasLineCount(3).contains("node2:1");
    assertThat(fixture.callWithDefaults("status", "--wait", "healthy", "--timeout", "500ms").code())
        .isEqualTo(3);
  }
}
