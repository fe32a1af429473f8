package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Waiting;

/** Follows the recipe that purges a secret, and searches all files for it. */
@Tag("long")
@Timeout(600)
@Tag("release")
final class PurgeIT extends ExamplesFixture {
  private static final String RECIPE = "recovery#purge-a-leaked-secret";
  private static final String SECRET = "correct-horse-battery-staple";
  private static final String ARCHIVE = "/var/backups/kv-archive";

  @Test
  void noFileKeepsTheSecret() throws IOException {
    shell.install("grep", "rm");
    Block start = block("install#start-a-cluster").alternatives(3).get(1);
    Block follow = block("backup#continuous-backup").with(ARCHIVE, "archive");
    List<Job> nodes = startThree(start);
    Job archiver = shell.start(follow);
    archiver.awaitOutput("restorable");
    leak();
    assertThat(shell.run("kv-cli history app/password --diff")).contains(SECRET);

    shell.run(block(RECIPE));
    assertThat(shell.run("kv-cli history app/password --diff")).doesNotContain(SECRET);
    shell.run(block(RECIPE + "/2"));
    assertThat(filesWithSecret()).contains(".wal", ".snap", "archive/", "purge.backup");
    archiver.stop();
    nodes.forEach(Job::stop);
    for (int id = 1; id <= 3; id++) {
      shell.run(block(RECIPE + "/3").with("WORD", "purged").onNode(id));
    }
    startThree(start);
    // The members share this machine.
    shell.run(
        block(RECIPE + "/4").with(ARCHIVE, "archive").with("data/node1.old", "data/node?.old"));
    shell.start(follow).awaitOutput("restorable");

    assertThat(filesWithSecret()).isEmpty();
    assertThat(shell.run("kv-cli get app/other")).isEqualTo("kept\n");
  }

  /** As a small value, as a large one, and in the stored response to a delete. */
  private void leak() throws IOException {
    client().put("app/other", "kept");
    client().put("app/password", SECRET);
    // The next write of the same client would release the response.
    try (KvClient once = KvClient.connect(config())) {
      once.delete("app/password");
    }
    long last = client().put("app/password", SECRET + "!".repeat(600)).modIndex();
    shell.run("kv-cli snapshot");
    Waiting.eventually("the archive has index " + last)
        .until(() ->
            client().cluster().status(0, Job.PATIENCE).join().getBackups().getArchiveIndex()
                >= last);
  }

  /** The shell keeps the test's own output in {@code output}. Exit code 1 means no match. */
  private String filesWithSecret() throws IOException {
    return shell.run("grep -rlF --exclude-dir=output " + SECRET + " . || [ $? = 1 ]");
  }
}
