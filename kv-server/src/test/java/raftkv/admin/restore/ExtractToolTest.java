package raftkv.admin.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.admin.restore.OldCluster.bytes;
import static raftkv.errors.ExitCode.CLEAN;
import static raftkv.errors.ExitCode.DAMAGED;
import static raftkv.errors.ExitCode.UNAVAILABLE;
import static raftkv.errors.ExitCode.USAGE;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.admin.Tools;
import raftkv.raft.Bytes;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/** {@code extract} from a backup and from an archive. */
final class ExtractToolTest extends ArchiveFixture {
  @Test
  void backupAndArchiveGiveTheSameExportWithoutLeasedKeys() throws IOException {
    old.put("app/large", LARGE);
    old.archiveBase(archive);
    old.put("app", "outside");
    old.put("app/a b", " größer\n");
    old.put("app/lock", LARGE, 7);
    old.apply(new Put(null, bytes("app/bytes"), KvValue.bytes(new byte[] {'x', -1})));
    old.apply(new Put(null, Bytes.wrap(new byte[] {'a', 'p', 'p', '/', -1}), KvValue.text("")));
    long index = old.put("app0", "outside");
    Path backup = old.backUpTo(temporary.resolve("backup"));
    old.put("app/large", "too late");
    old.archiveLog(archive);

    for (ToolRun run :
        List.of(
            ToolRun.of("extract", backup, "--prefix", "app/"),
            ToolRun.of("extract", archive, "--prefix", "app/", "--until", index))) {
      assertThat(run.expect(CLEAN).out().lines())
          .containsExactly(
              "\\{export}",
              "\\{prefix}app/",
              "app/a\\sb\t\\sgrößer\\n",
              "app/bytes\t\\{bytes}x\\xff",
              "app/large\t" + LARGE,
              "\\{leased}app/lock",
              "app/\\xff\t",
              "\\{end}");
      assertThat(run.err())
          .contains("4 entries extracted, as of index " + index, "or TTL:\n  app/lock\n");
    }
    assertThat(ToolRun.of("extract", archive, "--prefix=").out()).contains("too late", "app0\t");
  }

  @Test
  void noKeyLooksLikeAComment() throws IOException {
    for (String key : List.of("#a", "//a", "/a", ";a")) {
      old.put(key, "v");
    }
    Path backup = old.backUpTo(temporary.resolve("backup"));

    assertThat(ToolRun.of("extract", backup, "--prefix=").expect(CLEAN).out().lines())
        .containsSequence("\\x23a\tv", "\\x2f/a\tv", "/a\tv", "\\x3ba\tv");
  }

  @Test
  void aFailedRunLacksTheLastLine() throws IOException {
    old.archiveBase(archive);
    old.put("a", LARGE);
    flipABit(old.archiveLog(archive));
    Path backup = old.backUpTo(temporary.resolve("backup"));
    flipABit(backup);

    assertThat(
            List.of(
                ToolRun.of("extract", backup, "--prefix=a").expect(DAMAGED),
                ToolRun.of("extract", archive, "--prefix=a").expect(DAMAGED),
                ToolRun.of("extract", archive).expect(USAGE),
                ToolRun.of("extract", backup, "--prefix=a", "--until=2").expect(USAGE),
                ToolRun.of("extract", temporary, "--prefix=a").expect(USAGE)))
        .allSatisfy(
            run -> assertThat(run.out()).startsWith("\\{export}\n").doesNotContain("{end}"));
  }

  @Test
  void anOutputThatFailsHalfWayIsAnError() throws IOException {
    old.put("a", LARGE);
    String[] words = {"extract", old.backUpTo(temporary.resolve("b")).toString(), "--prefix=a"};
    OutputStream small =
        new OutputStream() {
          private int room = 100;

          @Override
          public void write(int one) throws IOException {
            if (--room < 0) {
              throw new IOException("No space left on device");
            }
          }
        };
    ByteArrayOutputStream err = new ByteArrayOutputStream();

    assertThat(Tools.run(words, print(small), print(err))).isEqualTo(UNAVAILABLE);
    assertThat(err.toString(StandardCharsets.UTF_8)).contains("cannot write the output");
  }

  private static PrintStream print(OutputStream to) {
    return new PrintStream(to, true, StandardCharsets.UTF_8);
  }
}
