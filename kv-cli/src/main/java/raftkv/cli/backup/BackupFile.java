package raftkv.cli.backup;

import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import raftkv.os.OperatingSystem;

/**
 * A backup that is being written. It lies beside its target under another name, readable by its
 * owner alone, and gets the target's name when it is complete, checked and on the disk.
 */
public final class BackupFile implements AutoCloseable {
  /** The fields of a snapshot file in front of the number of keys: see the storage format. */
  private static final int HEADER_BYTES = 64;

  private static final int MEMBERS_LENGTH_OFFSET = 40;
  private static final int HEAD_BYTES = 12 + 4 + 1 + 1 + 8 + 8;

  private static final int BUFFER_BYTES = 1 << 16;

  /** One fsync of gigabytes at the end would stall the WAL of a node on the same device. */
  private static final long SYNC_BYTES = 8 << 20;

  private final Path unfinished;
  private final FileChannel channel;
  private long sizeBytes;
  private long syncedBytes;
  private boolean complete;

  private BackupFile(Path unfinished, FileChannel channel) {
    this.unfinished = unfinished;
    this.channel = channel;
  }

  /** Creates the file beside its target. */
  public static BackupFile beside(Path target) throws IOException {
    Path directory = target.toAbsolutePath().getParent();
    // Java gives such a file the mode 0600.
    Path unfinished = Files.createTempFile(directory, target.getFileName() + ".", ".part");
    return new BackupFile(unfinished, FileChannel.open(unfinished, StandardOpenOption.WRITE));
  }

  /** Fails early instead of filling the disk. Some file systems report no size, and pass. */
  public void requireSpace(long bytes) throws IOException {
    File file = unfinished.toFile();
    long free = file.getUsableSpace();
    if (file.getTotalSpace() > 0 && free < bytes) {
      throw new IOException("not enough disk space: " + bytes + " bytes needed, " + free + " free");
    }
  }

  /** Adds bytes at the end. */
  public void write(ByteBuffer bytes) throws IOException {
    sizeBytes += bytes.remaining();
    while (bytes.hasRemaining()) {
      channel.write(bytes);
    }
    if (sizeBytes - syncedBytes >= SYNC_BYTES) {
      channel.force(false);
      syncedBytes = sizeBytes;
    }
  }

  public long sizeBytes() {
    return sizeBytes;
  }

  /**
   * Forces the file, reads it back, and gives it its name.
   *
   * @param target in the same directory
   * @param sha256 the checksum of what the node has sent
   * @param replace whether an existing file may be replaced
   * @return the number of keys in it
   * @throws IOException if the file has other bytes than were sent, or cannot be written
   */
  public long finish(Path target, String sha256, boolean replace) throws IOException {
    channel.force(true);
    channel.close();
    if (!checksum().equals(sha256)) {
      throw new IOException("checksum mismatch: the file differs from what the node sent");
    }
    long keys = keys();
    if (replace) {
      Files.move(unfinished, target, StandardCopyOption.REPLACE_EXISTING);
    } else {
      Files.move(unfinished, target);
    }
    complete = true;
    OperatingSystem.syncDirectory(unfinished.resolveSibling("."));
    return keys;
  }

  private String checksum() throws IOException {
    MessageDigest digest;
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("this Java has no SHA-256", impossible);
    }
    byte[] buffer = new byte[BUFFER_BYTES];
    try (InputStream in = Files.newInputStream(unfinished)) {
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        digest.update(buffer, 0, count);
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }

  private long keys() throws IOException {
    try (DataInputStream in = new DataInputStream(Files.newInputStream(unfinished))) {
      in.skipNBytes(MEMBERS_LENGTH_OFFSET);
      int members = in.readInt();
      in.skipNBytes(HEADER_BYTES - MEMBERS_LENGTH_OFFSET - Integer.BYTES + members + HEAD_BYTES);
      return in.readLong();
    }
  }

  /** Deletes the file if it was not finished. */
  @Override
  public void close() throws IOException {
    channel.close();
    if (!complete) {
      Files.deleteIfExists(unfinished);
    }
  }

  /** Deletes what is written so far, for a process that ends without {@link #close}. */
  void abandon() {
    try {
      Files.deleteIfExists(unfinished);
    } catch (IOException stays) {
      // It has another name than a backup, so nobody takes it for one.
    }
  }
}
