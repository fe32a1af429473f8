package raftkv.admin.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import raftkv.admin.Tools;
import raftkv.errors.ExitCode;
import raftkv.server.OptionParser;

/** Runs {@code restore --dry-run}, and has the server's parser accept every printed file. */
abstract class DryRunFixture {
  @TempDir Path directory;

  record Run(ExitCode code, String out, String err) {
    List<String> options() {
      return out.lines().filter(line -> !line.isEmpty() && !line.startsWith("#")).toList();
    }

    /** The text under a heading, on one line. */
    String section(String title) {
      String rest = out.substring(out.indexOf("### " + title));
      return rest.split("\n\n", 2)[0].replaceAll("\n# +", " ");
    }
  }

  static String member(String name, String peerUrl, String clientUrl) {
    return "{'name':'%s','peerURLs':['%s'],'clientURLs':['%s']}"
        .formatted(name, peerUrl, clientUrl);
  }

  /** One member with etcd's defaults. */
  static DatabaseBuilder single() {
    return new DatabaseBuilder()
        .member(member("default", "http://localhost:2380", "http://localhost:2379"));
  }

  /** The members a, b and c in another order, with a network for peers and one for clients. */
  static DatabaseBuilder three() {
    return new DatabaseBuilder()
        .member(member("c", "http://10.0.0.3:2380", "http://kv3:2379"))
        .member(member("a", "http://10.0.0.1:2380", "http://kv1:2379"))
        .member(member("b", "http://10.0.0.2:2380", "http://kv2:2379"));
  }

  Run withFlags(DatabaseBuilder etcd, String flags) throws IOException {
    return run(etcd.build(), ("--no-checksum -- " + flags).split(" "));
  }

  Run run(byte[] snapshot, String... options) throws IOException {
    Path file = Files.write(directory.resolve("etcd.db"), snapshot);
    List<String> words = new ArrayList<>(List.of("restore", file.toString(), "--dry-run"));
    words.addAll(List.of(options));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    ExitCode code =
        Tools.run(
            words.toArray(String[]::new),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8));
    Run run = new Run(code, out.toString(UTF_8), err.toString(UTF_8));
    if (code == ExitCode.CLEAN) {
      Path printed = Files.writeString(directory.resolve("kv-server.conf"), run.out);
      String[] start = {"--config", printed.toString()};
      assertThat(OptionParser.parse(start, Map.of(), "test"))
          .isInstanceOf(OptionParser.Serve.class);
    }
    return run;
  }
}
