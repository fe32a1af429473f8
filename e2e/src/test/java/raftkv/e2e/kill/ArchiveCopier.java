package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.Waiting;

/**
 * Copies an archive again and again while it is written: with rclone as in the manual, or file by
 * file if rclone is not on the PATH.
 */
final class ArchiveCopier implements AutoCloseable {
  static final boolean HAS_RCLONE =
      Stream.of(System.getenv("PATH").split(File.pathSeparator))
          .anyMatch(directory -> Files.isExecutable(Path.of(directory, "rclone")));

  private final Path archive;
  private final Path copy;
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final CompletableFuture<Void> failure = new CompletableFuture<>();
  private final AtomicInteger passes = new AtomicInteger();

  ArchiveCopier(Path archive, Path copy) throws IOException {
    this.archive = archive;
    this.copy = Files.createDirectory(copy);
    var _ = thread.scheduleWithFixedDelay(this::copyOnce, 0, 1, TimeUnit.SECONDS);
  }

  private void copyOnce() {
    try {
      if (HAS_RCLONE) {
        copyWithRclone();
      } else {
        copyFiles();
      }
      passes.incrementAndGet();
    } catch (RuntimeException | AssertionError failed) {
      failure.completeExceptionally(failed);
    }
  }

  private void copyWithRclone() {
    List<String> command =
        List.of(
            "rclone",
            "copy",
            "--size-only",
            "--use-server-modtime",
            "--order-by=modtime",
            "--include=/*.{seg,snap}",
            archive.toString(),
            copy.toString());
    Program rclone =
        Program.run(copy, Map.of("RCLONE_CONFIG", "/dev/null"), Waiting.PATIENCE, command);
    assertThat(rclone.exitCode()).as(rclone.err()).isZero();
  }

  private void copyFiles() {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(archive, "*.{snap,seg}")) {
      for (Path file : files) {
        copyIfNew(file);
      }
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private void copyIfNew(Path file) throws IOException {
    Path target = copy.resolve(file.getFileName());
    try {
      if (!Files.exists(target)) {
        Files.copy(file, target);
      }
    } catch (NoSuchFileException merged) {
      // The next pass finds the segment that replaced it.
    }
  }

  /** Makes one more copy and stops. Fails if any pass has. Returns the number of passes. */
  int finish() {
    CompletableFuture.runAsync(this::copyOnce, thread).thenRun(thread::shutdown).join();
    close();
    failure.getNow(null);
    return passes.get();
  }

  @Override
  public void close() {
    thread.shutdown();
    Waiting.eventually("the last copy").until(thread::isTerminated);
  }
}
