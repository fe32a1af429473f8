package raftkv.cli.load;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Input;
import raftkv.cli.common.Json;
import raftkv.cli.common.KeyHints;
import raftkv.cli.common.LockKeys;
import raftkv.cli.common.Pages;
import raftkv.cli.common.RootCommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.Utf8;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;

/**
 * Exports one state of a prefix as a configuration file. Such a file has no end mark, so a part of
 * it would pass for the whole. Nothing is printed until all of it is known.
 */
final class ConfigExport {
  private static final String USE_LOSSLESS = "export without --format";

  private final RootCommand root;
  private final String prefix;
  private final Syntax syntax;
  private final EnvWriter env = new EnvWriter();
  private final List<String> lines = new ArrayList<>();
  private long bytes;
  private long leased;

  enum Syntax {
    ENV,
    JSON,
    PROPERTIES
  }

  ConfigExport(RootCommand root, String prefix, Syntax syntax) {
    this.root = root;
    this.prefix = prefix;
    this.syntax = syntax;
  }

  int run(ReadMode mode) {
    if (!read(root, prefix, mode, this::add)) {
      return ExitCode.NOT_MET;
    }
    print(root.terminal().out());
    if (leased > 0) {
      root.note("warning: keys with a lease or TTL, which the file does not record: " + leased);
    }
    return ExitCode.DONE;
  }

  /**
   * Passes on one state of a prefix, without the keys of locks. If there is no other key, it says
   * so and returns false.
   */
  static boolean read(RootCommand root, String prefix, ReadMode mode, Consumer<KvEntry> receiver) {
    PageRequest all = PageRequest.of(prefix).withSize(Pages.MAX_ENTRIES);
    Pages pages = Pages.ofOneState(root, mode, all, Long.MAX_VALUE);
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

  private void add(KvEntry entry) {
    String line;
    try {
      line = line(entry.key().substring(prefix.length()), entry.value().toBytes());
    } catch (UsageError unfit) {
      throw new UsageError("cannot export '" + entry.key() + "': " + unfit.getMessage());
    }
    int length = line.getBytes(StandardCharsets.UTF_8).length;
    if (length > Input.MAX_BYTES) {
      throw new UsageError("'" + entry.key() + "' is too long with its escapes: " + USE_LOSSLESS);
    }
    lines.add(line);
    leased += entry.leaseId() == 0 ? 0 : 1;
    bytes += length + ",\n".length();
    if (lines.size() > ConfigFormat.MAX_KEYS || bytes + "{\n}".length() > ConfigFormat.MAX_BYTES) {
      throw new UsageError(
          ("a configuration file has at most " + ConfigFormat.MAX_KEYS + " keys and ")
              + (ConfigFormat.MAX_BYTES + " bytes: " + USE_LOSSLESS));
    }
  }

  private String line(String name, byte[] stored) {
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

  private void print(PrintStream out) {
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
