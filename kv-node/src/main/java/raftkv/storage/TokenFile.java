package raftkv.storage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.TokenExpiries;
import raftkv.ports.Worker;
import raftkv.raft.Bytes;
import raftkv.storage.io.IoCause;

/**
 * Stores the encoded {@link TokenExpiries}, followed by their CRC32C. The file is advisory: without
 * it, clients may have to log in again. So a failure is logged, and never ends the node.
 */
public final class TokenFile {
  static final String NAME = "tokens";
  private static final String TEMPORARY_NAME = "tokens.tmp";

  private final Disk disk;
  private final Worker worker;
  private final Consumer<String> warnings;

  /** Only the newest table waits for a slow disk. */
  private final AtomicReference<@Nullable Bytes> unwritten = new AtomicReference<>();

  /** Owned by the worker. */
  private boolean isFailing;

  public TokenFile(Disk disk, Worker worker, Consumer<String> warnings) {
    this.disk = disk;
    this.worker = worker;
    this.warnings = warnings;
  }

  /** Returns the stored table, or an empty one. Blocks. */
  public TokenExpiries read(Duration lifetime, LongSupplier wallMillis) {
    TokenExpiries expiries = new TokenExpiries(lifetime, wallMillis);
    try {
      if (disk.exists(NAME)) {
        expiries.merge(readExisting());
      }
    } catch (IOException cause) {
      warnings.accept(disk.describe(NAME) + " is ignored: " + IoCause.of(cause));
    }
    return expiries;
  }

  private Bytes readExisting() throws IOException {
    try (DiskFile file = disk.open(NAME)) {
      long length = file.sizeBytes() - Integer.BYTES;
      if (length >= 0 && TokenExpiries.isValidSize(length)) {
        ByteBuffer content = ByteBuffer.allocate((int) length + Integer.BYTES);
        file.read(content, 0);
        Bytes table = Bytes.wrap(content.array(), 0, (int) length);
        if (content.getInt((int) length) == checksum(table)) {
          return table;
        }
      }
      throw new IOException("it is damaged");
    }
  }

  /** Replaces the stored table in the background. */
  public void write(Bytes table) {
    if (unwritten.getAndSet(table) == null) {
      worker.execute(this::writeNewest);
    }
  }

  private void writeNewest() {
    Bytes table = unwritten.getAndSet(null);
    try {
      if (table != null) {
        replace(table);
      }
      isFailing = false;
    } catch (IOException cause) {
      if (!isFailing) {
        warnings.accept(disk.describe(NAME) + " cannot be written: " + IoCause.of(cause));
      }
      isFailing = true;
    }
  }

  private void replace(Bytes table) throws IOException {
    if (disk.exists(TEMPORARY_NAME)) {
      disk.delete(TEMPORARY_NAME);
    }
    ByteBuffer content = ByteBuffer.allocate(table.length() + Integer.BYTES);
    content.put(table.array(), table.offset(), table.length()).putInt(checksum(table));
    try (DiskFile file = disk.create(TEMPORARY_NAME)) {
      file.write(new ByteBuffer[] {content.flip()}, 0);
      file.force();
    }
    disk.rename(TEMPORARY_NAME, NAME);
    disk.forceDirectory();
  }

  private static int checksum(Bytes table) {
    CRC32C crc = new CRC32C();
    crc.update(table.array(), table.offset(), table.length());
    return (int) crc.getValue();
  }
}
