package raftkv.admin.restore;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import raftkv.admin.etcd.EtcdSnapshot;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.export.ExportFormat;
import raftkv.storage.DataDirectory;
import raftkv.storage.io.IoCause;

/**
 * Recognizes files and directories that operators mistake for a backup or a data directory, and
 * says what to do with them. Compressed files are not unpacked, because an import needs random
 * access, and so would need temporary space of an unknown size.
 */
public final class ForeignInput {
  private static final int HEAD_BYTES = 512;

  /** Where etcd's database is, relative to its data directory and to the directories inside. */
  private static final List<String> ETCD_DATABASES = List.of("member/snap/db", "snap/db", "db");

  private static final List<Signature> SIGNATURES =
      List.of(
          compressed("\037\213", "gzip"),
          compressed("(\265/\375", "zstd"),
          compressed("\3757zXZ\0", "xz"),
          compressed("BZh", "bzip2"),
          compressed("\004\"M\030", "lz4"),
          new Signature(0, "PK\003\004", "a zip archive: extract it with 'unzip' first"),
          new Signature(257, "ustar", "a tar archive: extract it with 'tar -xf' first"),
          new Signature(0, ExportFormat.BEGIN, "a text export: load it with 'kv-cli load'"));

  /** The bytes, one per character, that identify a kind of file. */
  private record Signature(int offset, String bytes, String description) {}

  private ForeignInput() {}

  private static Signature compressed(String bytes, String program) {
    return new Signature(
        0, bytes, "compressed with " + program + ": decompress it with '" + program + " -d' first");
  }

  /**
   * Throws if the path does not exist, or is of a known kind that no tool reads. Anything else
   * passes, because it may be a damaged backup.
   */
  public static void reject(Path path, Progress progress) throws IOException {
    BasicFileAttributes attributes = attributesOf(path);
    if (attributes.isDirectory()) {
      rejectEtcdDirectory(path);
    } else if (attributes.isRegularFile()
        && !BackupSource.recognizes(path, progress)
        && !EtcdSource.recognizes(path, progress)) {
      rejectKnownFile(path, progress.nameOf(path));
    }
  }

  /** Throws if the directory holds etcd's data, and no node has used it. */
  public static void rejectEtcdDirectory(Path directory) {
    if (Files.exists(directory.resolve(DataDirectory.IDENTITY))) {
      return;
    }
    for (String name : ETCD_DATABASES) {
      Path database = directory.resolve(name);
      if (Files.isRegularFile(database)
          && database.toAbsolutePath().normalize().endsWith("snap/db")) {
        throw new StorageFailure(
            ExitCode.IDENTITY,
            (directory + " holds etcd's data. To import it, run 'kv-server restore' on a file from")
                + (" 'etcdctl snapshot save'. If etcd no longer starts, restore " + database)
                + (" with " + EtcdSnapshot.NO_CHECKSUM + "; it may lack the latest writes"));
      }
    }
  }

  /** Unlike {@link Files#exists}, does not report a path without permission as missing. */
  private static BasicFileAttributes attributesOf(Path path) {
    try {
      return Files.readAttributes(path, BasicFileAttributes.class);
    } catch (NoSuchFileException missing) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, path + " does not exist");
    } catch (IOException unreadable) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, path + " cannot be read: " + IoCause.of(unreadable));
    }
  }

  private static void rejectKnownFile(Path file, String name) throws IOException {
    String head;
    try (InputStream in = Files.newInputStream(file)) {
      head = new String(in.readNBytes(HEAD_BYTES), StandardCharsets.ISO_8859_1);
    }
    for (Signature signature : SIGNATURES) {
      if (head.startsWith(signature.bytes, signature.offset)) {
        throw new StorageFailure(ExitCode.IDENTITY, name + " is " + signature.description);
      }
    }
  }
}
