package raftkv.server;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import raftkv.api.TimeMarks;
import raftkv.api.TimeMarks.Mark;
import raftkv.ports.Worker;
import raftkv.raft.ClusterId;

/**
 * Keeps a node's time marks in a ring of fixed-size records, each with its own checksum. The file
 * is never forced, and no failure affects the node: a record that is damaged, or belongs to another
 * cluster, is skipped, and one that cannot be written is dropped.
 */
final class TimeMarkFile implements TimeMarks.Store {
  static final String NAME = "time-marks";

  /** Index, time and checksum. */
  static final int RECORD_BYTES = 20;

  /** While the disk hangs, further marks are dropped. */
  static final int MAX_QUEUED = 64;

  private static final int MARK_BYTES = 2 * Long.BYTES;

  private final Path file;
  private final int capacity;
  private final Worker worker;
  private final Consumer<String> warnings;
  private final Semaphore queue = new Semaphore(MAX_QUEUED);

  /** How often the marks were cleared. Written by the loop. */
  private volatile int generation;

  // Owned by the worker, after load.
  private int fileGeneration;
  private int nextSlot;
  private boolean failing;

  TimeMarkFile(Path directory, int capacity, Worker worker, Consumer<String> warnings) {
    this.file = directory.resolve(NAME);
    this.capacity = capacity;
    this.worker = worker;
    this.warnings = warnings;
  }

  /** Returns the cluster's marks in order of time. Called once, before any other method. */
  List<Mark> load(@Nullable ClusterId cluster) {
    List<Mark> marks = new ArrayList<>();
    if (cluster == null || !Files.isRegularFile(file)) {
      return marks;
    }
    try (InputStream in = Files.newInputStream(file)) {
      ByteBuffer records = ByteBuffer.wrap(in.readNBytes(capacity * RECORD_BYTES));
      byte[] salt = salt(cluster);
      long newest = Long.MIN_VALUE;
      for (int slot = 0; records.remaining() >= RECORD_BYTES; slot++) {
        Mark mark = new Mark(records.getLong(), records.getLong());
        if (records.getInt() == checksum(salt, records.array(), slot * RECORD_BYTES)) {
          marks.add(mark);
          nextSlot = mark.millis() > newest ? (slot + 1) % capacity : nextSlot;
          newest = Math.max(newest, mark.millis());
        }
      }
    } catch (IOException e) {
      warnings.accept(file + " cannot be read, so this node has no earlier time marks: " + e);
    }
    marks.sort(Comparator.comparingLong(Mark::millis));
    return marks;
  }

  @Override
  public void append(ClusterId cluster, Mark mark) {
    ByteBuffer record = ByteBuffer.allocate(RECORD_BYTES);
    record.putLong(mark.index()).putLong(mark.millis());
    record.putInt(checksum(salt(cluster), record.array(), 0));
    submit(record.flip());
  }

  @Override
  @SuppressWarnings("NonAtomicVolatileUpdate") // only the loop writes
  public void clear() {
    generation++;
    submit(ByteBuffer.allocate(0));
  }

  private void submit(ByteBuffer record) {
    int submitted = generation;
    if (queue.tryAcquire()) {
      worker.execute(() -> {
        write(record, submitted);
        queue.release();
      });
    }
  }

  /** Any write completes a pending clear, so a full queue or a failure only delays it. */
  private void write(ByteBuffer record, int submitted) {
    int current = generation;
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      if (fileGeneration != current) {
        channel.truncate(0);
        fileGeneration = current;
        nextSlot = 0;
      }
      long position = (long) nextSlot * RECORD_BYTES;
      if (submitted == current && channel.write(record, position) == RECORD_BYTES) {
        nextSlot = (nextSlot + 1) % capacity;
      }
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        warnings.accept(file + " cannot be written, so a restart will lose new time marks: " + e);
      }
      failing = true;
    }
  }

  /** Ties a record to this format and to a cluster, since indexes mean nothing in another one. */
  private static byte[] salt(ClusterId cluster) {
    return ("time-marks 1 " + cluster).getBytes(StandardCharsets.US_ASCII);
  }

  private static int checksum(byte[] salt, byte[] records, int offset) {
    CRC32C crc = new CRC32C();
    crc.update(salt);
    crc.update(records, offset, MARK_BYTES);
    return (int) crc.getValue();
  }
}
