package raftkv.cli.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.ui.Visitor.Shown;
import raftkv.client.AuthCalls;
import raftkv.client.ClientConfig;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.Permission;
import raftkv.testing.KvCluster;

/** What the pages show when the cluster refuses or is gone. Each test has its own node. */
class DenialAndOutageTest {
  private KvCluster cluster;
  private KvClient client;

  @BeforeEach
  void start() {
    cluster = Visitor.patientCluster().start();
    client = cluster.client();
    client.put("app/a", "visible");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aRestrictedUserSeesOnlyPermittedKeysAndRecoversFromAnInvalidToken() throws IOException {
    List.of("app/b", "mixed/open", "mixed/secret", "secret/a", "dropbox/secret")
        .forEach(key -> client.put(key, "v"));
    enableUsers();
    AtomicReference<String> password = new AtomicReference<>("first");
    ClientConfig config = ClientConfig.of(cluster.endpoints()).withTimeout(Visitor.PATIENCE);
    try (KvClient root = KvClient.builder(config).credentials("root", "root").connect();
        KvClient alice = KvClient.builder(config).credentials("alice", password::get).connect();
        Visitor visitor = new Visitor(alice, "alice", false)) {
      assertThat(visitor.get("").text())
          .contains("app/ 2 keys 18 B mixed/ 1 key 11 B", "3 keys that you may read");
      for (String page : List.of("", "?prefix=mixed/", "history", "locks")) {
        assertThat(visitor.get(page).status).isEqualTo(200);
        assertThat(visitor.get(page).html).doesNotContain("secret", "dropbox");
      }
      for (String page :
          List.of(
              "key?key=secret/a",
              "?prefix=secret/",
              "history?key=mixed/secret",
              "download?key=secret/a")) {
        // A live page would repeat the denied request, and fill the audit log.
        assertThat(visitor.get(page).html)
            .contains("Permission denied")
            .doesNotContain("data-poll");
      }
      assertThatNothingIsClaimedOfHiddenKeys(visitor);
      assertThatClientsAndWritesAreDenied(visitor);

      Futures.on(root.auth().changePassword("alice", "second"));
      assertThat(visitor.get("key?key=app/a").text()).contains("Cannot log in");
      password.set("second");
      await()
          .atMost(Visitor.PATIENCE)
          .until(() -> visitor.get("").rows().equals(List.of("app/", "mixed/")));
    }
  }

  private static void assertThatNothingIsClaimedOfHiddenKeys(Visitor visitor) {
    List<Shown> steps = visitor.get("go?to=secret").pages("Continue");
    assertThat(steps.getLast().text()).contains("Found 0 in 3 keys that you may read.");
    List<Shown> locks = visitor.get("locks").pages("Continue");
    assertThat(locks.getLast().text()).contains("locks are held in the folders that you may read.");
    assertThat(visitor.get("?prefix=mixed/").press("Delete…").finished().text())
        .contains("Skipping any keys that you may not read");
    await().atMost(Visitor.PATIENCE).until(() -> visitor.get("").cluster().endsWith("Healthy"));
  }

  private static void assertThatClientsAndWritesAreDenied(Visitor visitor) {
    // The Clients page waits only briefly for each node.
    await()
        .pollDelay(Duration.ZERO)
        .atMost(Visitor.PATIENCE)
        .until(() -> visitor.get("clients").text().contains("Permission denied"));
    Shown denied =
        visitor.get("edit?key=mixed/open").press("Preview", "value", "mine").press("Save");
    assertThat(denied.status).isEqualTo(403);
    assertThat(denied.textArea()).isEqualTo("mine");
    Shown deletion = visitor.get("?prefix=mixed/").press("Delete…").finished();
    assertThat(deletion.press("Delete 1 key").finished().text())
        .contains("Permission denied", "Nothing was changed");
  }

  private void enableUsers() {
    AuthCalls auth = client.auth();
    Futures.on(auth.addUser("root", "root"));
    Futures.on(auth.addRole("root"));
    Futures.on(auth.grantRole("root", "root"));
    Futures.on(auth.addUser("alice", "first"));
    Futures.on(auth.addRole("app"));
    Futures.on(auth.grantRole("alice", "app"));
    for (Permission permission :
        List.of(
            Permission.of(Permission.Access.READWRITE, KeyRange.prefix("app/")),
            Permission.of(Permission.Access.READ, KeyRange.key("app/a")),
            Permission.of(Permission.Access.READ, KeyRange.key("mixed/open")),
            Permission.of(Permission.Access.WRITE, KeyRange.prefix("dropbox/")))) {
      Futures.on(auth.grantPermission("app", permission));
    }
    Futures.on(auth.enable());
  }

  @Test
  @Tag("long")
  void anOutageIsExplainedAndLosesNoEdit() throws IOException {
    ClientConfig config = ClientConfig.of(cluster.endpoints()).withTimeout(Duration.ofSeconds(1));
    try (KvClient hasty = KvClient.connect(config);
        Visitor visitor = new Visitor(hasty)) {
      Shown editor =
          await()
              .atMost(Visitor.PATIENCE)
              .until(() -> visitor.get("edit?key=app/a"), page -> page.status == 200);
      Shown preview =
          await()
              .atMost(Visitor.PATIENCE)
              .until(() -> editor.press("Preview", "value", "mine"), page -> page.status == 200);
      cluster.kill(1);

      assertThat(visitor.get("").html).contains("The cluster is unavailable", "data-poll");
      // A reload would fetch the value in place of a page.
      assertThat(visitor.get("download?key=app/a").html)
          .contains("The cluster is unavailable")
          .doesNotContain("data-poll");
      Shown failed = preview.press("Save");
      assertThat(failed.status).isEqualTo(503);

      cluster.restart(1);
      await().atMost(Visitor.PATIENCE).until(() -> failed.press("Save").text().contains("Saved"));
      assertThat(client.get("app/a").entry().value().toText()).isEqualTo("mine");
    }
  }
}
