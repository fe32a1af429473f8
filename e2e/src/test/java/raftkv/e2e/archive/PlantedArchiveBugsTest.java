package raftkv.e2e.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.e2e.cluster.Installation;

/** Compiles the product with one mistake at a time, and requires that {@link Weeks} finds it. */
@Tag("long")
@Tag("release")
class PlantedArchiveBugsTest {
  private static final int MAX_SEEDS = 20;
  private static final String BACKUP = "kv-cli/src/main/java/raftkv/cli/backup/";
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  @TempDir(factory = ArchiveWeeksTest.InMemory.class)
  Path directory;

  enum Bug {
    RETENTION_COUNTS_BASES(
        BACKUP + "Retention.java",
        "Math.min(interval, lifeMillis(chains, i))",
        "interval",
        "promise: lost"),
    TRUSTS_A_MEMBERS_CLOCK(
        BACKUP + "MarkCheck.java",
        "return new Mark(mark.index(), mark.stateHash(), 0);",
        "return mark;",
        "state: got index"),
    GUESSES_THE_CLUSTER(
        "kv-server/src/main/java/raftkv/admin/restore/ArchiveReader.java",
        "List<String> ids = archive.clusterIds();",
        "List<String> ids = archive.clusterIds(); if (cluster == null && ids.size() > 1) {"
            + " archive = Archive.survey(directory, ids.get(0), suspects); return; }",
        "state: got an earlier cluster"),
    NEVER_READS_FILES_AGAIN(
        BACKUP + "ArchiveUpkeep.java",
        "writer.verify(name);",
        "if (name.isEmpty()) writer.verify(name);",
        "status:"),
    AN_UNKNOWN_HASH_MATCHES(
        BACKUP + "HistoryCheck.java",
        "Verdict.of(sent.startsWith(end.entries()))",
        "Verdict.SAME",
        "status: the archive continues"),
    A_SECOND_RESTORE_REPEATS_INDEXES(
        "kv-server/src/main/java/raftkv/admin/restore/UsedIndexes.java",
        "names.removeIf(name -> !name.matches(RECORD));",
        "names.clear();",
        "copy: indexes repeat"),
    DELETES_BEFORE_THE_UPLOAD(
        BACKUP + "OffSiteCopy.java",
        "boolean isComplete = true;",
        "boolean isComplete = true; archive.log().forEach(each -> confirmedNanos.put(each.name(),"
            + " clock.nanos() - ArchiveUpkeep.GRACE.toNanos())); deleteReplaced(archive);",
        "copy: lost"),
    MIRRORS_AN_EMPTIED_DIRECTORY(
        BACKUP + "OffSiteCopy.java",
        "isComplete && upkeep.coversPeriod(archive)",
        "isComplete",
        "copy: lost"),
    A_REPEATED_RESTORE_TRUSTS_ITS_RECEIPT(
        "kv-server/src/main/java/raftkv/admin/restore/RestoreTool.java",
        "repeated != null && hasReplacedSource(options, directory)",
        "repeated != null",
        "invariant:"),
    TRUSTS_THE_NAMES_IN_THE_BUCKET(
        BACKUP + "BucketSurvey.java",
        "history.compare(directory, object, objects, local.run())",
        "Verdict.SAME",
        "invariant:"),
    FORGETS_A_REFUSAL_AT_A_RESTART(
        BACKUP + "BucketHistory.java",
        "Files.exists(refusalPath(directory))",
        "different != null",
        "copy: it mixes two histories after a restart"),
    LISTS_THE_BUCKET_ONLY_ONCE_AN_HOUR(
        BACKUP + "BucketSurvey.java",
        "Contents found = list(directory, local);",
        "if (fullNanos != null && clock.nanos() - fullNanos < FULL_INTERVAL.toNanos()) {"
            + " listedNanos = startNanos; isListingFailing = false; return INTERVAL; }"
            + " Contents found = list(directory, local);",
        "invariant:"),
    ORDERS_BACKUPS_BY_THE_CLIENTS_CLOCK(
        "kv-shared/src/main/java/raftkv/bucket/SingleBackup.java",
        "Comparator.comparingLong(SingleBackup::index)",
        "Comparator.comparing(SingleBackup::name)",
        "copy: lost kv-backup"),
    FORGETS_A_SILENT_COPY(
        "kv-server/src/main/java/raftkv/monitoring/health/BackupStatus.java",
        "return copies.shown();",
        "BackupCopies.Copy shown = copies.shown(); return shown == null"
            + " || archive.reportedMillis > shown.reportedMillis() + 20_000 ? null : shown;",
        "status: the copy has ended in silence"),
    SETS_ASIDE_WITHOUT_AN_UPLOAD(
        BACKUP + "Archiver.java",
        "copy == null || !copy.pollFinishing()",
        "found != null",
        "copy: set aside"),
    SETS_ASIDE_WITHOUT_A_WARNING(
        BACKUP + "OffSiteCopy.java", "if (last != 0) {", "if (last < 0) {", "copy: set aside");

    final String file;
    final String before;
    final String after;
    final String failure;

    Bug(String file, String before, String after, String failure) {
      this.file = file;
      this.before = before;
      this.after = after;
      this.failure = failure;
    }
  }

  @ParameterizedTest
  @EnumSource
  void isFound(Bug bug) throws Exception {
    List<String> failures = new ArrayList<>();
    try (URLClassLoader product = productWith(bug)) {
      Method run =
          product.loadClass(Weeks.class.getName()).getMethod("run", long.class, Path.class);
      for (long seed = 1; seed <= MAX_SEEDS; seed++) {
        try {
          run.invoke(null, seed, Files.createDirectory(directory.resolve("seed" + seed)));
        } catch (InvocationTargetException failed) {
          failures.add(String.valueOf(failed.getCause().getMessage()));
        }
        if (failures.stream().anyMatch(failure -> failure.startsWith(bug.failure))) {
          break;
        }
      }
    }
    assertThat(failures).anyMatch(failure -> failure.startsWith(bug.failure));
  }

  private URLClassLoader productWith(Bug bug) throws IOException {
    Path original = Installation.home().resolve(bug.file);
    String source = Files.readString(original);
    assertThat(source).containsOnlyOnce(bug.before);
    Path changed = directory.resolve(original.getFileName());
    Files.writeString(changed, source.replace(bug.before, bug.after));
    Path classes = Files.createDirectory(directory.resolve("classes"));
    String[] options = {
      "-proc:none", "-cp", CLASS_PATH, "-d", classes.toString(), changed.toString()
    };
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, options)).isZero();
    List<URL> places = new ArrayList<>(List.of(classes.toUri().toURL()));
    for (String entry : CLASS_PATH.split(File.pathSeparator, -1)) {
      places.add(Path.of(entry).toUri().toURL());
    }
    return new URLClassLoader(places.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }
}
