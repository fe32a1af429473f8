package raftkv.cli.ui;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.cli.Cli;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.output.Terminal;
import raftkv.testing.KvCluster;

/** Who may use the key browser, and how the command starts it. */
class AccessTest extends SharedBrowser {
  @BeforeEach
  void putKey() {
    client.put("app/a", "visible");
  }

  private static String send(URI address, @Nullable String form, String... headers)
      throws IOException {
    return new String(Visitor.exchange(address, form, headers), UTF_8);
  }

  @Test
  void requestsNeedTheSecretTheHostAndTheOrigin() throws IOException {
    String host = "Host: " + visitor.root.getAuthority();
    URI key = visitor.root.resolve("key?key=app/a");
    URI delete = visitor.root.resolve("delete");
    String form = "key=app/a&base=" + client.get("app/a").entry().modIndex();
    List<String> refused =
        List.of(
            send(key.resolve("/"), null, host),
            send(key.resolve("/key?key=app/a"), null, host),
            send(key.resolve("/" + "0".repeat(32) + "/key?key=app/a"), null, host),
            send(key.resolve("/?token="), null, host),
            send(URI.create(visitor.links.get(0)), null, host),
            send(URI.create(visitor.links.get(1)), null, "Host: other.example"),
            send(key, null, "Host: other.example:" + key.getPort()),
            send(key, null, "Accept: */*"),
            send(key, null, host, "Origin: http://other.example"),
            send(delete, form, host),
            send(delete, form, host, "Origin: null"),
            send(delete, form, host, "Origin: http://127.0.0.1:1"));

    assertThat(refused)
        .allSatisfy(response ->
            assertThat(response)
                .startsWith("HTTP/1.1 403")
                .doesNotContain("app/a", key.getPath().substring(1, 33)));
    assertThat(send(key, null, host)).contains(">\nvisible", "no-store", "default-src 'none'");
    // A second browser uses the link that was printed when the first one was used.
    assertThat(visitor.get(visitor.links.get(1)).rows()).containsExactly("app/");
    assertThat(send(delete, form, host, "Origin: " + visitor.origin())).startsWith("HTTP/1.1 303");
    assertThat(client.get("app/a").found()).isFalse();
  }

  private static Cli cli(KvCluster cluster, ByteArrayOutputStream output) {
    PrintStream out = new PrintStream(output, true, UTF_8);
    return new Cli(
        new Terminal(
            out,
            out,
            InputStream.nullInputStream(),
            Map.of("KV_ENDPOINTS", cluster.endpoint(1), "KV_TIMEOUT", "1m"),
            () -> false));
  }

  @Test
  @Tag("long")
  void theCommandWarnsIfTheClusterIsDown() throws InterruptedException {
    KvCluster cluster = KvCluster.start(1);
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    Thread command = new Thread(() -> cli(cluster, output).run("ui"));
    try (cluster) {
      cluster.kill(1);
      command.start();
      String warning = "warning: no node responds at " + cluster.endpoint(1);
      await().atMost(Visitor.PATIENCE).until(() -> output.toString(UTF_8).contains(warning));
    } finally {
      command.interrupt();
      command.join();
    }
  }

  @Test
  void theCommandPrintsALinkAndServesUntilItIsInterrupted() throws Exception {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    Cli cli = cli(CLUSTER.cluster(), output);
    Thread command = new Thread(() -> cli.run("ui", "--read-only"));
    command.start();
    try {
      await().atMost(Visitor.PATIENCE).until(() -> output.toString(UTF_8).contains("Ctrl-C"));
      URI link = URI.create(Visitor.matches("Key browser: (.*)", output.toString(UTF_8)).get(0));
      String host = "Host: " + link.getAuthority();
      URI root = link.resolve(Visitor.matches("Location: (.*)\r", send(link, null, host)).get(0));

      assertThat(send(root, null, host)).contains(">app/<", ">Read-only<");
      assertThat(cli.run("ui", "--http-port", "" + link.getPort())).isEqualTo(ExitCode.USAGE);
      assertThat(output.toString(UTF_8)).contains("cannot listen on " + link.getAuthority());
    } finally {
      command.interrupt();
      command.join();
    }
  }

  @Test
  void malformedAndOversizedRequestsGetAnError() {
    assertThat(visitor.get("key").text()).contains("The key is empty");
    assertThat(visitor.get("history?before=x").text()).contains("must be a number");
    assertThat(visitor.get("go?to=%5Cq").text()).contains("Invalid escape");
    assertThat(visitor.get("nothing").status).isEqualTo(404);
    assertThat(visitor.post("delete", "key=%4").status).isEqualTo(400);
    assertThat(visitor.post("plan", "to=" + "1".repeat(512 << 10)).text())
        .contains("request is larger");
  }

  @Test
  void aReadOnlyBrowserRefusesEveryWrite() throws IOException {
    try (Visitor reader = new Visitor(client, "", true)) {
      long index = client.get("app/a").entry().modIndex();
      String digest =
          visitor
              .get("edit?key=app/a")
              .press("Preview", "value", "x")
              .all("\"previewed\" value=\"(\\w+)")
              .get(0);
      String form =
          "key=app/a&format=TEXT&value=x&save=1&delete=1&base=" + index + "&previewed=" + digest;

      for (String action : List.of("edit", "delete", "plan", "apply")) {
        assertThat(reader.post(action, form).text()).contains("--read-only");
      }
      for (String page : List.of("", "key", "history", "edit", "delete", "revert")) {
        assertThat(reader.get("./" + page + "?key=app/a&" + form).html)
            .contains("app/")
            .doesNotContain("<form", "href=\"edit");
      }
      assertThat(client.get("app/a").entry().modIndex()).isEqualTo(index);
      assertThat(visitor.post("edit", form).text()).contains("Saved");
    }
  }
}
