package raftkv.cli.sync;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.input.Utf8;

/** Reads a folder: each file's relative path is a key, and its bytes are the value. */
final class FolderReader {
  /** The files of a mounted ConfigMap are links through this one, which each update replaces. */
  private static final String CONFIG_MAP_LINK = "..data";

  /** Marks a folder of {@code export --to}, which has the same layout. */
  private static final String EXPORT_MARK = "..kv.lock";

  /** What git, macOS and editors leave in a folder. */
  private static final Pattern OF_TOOLS =
      Pattern.compile(
          "(?s)\\.(git.*|DS_Store|_.*|editorconfig|idea|vscode|[#~].*|.*(~|\\.sw[a-p]|\\.kate-swp))");

  /** What happens to the names that start with a dot. */
  enum DotFiles {
    KEEP,
    SKIP
  }

  private final Path root;
  private final @Nullable DotFiles dotFiles;
  private final Source source;

  /** The real paths of the folders that are being read. */
  private final Set<Path> ancestors = new HashSet<>();

  private long nodes;

  private FolderReader(Path root, @Nullable DotFiles dotFiles, Source source) {
    this.root = root;
    this.dotFiles = dotFiles;
    this.source = source;
  }

  static void read(Path folder, @Nullable DotFiles dotFiles, Source source) throws IOException {
    FolderReader reader = new FolderReader(folder.toRealPath(), dotFiles, source);
    Path version = reader.version();
    try {
      reader.addFolder(reader.root, "");
    } catch (IOException | UsageError failure) {
      // An update deletes the files of the previous version.
      reader.checkVersion(version);
      throw failure;
    }
    reader.checkVersion(version);
  }

  private void checkVersion(Path expected) throws IOException {
    if (!expected.equals(version())) {
      throw source.mistake("it was updated while it was read: repeat the sync");
    }
  }

  private Path version() throws IOException {
    Path link = root.resolve(CONFIG_MAP_LINK);
    return Files.isSymbolicLink(link) ? Files.readSymbolicLink(link) : root;
  }

  private void addFolder(Path folder, String path) throws IOException {
    if (!ancestors.add(folder)) {
      throw source.mistake("the link '" + path + "' loops: remove it");
    }
    try (DirectoryStream<Path> children = Files.newDirectoryStream(folder)) {
      for (Path child : children) {
        source.checkNode(Source.NO_LINE, ancestors.size(), ++nodes);
        String name = child.getFileName().toString();
        if (select(path, name)) {
          add(child, path + name);
        }
      }
    } catch (DirectoryIteratorException failed) {
      throw new IOException(failed.getMessage(), failed);
    }
    ancestors.remove(folder);
  }

  /**
   * Returns whether to read a file or folder. A .htpasswd must not be lost, nor a developer's .env
   * be deployed, so the user decides.
   */
  private boolean select(String path, String name) {
    if (!name.startsWith(".")) {
      return true;
    }
    if (name.startsWith("..") || name.equals(".git")) {
      return false;
    }
    Path state = root.resolve(CONFIG_MAP_LINK);
    boolean isExport = dotFiles != DotFiles.SKIP && Files.exists(root.resolve(EXPORT_MARK));
    if (isExport && Files.exists(state.resolve(path + name))) {
      return true;
    }
    if (dotFiles == DotFiles.SKIP || (dotFiles == null && OF_TOOLS.matcher(name).matches())) {
      return false;
    }
    // A hidden file beside a live export is someone else's. A copy without links is the user's own.
    if (isExport && Files.isSymbolicLink(state)) {
      String cause = "', which is not from the export: to sync it, use a copy made with cp -rL";
      source.warnings().add("warning: skipped '" + path + name + cause);
      return false;
    }
    if (dotFiles == null) {
      throw source.mistake(
          ("'" + path + name + "' starts with a dot: add --dot-files keep,")
              + " or --dot-files skip if the prefix should have no such keys");
    }
    return true;
  }

  private void add(Path child, String key) throws IOException {
    if (key.indexOf('\ufffd') >= 0) {
      throw source.mistake("the name '" + key + "' is not UTF-8: rename it");
    }
    Path real = resolve(child, key);
    if (Files.isDirectory(real)) {
      addFolder(real, key + "/");
    } else if (Files.isRegularFile(real)) {
      try (InputStream in = Input.of(real)) {
        source.add(Source.NO_LINE, key, Utf8.value(Input.all(in, child.toString())), false);
      }
    } else {
      throw source.mistake("'" + key + "' is not a regular file: remove it");
    }
  }

  private Path resolve(Path child, String key) throws IOException {
    if (Files.isSymbolicLink(child) && !Files.exists(child)) {
      throw source.mistake("the link '" + key + "' dangles or loops: remove it");
    }
    Path real = child.toRealPath();
    if (!real.startsWith(root)) {
      throw source.mistake("the link '" + key + "' leaves the folder: replace it by a copy");
    }
    return real;
  }
}
