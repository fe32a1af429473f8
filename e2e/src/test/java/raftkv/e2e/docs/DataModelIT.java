package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Runs the examples of the data model page in their order. */
@Tag("long")
@Timeout(600)
final class DataModelIT extends ExamplesFixture {
  @Test
  void examples() throws IOException {
    addresses.useSingleNode();
    shell.start("kv-server --id 1 --port 9001").awaitReady();

    shell.replay(block("data-model#keys-and-prefixes"));
    shell.replay(block("data-model#version-create-index-and-mod-index"));
    shell.replay(block("data-model#history-and-compaction"));

    shell.replay(block("data-model#transactions"));
    shell.run(block("data-model#transactions/2"));
    assertThat(modIndex("app/db/host")).isEqualTo(modIndex("app/db/user"));

    assertThat(shell.run(block("data-model#leases-and-ttls"))).contains("keys deleted: 2");
    shell.replay(block("data-model#locks-and-fencing-tokens"));
    shell.replay(block("data-model#watches"));
    String written = "--min-index " + modIndex("app/db/user");
    shell.replay(block("data-model#consistency").with("--min-index 8", written));
    shell.replay(block("data-model#exactly-once-writes"));
  }

  private String modIndex(String key) {
    return Long.toString(Objects.requireNonNull(client().get(key).entry()).modIndex());
  }
}
