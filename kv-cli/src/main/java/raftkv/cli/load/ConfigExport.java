package raftkv.cli.load;

import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.FileError;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.cluster.LockKeys;
import raftkv.cli.common.cluster.Pages;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.cli.common.input.Input;
import raftkv.cli.common.input.Utf8;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.os.OperatingSystem;

/** Exports one state of a prefix as configuration that sync reads back: a file or a folder. */
final class ConfigExport {
  private static final String USE_LOSSLESS = "export without --format or --to";

  /** Some file systems ignore case, and git runs the commands that a .git folder names. */
  private static final Pattern RESERVED_SEGMENT = Pattern.compile("(?i)/(\\.\\.|(\\.|\\.git)?/)");

  private final RootCommand root;
  private final String prefix;
  private final EnvWriter env = new EnvWriter();
  private final List<String> lines = new ArrayList<>();
  private final Map<String, byte[]> files = new LinkedHashMap<>();
  private long bytes;
  private long leased;

  enum Syntax {
    ENV,
    JSON,
    PROPERTIES
  }

  ConfigExport(RootCommand root, String prefix) {
    this.root = root;
    this.prefix = prefix;
  }

  int write(Path directory, ReadMode mode) throws InterruptedException {
    if (OperatingSystem.isWindows()) {
      throw new UsageError("--to must replace a symbolic link atomically, which Windows cannot do");
    }
    try (SwappedFolder folder = SwappedFolder.open(directory)) {
      // The lock comes before the read, so that no export replaces a newer one.
      folder.lock(new RemainingTime(root.timeoutOr(RootCommand.DEFAULT_TIMEOUT)));
      if (!read(mode, this::addFile)) {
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

  /** Such a file has no end mark, so nothing is printed until all of it is known. */
  int print(Syntax syntax, ReadMode mode) {
    bytes = "{\n}".length();
    if (!read(mode, entry -> addLine(syntax, entry))) {
      return ExitCode.NOT_MET;
    }
    printLines(syntax, root.terminal().out());
    if (leased > 0) {
      root.note("warning: keys with a lease or TTL, which the file does not record: " + leased);
    }
    return ExitCode.DONE;
  }

  /**
   * Passes on one state of a prefix, without the keys of locks. If there is no other key, it says
   * so and returns false.
   */
  private boolean read(ReadMode mode, Consumer<KvEntry> receiver) {
    PageRequest all = PageRequest.of(prefix).withSize(Pages.MAX_ENTRIES);
    Pages pages = Pages.ofOneState(root.pageSource(), mode, all, Long.MAX_VALUE);
    boolean hasKeys = false;
    for (ListPage page = pages.next(); page != null; page = pages.next()) {
      for (KvEntry entry : page.entries()) {
        if (!LockKeys.isLockKey(entry)) {
          hasKeys = true;
          receiver.accept(entry);
        }
      }
    }
    if (!hasKeys) {
      root.note("no keys with prefix '" + prefix + "'");
      KeyHints.aboutPrefix(root, prefix);
    }
    return hasKeys;
  }

  private void addFile(KvEntry entry) {
    String name = entry.key().substring(prefix.length());
    if (RESERVED_SEGMENT.matcher("/" + name + "/").find()) {
      throw new UsageError(
          "cannot export '" + entry.key() + "': a segment is empty, . or .git, or starts with ..");
    }
    // Java reads a file name that is not UTF-8 with U+FFFD, so sync refuses that character.
    if (Keys.isBinary(name) || name.contains("\0") || name.contains("\ufffd")) {
      throw new UsageError("cannot export '" + entry.key() + "': a file's name must be text");
    }
    byte[] value = entry.value().toBytes();
    files.put(name, value);
    count(Keys.toBytes(name).length + value.length);
  }

  private void addLine(Syntax syntax, KvEntry entry) {
    String line;
    try {
      line = line(syntax, entry.key().substring(prefix.length()), entry.value().toBytes());
    } catch (UsageError unfit) {
      throw new UsageError("cannot export '" + entry.key() + "': " + unfit.getMessage());
    }
    int length = line.getBytes(StandardCharsets.UTF_8).length;
    if (length > Input.MAX_BYTES) {
      throw new UsageError("'" + entry.key() + "' is too long with its escapes: " + USE_LOSSLESS);
    }
    lines.add(line);
    leased += entry.leaseId() == 0 ? 0 : 1;
    count(length + ",\n".length());
  }

  private void count(int entryBytes) {
    bytes += entryBytes;
    if (lines.size() + files.size() > ConfigFormat.MAX_KEYS || bytes > ConfigFormat.MAX_BYTES) {
      throw new UsageError(
          ("a configuration has at most " + ConfigFormat.MAX_KEYS + " keys and ")
              + (ConfigFormat.MAX_BYTES + " bytes: " + USE_LOSSLESS));
    }
  }

  private String line(Syntax syntax, String name, byte[] stored) {
    String value = Utf8.text(stored, 0, stored.length);
    if (value == null || Keys.isBinary(name)) {
      throw new UsageError("the key or its value is not UTF-8: " + USE_LOSSLESS);
    }
    if (name.isEmpty() && syntax != Syntax.JSON) {
      throw new UsageError("it has no name below the prefix: use --format json");
    }
    return switch (syntax) {
      case ENV -> env.line(name, value);
      case JSON -> "  " + Json.string(name) + ": " + Json.string(value);
      case PROPERTIES -> property(name, true) + "=" + property(value, false);
    };
  }

  /** Writes only ASCII, because some programs read properties as UTF-8 and others as Latin-1. */
  private static String property(String text, boolean isName) {
    StringBuilder escaped = new StringBuilder();
    for (int at = 0; at < text.length(); at++) {
      char next = text.charAt(at);
      boolean isAtEdge = at == 0 || at == text.length() - 1;
      String special = isName ? "\\# =:!" : isAtEdge ? "\\# " : "\\#";
      // Unescaped, these would make the line look like another format.
      special += at > 0 ? "" : isName ? ";/[{\"'" : "\"'";
      if (next < ' ' || next > '~') {
        escaped.append("\\u").append(HexFormat.of().toHexDigits(next));
      } else {
        escaped.append(special.indexOf(next) < 0 ? "" : "\\").append(next);
      }
    }
    return escaped.toString();
  }

  private void printLines(Syntax syntax, PrintStream out) {
    if (syntax != Syntax.JSON) {
      lines.forEach(out::println);
      return;
    }
    out.println("{");
    for (int i = 0; i < lines.size(); i++) {
      out.println(lines.get(i) + (i + 1 < lines.size() ? "," : ""));
    }
    out.println("}");
  }
}
