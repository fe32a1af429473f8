package raftkv.cli.load;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.KeyRange;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.client.Lock;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.client.WriteOptions;
import raftkv.testing.KvCluster;

/** The files that export writes from a real node, and what they do when they are read back. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "export --to is refused")
class ExportFilesTest {
  private static final byte[] KEY = {0, -1, '\r', '\n'};
  private static final CallFixture CLI = new CallFixture();
  private static KvCluster cluster;

  @TempDir private Path parent;
  private Path folder;

  @BeforeAll
  static void start() {
    cluster = KvCluster.start(1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
    CLI.close();
  }

  @BeforeEach
  void reset() {
    folder = parent.resolve("conf");
    cluster.client().deleteRange(KeyRange.all());
    cluster.client().put("web/app.conf", "\ufeffport 80\r\n");
    cluster.client().put("web/empty", "");
    cluster.client().put("web/tls/key", KvValue.of(KEY), WriteOptions.DEFAULT);
  }

  @Test
  void filesHaveTheExactBytesAndSyncBackWithoutAChange() throws IOException {
    cluster.client().put("web/bytes", KvValue.of(new byte[] {'a'}), WriteOptions.DEFAULT);
    try (Lock lock = cluster.client().lock("web/deploy")) {
      List<KvEntry> before = stored();
      export(ExitCode.DONE);

      assertThat(folder.resolve("app.conf")).hasContent("\ufeffport 80\r\n");
      assertThat(folder.resolve("empty")).isEmptyFile();
      assertThat(folder.resolve("tls/key")).hasBinaryContent(KEY);
      assertThat(folder.resolve("deploy")).as(lock.key()).doesNotExist();
      run(ExitCode.DONE, "sync web/ --yes --from", folder);
      assertThat(stored()).isEqualTo(before);
    }
  }

  @Test
  void dotFilesAreExportedSyncedBackAndRemoved() throws IOException {
    List<String> names = List.of(".htpasswd", ".gitignore", ".well-known/a", "tls/.b");
    names.forEach(name -> cluster.client().put("web/" + name, name));
    List<KvEntry> before = stored();

    export(ExitCode.DONE);

    names.forEach(name -> assertThat(folder.resolve(name)).hasContent(name));
    Files.writeString(folder.resolve(".env"), "someone else's");
    for (String options : List.of("--yes", "--yes --dot-files keep")) {
      assertThat(run(ExitCode.DONE, "sync web/ " + options + " --from", folder).err())
          .containsOnlyOnce("skipped")
          .contains("'.env'");
    }
    assertThat(stored()).isEqualTo(before);

    run(ExitCode.DONE, "sync web/ --yes --dot-files skip --from", folder);
    export(ExitCode.DONE);
    assertThat(names)
        .noneMatch(name -> Files.exists(folder.resolve(name), LinkOption.NOFOLLOW_LINKS));
  }

  @Test
  void dotFileThatIsAddedToACopyWithoutLinksIsSynced() throws IOException {
    cluster.client().put("web/.exported", "1");
    export(ExitCode.DONE);
    Path copy = parent.resolve("copy");
    try (Stream<Path> files = Files.walk(folder, FileVisitOption.FOLLOW_LINKS)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(folder.relativize(file)));
      }
    }
    run(ExitCode.DONE, "sync web/ --check --from", copy);
    Files.writeString(copy.resolve(".htpasswd"), "added");

    assertThat(run(ExitCode.USAGE, "sync web/ --yes --from", copy).err()).contains("'.htpasswd'");
    run(ExitCode.DONE, "sync web/ --yes --dot-files keep --from", copy);

    assertThat(stored()).map(KvEntry::key).contains("web/.exported", "web/.htpasswd");
  }

  @Test
  void loadMakesALeasedKeyPermanentOnlyIfForced() throws IOException {
    run(ExitCode.DONE, "put web/token secret --ttl 1h");
    List<KvEntry> before = stored();
    Path file =
        Files.writeString(parent.resolve("export"), run(ExitCode.DONE, "export web/").out());

    for (String load :
        List.of("load", "load --dry-run", "load --add-prefix a/", "put --from-file")) {
      assertThat(run(ExitCode.USAGE, load, file).err()).contains("never expire", "--force");
    }
    assertThat(run(ExitCode.DONE, "load --dry-run --force", file).out())
        .contains("update\tweb/token", "1 to update");
    run(ExitCode.DONE, "sync web/ --yes --from", file);
    run(ExitCode.DONE, "revert --prefix web/ --dry-run --from", file);
    assertThat(stored()).isEqualTo(before);

    run(ExitCode.DONE, "load --force", file);
    assertThat(stored()).hasSameSizeAs(before).allMatch(entry -> entry.leaseId() == 0);
  }

  @Test
  void hiddenFileOfOthersStaysAndStopsAKeyWithItsName() throws IOException {
    export(ExitCode.DONE);
    Path foreign = Files.writeString(folder.resolve(".htpasswd"), "mine");
    cluster.client().put("web/empty", "no more");
    export(ExitCode.DONE);
    cluster.client().put("web/.htpasswd", "theirs");

    assertThat(export(ExitCode.USAGE).err()).contains(".htpasswd is not from an export");
    assertThat(foreign).hasContent("mine");
  }

  @Test
  void keyWithATtlIsAFileAndKeepsItsTtl() {
    run(ExitCode.DONE, "put web/token secret --ttl 1h");
    List<KvEntry> before = stored();

    export(ExitCode.DONE);
    run(ExitCode.NOT_MET, "sync web/ --yes --from", folder);

    assertThat(folder.resolve("token")).hasContent("secret");
    assertThat(stored()).isEqualTo(before);
  }

  @Test
  void noExportMakesALockPermanent() throws IOException {
    Path file = parent.resolve("export");
    try (Lock lock = cluster.client().lock("web/tls/deploy")) {
      cluster.client().delete("web/tls/key");
      Files.writeString(file, run(ExitCode.DONE, "export web/").out());

      assertThat(file).content().containsOnlyOnce(lock.key()).contains("\\{leased}" + lock.key());
      assertThat(run(ExitCode.DONE, "export web/ --format json").out()).doesNotContain("deploy");
      run(ExitCode.DONE, "load", file);
    }
    run(ExitCode.DONE, "load", file);

    assertThat(stored()).map(KvEntry::key).containsExactly("web/app.conf", "web/empty");
  }

  @Test
  void sameStateChangesNothing() throws IOException {
    export(ExitCode.DONE);
    Map<Path, Object> before = inodes();

    assertThat(export(ExitCode.DONE).err()).contains("3 files unchanged");
    assertThat(inodes()).isEqualTo(before);
  }

  @Test
  void filesFollowTheFoldersModeAndOwner() throws IOException {
    export(ExitCode.DONE);
    assertThat(modes()).containsExactly("rwx------", "rwx------", "rw-------");

    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-x---"));
    export(ExitCode.DONE);
    assertThat(modes()).containsExactly("rwxr-x---", "rwxr-x---", "rw-r-----");

    // Only root may give files away.
    if (Files.getAttribute(folder, "unix:uid").equals(0)) {
      for (String id : List.of("unix:uid", "unix:gid")) {
        Files.setAttribute(folder, id, 4711);
        export(ExitCode.DONE);
        for (String path : List.of("..data", "tls", "tls/key")) {
          assertThat(Files.getAttribute(folder.resolve(path), id)).isEqualTo(4711);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "web/,          a segment is empty",
    "web/a/,        a segment is empty",
    "web//a,        a segment is empty",
    "web/./a,       a segment is empty",
    "web/a/.,       a segment is empty",
    "web/.git,      .git",
    "web/a/.GIT/b,  .git",
    "web/a/../../b, a segment is empty",
    "web/..data,    a segment is empty",
    "web/a\\x00,    must be text",
    "web/a\\xff,    must be text",
    "web/tls,       both a file and a folder",
    "web/empty/a/b, both a file and a folder",
  })
  void keyThatCannotBeAFileIsRefused(String key, String cause) throws IOException {
    export(ExitCode.DONE);
    Map<Path, Object> before = inodes();
    run(ExitCode.DONE, "put --escape-keys " + key + " v");

    assertThat(export(ExitCode.USAGE).err()).contains(cause);
    assertThat(inodes().keySet()).isEqualTo(before.keySet());
  }

  @Test
  void moreThanSyncCanReadIsRefused() {
    for (int i = 0; i < 17; i++) {
      cluster.client().put("web/large" + i, "v".repeat(1_000_000));
    }
    assertThat(export(ExitCode.USAGE).err()).contains("at most");
  }

  @Test
  void filesStayIfNoKeyIsLeftOrOneCannotBeWritten() {
    export(ExitCode.DONE);
    cluster.client().put("web/" + "n".repeat(300), "too long for a name");
    export(ExitCode.UNAVAILABLE);
    cluster.client().deleteRange(KeyRange.all());
    export(ExitCode.NOT_MET);

    assertThat(folder.resolve("tls/key")).hasBinaryContent(KEY);
  }

  @Test
  void filesOfOthersAreNeverReplaced() throws IOException {
    Path foreign = Files.writeString(Files.createDirectory(folder).resolve("app.conf"), "mine");
    assertThat(export(ExitCode.USAGE).err()).contains("new or empty folder");
    assertThat(inodes()).containsOnlyKeys(folder, foreign);
    run(ExitCode.USAGE, "export web/ --to", foreign);

    Files.delete(foreign);
    export(ExitCode.DONE);
    Files.delete(foreign);
    Files.writeString(foreign, "mine");
    assertThat(export(ExitCode.USAGE).err()).contains("app.conf is not from an export");
    assertThat(foreign).hasContent("mine");
  }

  @Test
  void wrongOptionsCreateNoFolder() {
    run(ExitCode.USAGE, "export web --to", folder);
    run(ExitCode.USAGE, "export web/ --format json --to", folder);
    assertThat(folder).doesNotExist();
  }

  private List<String> modes() throws IOException {
    Map<String, String> modes = new TreeMap<>();
    for (String path : List.of("", "tls", "tls/key")) {
      var mode = Files.getPosixFilePermissions(folder.resolve(path));
      modes.put(path, PosixFilePermissions.toString(mode));
    }
    return List.copyOf(modes.values());
  }

  private Map<Path, Object> inodes() throws IOException {
    Map<Path, Object> inodes = new TreeMap<>();
    try (Stream<Path> all = Files.walk(folder)) {
      for (Path path : all.toList()) {
        inodes.put(path, Files.readAttributes(path, "unix:ino,ctime", LinkOption.NOFOLLOW_LINKS));
      }
    }
    return inodes;
  }

  private static List<KvEntry> stored() {
    return cluster.client().list(PageRequest.of("web/"), ReadMode.LINEARIZABLE).entries();
  }

  private Call export(int code) {
    return run(code, "export web/ --to", folder);
  }

  private static Call run(int code, String command, Path... paths) {
    Call call = call(command, paths);
    assertThat(call.code()).as(call.err()).isEqualTo(code);
    return call;
  }

  private static Call call(String command, Path... paths) {
    Stream<String> words =
        Stream.concat(Stream.of(command.split(" ")), Stream.of(paths).map(Path::toString));
    return CLI.call(Map.of("KV_ENDPOINTS", cluster.endpoint(1)), words.toArray(String[]::new));
  }
}
