package raftkv.e2e.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.archive.ArchiveWriter;
import raftkv.cli.backup.Archiver;
import raftkv.cli.backup.ArchiverClock;
import raftkv.cli.backup.CopyTarget;
import raftkv.cli.backup.OffSiteCopy;

/**
 * A cluster and its archiver. Time passes whenever the archiver waits: by a second while clients
 * write, and otherwise by hours.
 */
final class Site implements ArchiverClock, AutoCloseable {
  static final long SECOND = 1_000;
  static final long MINUTE = 60 * SECOND;
  static final long HOUR = 60 * MINUTE;
  static final long DAY = 24 * HOUR;

  private static final long IDLE_TICK = 6 * HOUR;

  /** Virtual times lie far before this, so a later file still has the time of the real clock. */
  private static final long REAL_MILLIS = Instant.parse("2020-01-01T00:00:00Z").toEpochMilli();

  final Path archive;
  final ModelMembers members = new ModelMembers(this);
  final ModelBucket bucket = new ModelBucket(() -> this.now);
  final ModelStatus status = new ModelStatus(this);
  final ByteArrayOutputStream log = new ByteArrayOutputStream();
  ModelCluster cluster = ModelCluster.founded();

  /** The true time. */
  long now = Instant.parse("2001-01-01T00:00:00Z").toEpochMilli();

  /** How far the archiver's clock is ahead. */
  long skewMillis;

  /** How often an archiver has found its cluster restored. */
  int succeeded;

  /** Takes effect when the archiver starts. */
  int mergeFiles;

  boolean hasCopyTo = true;

  private final int keep;
  private @Nullable ArchiveWriter writer;
  private @Nullable Archiver archiver;
  private int writesPerSecond;
  private long endMillis;
  private long values;

  Site(Path archive, int keep, int mergeFiles) {
    this.archive = archive;
    this.keep = keep;
    this.mergeFiles = mergeFiles;
  }

  void startArchiver() throws IOException {
    Archiver.Settings settings =
        new Archiver.Settings(
            keep,
            Duration.ofDays(1),
            Duration.ofHours(1),
            mergeFiles,
            hasCopyTo ? new CopyTarget(bucket.url, bucket) : null,
            false);
    writer = ArchiveWriter.open(archive);
    archiver =
        new Archiver(writer, settings, () -> members, this, new PrintStream(log, true, UTF_8));
    archiver.resume();
  }

  /** Kills the archiver, which loses what it has not written. */
  @Override
  public void close() throws IOException {
    archiver = null;
    if (writer != null) {
      writer.close();
    }
  }

  void kill() {
    try {
      close();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  void restart() {
    kill();
    try {
      startArchiver();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  /** Lets time pass without writes, in steps that are shorter than the archiver's intervals. */
  void idle(long millis) {
    for (long end = now + millis; now < end; ) {
      run(Math.min(5 * SECOND, end - now), 0);
    }
  }

  /** Runs until {@link #succeeded} has grown, for at most two minutes, and takes the first base. */
  void awaitSuccessor(int succeededBefore) {
    for (long end = now + 2 * MINUTE; succeeded == succeededBefore && now < end; ) {
      run(1, 0);
    }
    run(5 * SECOND, 0);
  }

  /** Lets time pass, and runs the upkeep whenever it is due. */
  void run(long millis, int writesPerSecond) {
    this.writesPerSecond = writesPerSecond;
    endMillis = now + millis;
    while (now < endMillis) {
      if (archiver == null) {
        tick();
      } else {
        step();
        keepUp();
        copy();
      }
    }
  }

  /** Runs the passes of the off-site copy that are due. An archiver that is killed restarts. */
  void copy() {
    try {
      OffSiteCopy copy = Objects.requireNonNull(archiver).copy();
      if (copy != null) {
        copy.step();
      }
    } catch (ModelBucket.Kill kill) {
      restart();
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException(interrupted);
    }
  }

  /** Lets time pass with one pass of the upkeep, at its end. */
  void runWithOnePass(long millis, int writesPerSecond) {
    this.writesPerSecond = writesPerSecond;
    followFor(millis);
    keepUp();
  }

  void followFor(long millis) {
    long outerEnd = endMillis;
    endMillis = now + millis;
    while (now < endMillis) {
      step();
    }
    endMillis = outerEnd;
  }

  private void step() {
    try {
      Objects.requireNonNull(archiver).step();
    } catch (Archiver.Restored restored) {
      succeed();
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException(interrupted);
    }
  }

  private void succeed() {
    try {
      archiver = Objects.requireNonNull(archiver).successor();
      archiver.resume();
      succeeded++;
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private void keepUp() {
    try {
      if (Objects.requireNonNull(archiver).upkeep().isDue()) {
        archiver.upkeep().check();
      }
    } catch (InterruptedException interrupted) {
      throw new IllegalStateException(interrupted);
    }
  }

  /** Waits for the next mark. */
  void tick() {
    advance(writesPerSecond > 0 ? 1_000 : Math.max(1_000, Math.min(IDLE_TICK, endMillis - now)));
  }

  void advance(long millis) {
    long writes = writesPerSecond * millis / 1_000;
    now += millis;
    status.poll();
    for (long i = 0; i < writes; i++) {
      write();
    }
  }

  void write() {
    cluster.write("v" + ++values, now);
  }

  @Override
  public long nanos() {
    return now * 1_000_000;
  }

  @Override
  public long wallMillis() {
    return now + skewMillis;
  }

  /** A file gets its virtual time when it is first asked for. */
  @Override
  public long modifiedMillis(Path file) {
    long millis = file.toFile().lastModified();
    return millis > REAL_MILLIS && file.toFile().setLastModified(wallMillis())
        ? wallMillis()
        : millis;
  }

  @Override
  public void sleep(Duration time) {
    advance(time.toMillis());
  }
}
