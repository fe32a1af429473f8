package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Waiting;

/** Follows the manual to the author of a change, on three nodes without users. */
@Tag("long")
@Timeout(300)
final class AuthorIT extends ExamplesFixture {
  /** Far more than one connection gets lines for. */
  private static final int BUSY_WRITES = 500;

  private final AtomicInteger writes = new AtomicInteger();

  @Test
  void deployIsFoundBesideABusyWriter() throws Exception {
    shell.install("grep");
    Block start = again("install#start-a-cluster").alternatives(3).get(1);
    startThree(start.with("kv-server", "kv-server --audit-prefix prod/"));
    // Both clients use one follower, which forwards their writes.
    var status = client().cluster().status(0, Job.PATIENCE).join();
    int follower = status.getHeader().getLeaderId() == 1 ? 2 : 1;
    String endpoint = addresses.founders().get(follower - 1);
    Files.writeString(directory.resolve("prod.yaml"), "host: db1\nport: 5432\n");

    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    try (KvClient busy =
        KvClient.connect(ClientConfig.of(List.of(endpoint)).withTimeout(Job.PATIENCE))) {
      var _ = timer.scheduleAtFixedRate(() -> write(busy), 0, 10, TimeUnit.MILLISECONDS);
      Waiting.eventually("the writer has used its budget").until(() -> writes.get() > BUSY_WRITES);
      shell.run("kv-cli --endpoints " + endpoint + " sync prod/db/ --from prod.yaml --yes");
    } finally {
      timer.shutdownNow();
    }

    Block recipe = block("undo#find-the-author");
    String index = shell.run(recipe.only("kv-cli.*")).strip().split("\\s+", 2)[0];
    Path log = directory.resolve("data/node" + follower + "/audit.log");
    Waiting.eventually("the deploy is logged").until(() -> Files.readString(log).contains("db/"));
    Block grep = recipe.only("grep.*").with("INDEX", index);
    String found = shell.run(grep.withText(grep.text().replace("/var/lib/raftkv", "data/node*")));

    assertThat(found).hasLineCount(1).contains("\"key\":\"prod/db/host\",\"keys\":2,");
    assertThat(json(found).get("address").getAsString()).startsWith("127.");
    assertThat(json(found).keySet()).isEqualTo(json(block("users#audit-log/3").text()).keySet());
    assertThat(Files.readAllLines(log)).hasSizeBetween(100, BUSY_WRITES - 100);
  }

  private void write(KvClient busy) {
    busy.put("prod/jobs/" + writes.incrementAndGet(), "running");
  }

  private static JsonObject json(String line) {
    return JsonParser.parseString(line).getAsJsonObject();
  }
}
