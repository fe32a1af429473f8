package raftkv.e2e.year;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.proto.kv.v1.StatusResponse;

/** {@code kv-cli backup --follow} with its defaults, an operator's certificate and moved clocks. */
final class ArchiverProcess {
  private static final Duration BASE_EVERY = Duration.ofDays(1);

  private final Deployment site;
  private final Path archive;
  private final long startMillis = System.currentTimeMillis();
  private final Daemon daemon;

  ArchiverProcess(Deployment site) throws IOException {
    this.site = site;
    this.archive = site.directory.resolve("archive");
    this.daemon =
        site.launch("archiver", site.cli().with("backup", "--follow", archive.toString()));
  }

  long pid() {
    return daemon.pid();
  }

  /** Waits until the cluster knows that the archive has this index. */
  void awaitIndex(long index) throws IOException {
    NodeProcess node = site.cluster.node(1);
    daemon.await(
        "archives index " + index,
        () -> {
          dateNewFiles();
          StatusResponse status = site.cluster.status(node);
          return status != null && status.getBackups().getArchiveIndex() >= index;
        });
  }

  /**
   * Waits for the base that a jump has made due. The next jump would time out its transfer, and
   * nothing is pruned before there are enough bases, however old they are.
   */
  void awaitCurrentBase() throws IOException {
    daemon.await(
        "takes a base on " + site.clocks,
        () -> {
          dateNewFiles();
          long oldestMillis = movedMillis() - BASE_EVERY.toMillis();
          return files()
              .anyMatch(
                  file -> file.getName().endsWith(".snap") && file.lastModified() > oldestMillis);
        });
  }

  /**
   * Gives new files the time of the moved clocks. The kernel dates them by the real one, and the
   * archiver decides by their age. A base that is dated late only causes an extra base.
   */
  void dateNewFiles() {
    long nowMillis = movedMillis();
    files()
        .filter(file -> file.lastModified() <= System.currentTimeMillis())
        .forEach(file -> file.setLastModified(nowMillis));
  }

  private long movedMillis() {
    return System.currentTimeMillis() + site.clocks.age().toMillis();
  }

  private Stream<File> files() {
    return Stream.of(Objects.requireNonNull(archive.toFile().listFiles()));
  }

  /** Waits until the files from before that age are deleted. */
  void awaitPruned(Duration age) throws IOException {
    daemon.await(
        "deletes the files of the first " + age.toDays() + " days",
        () -> {
          dateNewFiles();
          return files()
              .filter(file -> file.getName().matches(".*\\.(snap|seg)"))
              .allMatch(file -> file.lastModified() > startMillis + age.toMillis());
        });
  }

  /** Stops the archiver, and replays the archive. It must have no gap. */
  void assertRestorable() throws IOException {
    daemon.close();
    String program = Installation.launcher("kv-server").toString();
    String report = site.run(List.of(program, "verify", "--replay", archive.toString()));
    assertThat(report.lines()).filteredOn(line -> line.contains(" restorable ")).hasSize(1);
  }
}
