package raftkv.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.handler.codec.http.EmptyHttpHeaders;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.net.http.Request;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus;
import raftkv.ports.Fence;
import raftkv.ports.StateHash;

class ProbesTest {
  private final StatusFixture node = new StatusFixture();

  @ParameterizedTest
  @CsvSource({
    "VOTER,   '',             /readyz,                           200 ok",
    "VOTER,   store is full,  /readyz,                           200 store is full",
    "VOTER,   store is full,  /readyz/linearizable_read,         200 ok",
    "VOTER,   no leader,      /readyz,                           503 no leader",
    "VOTER,   no leader,      /readyz/linearizable_read,         503 no leader",
    "VOTER,   no leader,      /readyz/serializable_read,         200 ok",
    "VOTER,   disk hangs,     /readyz/serializable_read,         200 ok",
    "VOTER,   no leader,      /readyz?exclude=linearizable_read, 200 no leader",
    "VOTER,   no leader,      /readyz?exclude=unknown,           503 no leader",
    "LEARNER, joining: kv1,   /readyz?exclude=linearizable_read, 503 joining",
    "LEARNER, joining: kv1,   /livez/serializable_read,          200 ok",
    "REPLICA, '',             /readyz,                           200 ok",
    "REPLICA, '',             /readyz/non_learner,               503 not a voter",
    "VOTER,   '',             /readyz/non_learner,               200 ok"
  })
  void checksFollowTheNode(MemberRole role, String condition, String target, String expected) {
    node.with(role, 1).condition = condition;

    assertThat(get(new Probes(false, node.status()), target)).isEqualTo(expected + "\n");
  }

  @Test
  void verboseListsEachCheck() {
    node.with(MemberRole.VOTER, 1).condition = "no leader";

    assertThat(get(new Probes(false, node.status()), "/readyz?verbose").lines())
        .containsExactly(
            "503 [+]data_corruption ok",
            "[+]serializable_read ok",
            "[-]linearizable_read failed: no leader",
            "no leader");
  }

  @Test
  void nodeIsNotReadyWhileItsClientPortIsClosed() {
    node.with(MemberRole.VOTER, 1).condition = "client port is closed";
    Probes probes = new Probes(false, node.status());

    assertThat(get(probes, "/readyz")).isEqualTo("503 client port is closed\n");
    assertThat(get(probes, "/readyz/serializable_read")).isEqualTo("200 ok\n");
    assertThat(get(probes, "/livez")).isEqualTo("200 ok\n");
  }

  @Test
  void theMeasurementDecidesWhateverTheCondition() {
    node.with(MemberRole.VOTER, 1).condition = "disk full";
    node.service = NodeStatus.Service.NONE;
    assertThat(get(new Probes(false, node.status()), "/readyz")).isEqualTo("503 disk full\n");

    node.condition = "no leader";
    node.service = NodeStatus.Service.READY;
    assertThat(get(new Probes(false, node.status()), "/readyz")).isEqualTo("200 no leader\n");
  }

  @Test
  void fencedNodeIsCorruptButAlive() {
    node.with(MemberRole.VOTER, 1).condition = "fenced";
    node.fence = new Fence(9, new StateHash(1, 2), new StateHash(3, 4));
    Probes probes = new Probes(false, node.status());

    assertThat(get(probes, "/readyz/data_corruption")).isEqualTo("503 fenced\n");
    assertThat(get(probes, "/livez")).isEqualTo("200 ok\n");
  }

  @Test
  void startingNodeIsAliveButAStalledOneIsNot() {
    assertThat(get(new Probes(true, null), "/livez/serializable_read")).startsWith("200");
    assertThat(get(new Probes(true, null), "/readyz/serializable_read")).startsWith("503");
    assertThat(get(new Probes(false, null), "/livez/serializable_read")).startsWith("503");
  }

  private static String get(Probes probes, String target) {
    String[] parts = (target + "?").split("\\?", -1);
    Answer answer =
        probes.answer(new Request("GET", parts[0], parts[1], EmptyHttpHeaders.INSTANCE));
    return answer.status() + " " + answer.text();
  }
}
