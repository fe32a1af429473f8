package raftkv.monitoring.health;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import raftkv.monitoring.health.BackupCopies.Copy;

/**
 * Keeps the {@link BackupStatus} across restarts: six numbers of 8 bytes and their checksum. If
 * there are off-site copies, their count, three numbers for each and a second checksum follow.
 * Earlier releases neither read nor update that part.
 *
 * <p>The file is overwritten in place, which works on a full disk, and is never forced, which would
 * delay the health check. If it is lost or damaged, the other members supply its content again.
 */
public final class BackupStatusFile {
  static final String NAME = "backup-status";

  private static final int FIELD_BYTES = 6 * Long.BYTES;
  private static final int BYTES = FIELD_BYTES + Integer.BYTES;
  private static final int COPY_BYTES = 3 * Long.BYTES;
  private static final int MAX_BYTES =
      BYTES + BackupCopies.MAX_COPIES * COPY_BYTES + Byte.BYTES + Integer.BYTES;

  private final Path file;
  private final Consumer<String> warnings;
  private BackupStatus written = BackupStatus.NONE;
  private boolean failing;

  public BackupStatusFile(Path directory, Consumer<String> warnings) {
    this.file = directory.resolve(NAME);
    this.warnings = warnings;
  }

  /** The saved status; {@link BackupStatus#NONE} if there is no usable file. */
  public BackupStatus read() {
    try (InputStream in = Files.newInputStream(file)) {
      ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(MAX_BYTES));
      if (!hasChecksumAt(bytes, FIELD_BYTES)) {
        warnings.accept(file + " is damaged and is ignored");
      } else {
        written =
            new BackupStatus(
                bytes.getLong(),
                new BackupStatus.MaxAge(bytes.getLong(), bytes.getLong()),
                new BackupStatus.Archive(bytes.getLong(), bytes.getLong(), bytes.getLong()),
                readCopies(bytes.position(BYTES)));
      }
    } catch (NoSuchFileException neverBackedUp) {
      return BackupStatus.NONE;
    } catch (IOException failure) {
      warnings.accept(file + " cannot be read and is ignored: " + failure);
    }
    return written;
  }

  /** A copy's index is not saved, since it expires within seconds. */
  private static BackupCopies readCopies(ByteBuffer bytes) {
    int count = bytes.hasRemaining() ? Byte.toUnsignedInt(bytes.get()) : 0;
    BackupCopies copies = BackupCopies.NONE;
    if (hasChecksumAt(bytes, bytes.position() + count * COPY_BYTES)) {
      for (int i = 0; i < count; i++) {
        copies = copies.with(new Copy(bytes.getLong(), 0, bytes.getLong(), bytes.getLong()));
      }
    }
    return copies;
  }

  /** Saves the status if it has changed, or if the last attempt failed. */
  public void write(BackupStatus status) {
    if (status.equals(written) && !failing) {
      return;
    }
    try {
      Files.write(file, encode(status), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      written = status;
      failing = false;
    } catch (IOException failure) {
      if (!failing) {
        warnings.accept(file + " cannot be written: " + failure);
      }
      failing = true;
    }
  }

  private static byte[] encode(BackupStatus status) {
    ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES).putLong(status.lastBackupMillis());
    bytes.putLong(status.maxAge().millis()).putLong(status.maxAge().setMillis());
    BackupStatus.Archive archive = status.archive();
    bytes.putLong(archive.index()).putLong(archive.reportedMillis());
    bytes.putLong(archive.completeMillis()).putInt(checksum(bytes, FIELD_BYTES));
    List<Copy> copies = status.copies().all();
    if (!copies.isEmpty()) {
      bytes.put((byte) copies.size());
      for (Copy copy : copies) {
        bytes.putLong(copy.id()).putLong(copy.completeMillis()).putLong(copy.reportedMillis());
      }
      bytes.putInt(checksum(bytes, bytes.position()));
    }
    return Arrays.copyOf(bytes.array(), bytes.position());
  }

  private static boolean hasChecksumAt(ByteBuffer bytes, int end) {
    return bytes.limit() >= end + Integer.BYTES && bytes.getInt(end) == checksum(bytes, end);
  }

  /** Leaves out the first checksum, since a CRC over data and its own CRC is a constant. */
  private static int checksum(ByteBuffer bytes, int end) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(0, FIELD_BYTES));
    crc.update(bytes.slice(BYTES, Math.max(0, end - BYTES)));
    return (int) crc.getValue();
  }
}
