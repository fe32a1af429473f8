package raftkv.storage.values;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import raftkv.ports.DiskFile;
import raftkv.raft.Bytes;
import raftkv.storage.io.QuietCleanup;
import raftkv.values.ValueLocation;

/**
 * Appends values to new value files. After any failure it must only be closed: a failed fsync is
 * never retried (safety rule 6.10). For one thread.
 */
public final class ValueWriter implements AutoCloseable {
  private static final int BUFFER_BYTES = 256 << 10;

  private final ValueFiles files;
  private final Set<Long> created = new LinkedHashSet<>();
  private ByteBuffer buffer = ByteBuffer.allocate(0);
  private @Nullable DiskFile file;
  private long id;
  private long written;
  private long synced;

  public ValueWriter(ValueFiles files) {
    this.files = files;
  }

  /** Appends a value. The returned location is valid after the next {@link #sync}. */
  public long append(Bytes value) throws IOException {
    if (file == null || written + buffer.position() >= files.fileBytes()) {
      nextFile();
    } else if (written - synced >= files.syncBytes()) {
      sync();
    }
    long location = ValueLocation.of(id, written + buffer.position());
    for (int done = 0; done < value.length(); ) {
      int count = Math.min(buffer.remaining(), value.length() - done);
      buffer.put(value.array(), value.offset() + done, count);
      done += count;
      if (!buffer.hasRemaining()) {
        flush();
      }
    }
    return location;
  }

  private void nextFile() throws IOException {
    sync();
    QuietCleanup.close(file);
    file = null;
    id = files.references().nextFile();
    created.add(id);
    files.references().retain(this, created);
    files.resize(id, 0);
    file = files.disk().create(ValueNames.of(id));
    files.disk().forceDirectory();
    buffer = ByteBuffer.allocate(Math.min(BUFFER_BYTES, files.fileBytes()));
    written = 0;
    synced = 0;
  }

  private void flush() throws IOException {
    if (file != null && buffer.position() > 0) {
      long end = written + buffer.position();
      files.resize(id, end);
      file.write(new ByteBuffer[] {buffer.flip()}, written);
      buffer.clear();
      written = end;
    }
  }

  /** Makes all appended values durable. */
  public void sync() throws IOException {
    flush();
    if (file != null && written > synced) {
      file.force();
      synced = written;
    }
  }

  /** Deletes the files that nothing refers to by now. If that fails, the next sweep does. */
  @Override
  public void close() {
    QuietCleanup.close(file);
    file = null;
    files.references().release(this);
    QuietCleanup.close(() -> files.deleteUnused(created));
  }
}
