package raftkv.cli;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.KeyHints;
import raftkv.cli.common.Pages;
import raftkv.cli.common.PrefixArgument;
import raftkv.cli.common.ReadFlags;
import raftkv.cli.common.ResultPrinter;
import raftkv.cli.common.RootCommand;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;

/** Prints the keys and values of one state, page by page. */
@Command(
    name = "list",
    description = "List keys and values, sorted by key.",
    footer = {
      "",
      "Nothing is escaped, except control characters on a terminal; use 'export' for"
          + " output that 'load' can read. If a newline in an entry reaches a file or pipe, the exit code is 2, except with -o json or -o raw. Default --timeout: 5s per page.",
    })
final class ListCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;
  @Mixin private ReadFlags flags = new ReadFlags();

  @Option(names = "--limit", paramLabel = "N", description = "Print at most N entries.")
  private long limit = Long.MAX_VALUE;

  @Option(names = "--page-size", paramLabel = "N", description = "Entries per request.")
  private int pageSize;

  @Option(names = "--keys", description = "Print only the keys.")
  private boolean keysOnly;

  @Option(names = "--from", paramLabel = "KEY", description = "Start at this key.")
  private String from = "";

  @Option(names = "--to", paramLabel = "KEY", description = "Stop before this key.")
  private String to = "";

  @Option(names = "--reverse", description = "Sort in descending order.")
  private boolean reverse;

  @Mixin private PrefixArgument selection = new PrefixArgument();

  private boolean breaksLines;
  private boolean misleadsLoad;

  private PageRequest first(RootCommand shared) {
    String prefix = selection.get(shared);
    boolean isRange = !from.isEmpty() || !to.isEmpty();
    if (isRange && !prefix.isEmpty()) {
      throw new UsageError("--from and --to cannot be combined with a prefix");
    }
    KeyRange keys =
        isRange ? KeyRange.between(shared.key(from), shared.key(to)) : KeyRange.prefix(prefix);
    return PageRequest.of(keys)
        .in(reverse ? PageRequest.Order.DESCENDING : PageRequest.Order.ASCENDING);
  }

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    if (limit < 0) {
      throw new UsageError("--limit " + limit + " is negative");
    }
    RootCommand shared = Objects.requireNonNull(root);
    ResultPrinter printer = new ResultPrinter(shared);
    PageRequest.Part part = keysOnly ? PageRequest.Part.KEYS : PageRequest.Part.ENTRIES;
    // A page size given by the user is sent unchanged, so that the user sees a refusal by the
    // server.
    int size = pageSize != 0 ? pageSize : (int) Math.min(limit, Pages.MAX_ENTRIES);
    Pages pages =
        Pages.ofOneState(shared, flags.mode(), first(shared).withSize(size).with(part), limit);
    long left = limit;
    // Stops when the reader has closed the output.
    while (left > 0 && !shared.terminal().out().checkError()) {
      ListPage page = pages.next();
      if (page == null) {
        break;
      }
      for (KvEntry entry : page.entries()) {
        if (left-- > 0) {
          printer.listed(entry, !keysOnly);
          inspect(
              shared.escapesKeys() ? "" : entry.key(), keysOnly ? KvValue.of("") : entry.value());
        }
      }
    }
    if (left == limit && limit > 0) {
      KeyHints.refusePattern(shared, selection.get(shared), flags.mode());
    }
    boolean isPlainText = !printer.isJson() && !shared.terminal().isOutTerminal();
    return isPlainText && !shared.terminal().out().checkError() ? verdict(printer) : ExitCode.DONE;
  }

  private void inspect(String rawKey, KvValue value) {
    String text = value.toText();
    String line = rawKey + '\t' + text;
    breaksLines |= line.contains("\n") || rawKey.endsWith("\r") || text.endsWith("\r");
    boolean isBinary = Keys.isBinary(rawKey) || value instanceof KvValue.Raw;
    misleadsLoad |=
        isBinary || line.contains("\\") || rawKey.contains(" ") || rawKey.contains("\t");
  }

  private int verdict(ResultPrinter printer) {
    if (breaksLines && !printer.isRaw()) {
      printer.note(
          "an entry has a newline: use -o json or 'kv-cli export', or -o raw to accept that");
      return ExitCode.USAGE;
    }
    if (!keysOnly && (breaksLines || misleadsLoad)) {
      printer.note("'kv-cli load' would misread this list, so use 'kv-cli export' for it");
    }
    return ExitCode.DONE;
  }
}
