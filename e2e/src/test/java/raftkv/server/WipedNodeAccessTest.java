package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.net.TestPorts;

/** What a node answers before it has rebuilt its users and permissions (safety rule 14.10). */
@Timeout(120)
@Tag("long")
class WipedNodeAccessTest {
  private static final String STALE_GET =
      "{'key':'a/1','read':{'consistency':'CONSISTENCY_STALE'}}";

  @TempDir private Path directory;

  @Test
  void wipedNodeNeitherServesNorDeniesUntilItHasCaughtUp() throws IOException {
    try (NodeWithUsers node = new NodeWithUsers(directory)) {
      NodeWithUsers.addUser(node.operator, "web", "root");
      node.enable();
      node.cluster.stop(1);
      Files.move(node.dataDirectory, directory.resolve("lost"));

      node.start(
          "--peers", "2=localhost:%d,3=localhost:%d".formatted(TestPorts.next(), TestPorts.next()));
      ApiClient anonymous = node.withoutCertificate();
      ApiClient web = node.withCertificate("client-web");
      ApiClient operator = node.withCertificate("operator-alice");

      try (var get = anonymous.open("KvService/Get", STALE_GET);
          var operatorsGet = operator.open("KvService/Get", STALE_GET);
          var diagnosis = web.open("ClusterService/Diagnose", "{}")) {
        assertThat(get.nextError()).startsWith("UNAVAILABLE");
        assertThat(operatorsGet.nextError()).startsWith("UNAVAILABLE");
        assertThat(diagnosis.nextError()).startsWith("UNAVAILABLE");
      }
      anonymous.ok("ClusterService/Status", "{}");
      anonymous.ok("ClusterService/Diagnose", "{}");
      operator.ok("ClusterService/Diagnose", "{}");
    }
  }
}
