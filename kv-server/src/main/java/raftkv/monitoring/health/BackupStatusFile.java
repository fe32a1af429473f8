package raftkv.monitoring.health;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/**
 * Keeps the {@link BackupStatus} across restarts: six numbers of 8 bytes and their checksum.
 *
 * <p>The file is overwritten in place, which works on a full disk, and is never forced, which would
 * delay the health check. If it is lost or damaged, the other members supply its content again.
 */
public final class BackupStatusFile {
  static final String NAME = "backup-status";

  private static final int FIELD_BYTES = 6 * Long.BYTES;
  private static final int BYTES = FIELD_BYTES + Integer.BYTES;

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
      ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(BYTES));
      if (bytes.limit() < BYTES || bytes.getInt(FIELD_BYTES) != checksum(bytes)) {
        warnings.accept(file + " is damaged and is ignored");
      } else {
        written =
            new BackupStatus(
                bytes.getLong(),
                new BackupStatus.MaxAge(bytes.getLong(), bytes.getLong()),
                new BackupStatus.Archive(bytes.getLong(), bytes.getLong(), bytes.getLong()));
      }
    } catch (NoSuchFileException neverBackedUp) {
      return BackupStatus.NONE;
    } catch (IOException failure) {
      warnings.accept(file + " cannot be read and is ignored: " + failure);
    }
    return written;
  }

  /** Saves the status if it has changed, or if the last attempt failed. */
  public void write(BackupStatus status) {
    if (status.equals(written) && !failing) {
      return;
    }
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(status.lastBackupMillis());
    bytes.putLong(status.maxAge().millis()).putLong(status.maxAge().setMillis());
    BackupStatus.Archive archive = status.archive();
    bytes.putLong(archive.index()).putLong(archive.reportedMillis());
    bytes.putLong(archive.completeMillis()).putInt(checksum(bytes));
    try {
      Files.write(file, bytes.array(), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      written = status;
      failing = false;
    } catch (IOException failure) {
      if (!failing) {
        warnings.accept(file + " cannot be written: " + failure);
      }
      failing = true;
    }
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(0, FIELD_BYTES));
    return (int) crc.getValue();
  }
}
