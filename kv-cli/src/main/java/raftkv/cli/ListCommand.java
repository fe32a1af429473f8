package raftkv.cli;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.cluster.Pages;
import raftkv.cli.common.options.PrefixArgument;
import raftkv.cli.common.options.ReadFlags;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.ResultPrinter;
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
          + " output that 'load' can read. Default --timeout: 5s per page.",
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
    ResultPrinter printer = shared.printer();
    PageRequest.Part part = keysOnly ? PageRequest.Part.KEYS : PageRequest.Part.ENTRIES;
    // A page size given by the user is sent unchanged, so that the user sees a refusal by the
    // server.
    int size = pageSize != 0 ? pageSize : (int) Math.min(limit, Pages.MAX_ENTRIES);
    Pages pages =
        Pages.ofOneState(
            shared.pageSource(), flags.mode(), first(shared).withSize(size).with(part), limit);
    boolean isPlainText = !printer.isJson() && !shared.terminal().isOutTerminal();
    long left = limit;
    // Stops when the reader has closed the output.
    while (left > 0 && !shared.terminal().out().checkError()) {
      ListPage page = pages.next();
      if (page == null) {
        break;
      }
      for (KvEntry entry : page.entries().subList(0, (int) Math.min(left, page.entries().size()))) {
        if (isPlainText) {
          inspect(shared.escapesKeys() ? "" : entry.key(), entry.value());
        }
        printer.listed(entry, !keysOnly);
        left--;
      }
    }
    if (left == limit && limit > 0) {
      KeyHints.refusePattern(shared, selection.get(shared), flags.mode());
    }
    if (misleadsLoad && !keysOnly && !shared.terminal().out().checkError()) {
      printer.note("'kv-cli load' would misread this list, so use 'kv-cli export' for it");
    }
    return ExitCode.DONE;
  }

  /** A newline in a key is refused before a script can take its halves for other keys. */
  private void inspect(String rawKey, KvValue value) {
    if (rawKey.contains("\n")) {
      throw new UsageError("the key '" + rawKey + "' has a newline: use --escape-keys or -o json");
    }
    misleadsLoad = misleadsLoad || value instanceof KvValue.Raw || Keys.isBinary(rawKey);
    if (!misleadsLoad) {
      String text = value.toText();
      misleadsLoad = text.indexOf('\n') >= 0 || text.endsWith("\r") || text.indexOf('\\') >= 0;
      misleadsLoad |= rawKey.contains(" ") || rawKey.contains("\t") || rawKey.contains("\\");
    }
  }
}
