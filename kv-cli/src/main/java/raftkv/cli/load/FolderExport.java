package raftkv.cli.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.FileError;
import raftkv.cli.common.RemainingTime;
import raftkv.cli.common.RootCommand;
import raftkv.cli.common.UsageError;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.ReadMode;
import raftkv.os.OperatingSystem;

/** Exports one state of a prefix as the files of a {@link SwappedFolder}, which sync reads back. */
final class FolderExport {
  private final RootCommand root;
  private final String prefix;
  private final Map<String, byte[]> files = new LinkedHashMap<>();
  private long bytes;

  FolderExport(RootCommand root, String prefix) {
    this.root = root;
    this.prefix = prefix;
  }

  int run(Path directory, ReadMode mode) throws InterruptedException {
    if (OperatingSystem.isWindows()) {
      throw new UsageError("--to must replace a symbolic link atomically, which Windows cannot do");
    }
    try (SwappedFolder folder = SwappedFolder.open(directory)) {
      // The lock comes before the read, so that no export replaces a newer one.
      folder.lock(new RemainingTime(root.timeoutOr(RootCommand.DEFAULT_TIMEOUT)));
      if (!ConfigExport.read(root, prefix, mode, this::add)) {
        return ExitCode.NOT_MET;
      }
      String outcome = folder.replace(files) ? " files exported to " : " files unchanged in ";
      root.note(files.size() + outcome + directory);
      return ExitCode.DONE;
    } catch (IOException | UncheckedIOException failure) {
      root.note("cannot export to " + directory + ": " + FileError.describe(failure));
      return ExitCode.UNAVAILABLE;
    }
  }

  private void add(KvEntry entry) {
    String name = entry.key().substring(prefix.length());
    String path = "/" + name + "/";
    if (path.contains("//") || path.contains("/.")) {
      throw new UsageError(
          "cannot export '" + entry.key() + "': a segment is empty or starts with a dot");
    }
    // Java reads a file name that is not UTF-8 with U+FFFD, so sync refuses that character.
    if (Keys.isBinary(name) || name.contains("\0") || name.contains("\ufffd")) {
      throw new UsageError("cannot export '" + entry.key() + "': a file's name must be text");
    }
    byte[] value = entry.value().toBytes();
    files.put(name, value);
    bytes += Keys.toBytes(name).length + value.length;
    if (files.size() > ConfigFormat.MAX_KEYS || bytes > ConfigFormat.MAX_BYTES) {
      throw new UsageError(
          ("a folder has at most " + ConfigFormat.MAX_KEYS + " keys and ")
              + (ConfigFormat.MAX_BYTES + " bytes: export without --to"));
    }
  }
}
