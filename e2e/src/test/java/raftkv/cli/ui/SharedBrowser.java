package raftkv.cli.ui;

import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.RegisterExtension;
import raftkv.client.KvClient;
import raftkv.testing.KvClusterExtension;

/** Gives each subclass a new node and key browser, which its tests share. */
abstract class SharedBrowser {
  @RegisterExtension
  static final KvClusterExtension CLUSTER = new KvClusterExtension(Visitor.patientCluster());

  static KvClient client;
  static Visitor visitor;

  @BeforeAll
  static void startBrowser() throws IOException {
    client = CLUSTER.client();
    visitor = new Visitor(client);
  }

  @AfterAll
  static void stopBrowser() {
    visitor.close();
  }

  static String value(String key) {
    return client.get(key).entry().value().toText();
  }
}
