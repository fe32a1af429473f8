package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.net.NodeMemory;
import raftkv.storage.wal.WalConfig;

final class DiagnosticTextsTest {
  @TempDir Path directory;

  @Test
  void theDiagnosisHasNoKeysOfSlowRequestsEvenInALineThatIsCut() throws IOException {
    String line = "slow requests: keys=1 request_bytes=1 response_bytes=2";
    String longKey = "k".repeat(RecentLog.MAX_BYTES);
    Files.writeString(
        directory.resolve(LogSetup.FILE),
        line + " key=\"" + longKey + "\"\n" + line + " prefix=\"secret/\"\n");

    assertThat(texts()).containsEntry("node.log", line + "\n");
  }

  @Test
  void theDiagnosisHasNoAuditEventsThatAFullDiskSentToTheLog() throws IOException {
    List<String> warnings = new ArrayList<>();
    new AuditFile(directory.resolve("missing"), AuditFile.MAX_BYTES, warnings::add)
        .append("{\"event\":\"delete\",\"ranges\":[{\"key\":\"secret): {\"}]}");
    warnings.add("the next line");
    Files.write(directory.resolve(LogSetup.FILE), warnings);

    assertThat(texts().get("node.log"))
        .contains("cannot write to audit.log", "the next line")
        .doesNotContain("secret");
  }

  private Map<String, String> texts() {
    String[] words = {"--id=1", "--port=9001", "--data-dir=" + directory};
    ServerConfig config =
        ((OptionParser.Serve) OptionParser.parse(words, Map.of(), "test")).config();
    Server.Dependencies dependencies =
        new Server.Dependencies(
            "test", 1, failure -> {}, () -> 0, NodeMemory.ofThisProcess(), WalConfig.DEFAULT);
    CompletableFuture<Map<String, String>> texts = new CompletableFuture<>();
    new DiagnosticTexts(config, dependencies, () -> "").collect(texts::complete);
    return texts.join();
  }
}
