package raftkv.cli.load;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.cluster.LockKeys;
import raftkv.cli.common.cluster.Pages;
import raftkv.cli.common.options.PrefixArgument;
import raftkv.cli.common.options.ReadFlags;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.export.ExportFormat;

/**
 * Writes keys and values in the format that load reads, byte for byte, or as a {@link
 * ConfigExport}.
 */
@Command(
    name = "export",
    description = {
      "Export keys and values to stdout, or as files to a folder.",
      "--output has no effect.",
    },
    footer = {
      "",
      "An export is of one state, without locks. Without --format or --to, it is lossless.",
      "'load' rejects a truncated export. Default --timeout: 5s per page.",
    })
public final class ExportCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;
  @Mixin private ReadFlags flags = new ReadFlags();

  @Mixin private PrefixArgument selection = new PrefixArgument();

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = "env, json or properties: a configuration file, without the prefix.")
  private ConfigExport.@Nullable Syntax format;

  @Option(
      names = "--to",
      paramLabel = "DIR",
      description = "Write each key as a file in DIR, and replace all files at once.")
  private @Nullable Path folder;

  private long index;
  private long entries;
  private long leasedEntries;
  private String firstLeasedKey = "";

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() throws InterruptedException {
    RootCommand shared = Objects.requireNonNull(root);
    String prefix = selection.get(shared);
    if (format != null && folder != null) {
      throw new UsageError("--format and --to cannot be combined");
    }
    if ((format != null || folder != null) && !prefix.isEmpty() && !prefix.endsWith("/")) {
      throw new UsageError(
          "with --format or --to, the prefix must end in /: use '" + prefix + "/'");
    }
    try {
      if (folder != null) {
        return new ConfigExport(shared, prefix).write(folder, flags.mode());
      }
      return format == null
          ? exportAll(shared, prefix)
          : new ConfigExport(shared, prefix).print(format, flags.mode());
    } catch (KvException failure) {
      return new FailureReporter(shared).reportOnStderr("export", failure);
    }
  }

  private int exportAll(RootCommand shared, String prefix) {
    PrintStream out = shared.terminal().out();
    PageRequest all = new PageRequest(prefix, Pages.MAX_ENTRIES, "", PageRequest.Part.ENTRIES);
    Pages pages = Pages.ofOneState(shared.pageSource(), flags.mode(), all, Long.MAX_VALUE);
    // Written first: load detects an incomplete export even if no page arrives.
    out.println(ExportFormat.BEGIN);
    out.println(ExportFormat.mark(ExportFormat.PREFIX, Keys.toBytes(prefix)));
    try {
      KeyHints.refusePattern(shared, prefix, flags.mode());
      for (ListPage page = pages.next(); page != null; page = pages.next()) {
        write(page, out);
        if (out.checkError()) {
          return ExitCode.UNAVAILABLE;
        }
      }
    } catch (KvException failure) {
      int code = new FailureReporter(shared).reportOnStderr("export", failure);
      shared.printer().note("the export is incomplete: 'load' will reject it");
      return code;
    }
    out.println(ExportFormat.END);
    if (!out.checkError()) {
      shared.printer().note(entries + " entries exported, all as of index " + index);
      warnOfLeases(shared.printer());
    }
    return ExitCode.DONE;
  }

  private void warnOfLeases(ResultPrinter printer) {
    if (leasedEntries > 0) {
      printer.note(
          "warning: keys with a lease or TTL: "
              + leasedEntries
              + ", such as '"
              + firstLeasedKey
              + "'. 'load' stores them only with --force, and they then never expire");
    }
  }

  private void write(ListPage page, PrintStream out) {
    index = page.index();
    for (KvEntry entry : page.entries()) {
      if (entry.leaseId() != 0) {
        out.println(ExportFormat.mark(ExportFormat.LEASED, Keys.toBytes(entry.key())));
      }
      if (LockKeys.isLockKey(entry)) {
        // Loaded without its lease, it would hold the lock forever.
        continue;
      }
      if (entry.leaseId() != 0 && leasedEntries++ == 0) {
        firstLeasedKey = entry.key();
      }
      // println would copy the line through two buffers of characters.
      out.writeBytes(LoadEntry.line(entry).getBytes(StandardCharsets.UTF_8));
      out.write('\n');
      entries++;
    }
  }
}
