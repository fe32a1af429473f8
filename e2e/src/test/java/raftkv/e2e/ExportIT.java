package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.client.WriteOptions;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/** Data that is exported from one cluster and loaded into another stays the same, byte for byte. */
@Tag("long")
class ExportIT {
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final Path FULL = Path.of("/dev/full");

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private static Map<String, KvValue> hostile() {
    byte[] bytes = new byte[256];
    StringBuilder characters = new StringBuilder();
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) i;
      characters.append((char) i);
    }
    Map<String, KvValue> entries = new LinkedHashMap<>();
    for (String key : List.of("\ufeff", "# a", " ", "a\tb\nc\r", "C:\\temp", "\\{end}", "a=b")) {
      entries.put(key, KvValue.of(characters + key));
      entries.put("empty " + key, KvValue.of(""));
    }
    entries.put("bytes", KvValue.of(bytes));
    entries.put("bytes that are text", KvValue.of("text\r".getBytes(StandardCharsets.UTF_8)));
    entries.put("no bytes", KvValue.of(new byte[0]));
    entries.put("large", KvValue.of("\\\n".repeat(1 << 19)));
    entries.put("large bytes", KvValue.of(new byte[1 << 20]));
    for (int i = 0; i < 1_100; i++) {
      entries.put("many/" + i, KvValue.of("line " + i + "\r"));
    }
    return entries;
  }

  @Test
  void exportedDataIsEqualAfterLoading() throws IOException {
    Map<String, KvValue> hostile = hostile();
    Path one = Files.createDirectory(directory.resolve("one"));
    Path other = Files.createDirectory(directory.resolve("other"));
    try (Cluster from = Cluster.of(1, one)) {
      from.startAll();
      from.awaitHealthy();
      try (KvClient client = from.connect(LIMIT)) {
        hostile.entrySet().stream()
            .map(e -> client.async().put(e.getKey(), e.getValue(), WriteOptions.DEFAULT))
            .toList()
            .forEach(put -> assertThat(put.join().version()).isEqualTo(1));
      }

      Program export = shell(from, "\"$0\" export > dump");

      assertThat(export.exitCode()).as(export.err()).isZero();
      assertThat(export.err()).contains(hostile.size() + " entries exported, all as of index");
      assumeThat(FULL).exists();
      Program full = shell(from, "\"$0\" export > " + FULL);
      Program left = shell(from, "{ \"$0\" export; echo $? >&2; } | head -c 1");
      assertThat(full.exitCode()).isEqualTo(3);
      assertThat(left.err()).isEqualTo("kv-cli: could not write all of the output\n3\n");
    }
    try (Cluster to = Cluster.of(1, other)) {
      to.startAll();
      to.awaitHealthy();
      Program load = shell(to, "\"$0\" load dump");

      assertThat(load.exitCode()).as(load.err()).isZero();
      try (KvClient client = to.connect(LIMIT)) {
        assertThat(contents(client)).isEqualTo(hostile);
      }
    }
  }

  private static Map<String, KvValue> contents(KvClient client) {
    Map<String, KvValue> contents = new LinkedHashMap<>();
    PageRequest next = PageRequest.of("");
    while (true) {
      ListPage page = client.async().list(next, ReadMode.LINEARIZABLE).join();
      for (KvEntry entry : page.entries()) {
        contents.put(entry.key(), entry.value());
      }
      if (page.nextPageToken().isEmpty()) {
        return contents;
      }
      next = next.after(page);
    }
  }

  private Program shell(Cluster cluster, String script) {
    Map<String, String> environment =
        Map.of("KV_ENDPOINTS", String.join(",", cluster.endpoints()), "KV_TIMEOUT", "50s");
    String launcher = Installation.launcher("kv-cli").toString();
    return Program.run(directory, environment, LIMIT, List.of("sh", "-c", script, launcher));
  }
}
