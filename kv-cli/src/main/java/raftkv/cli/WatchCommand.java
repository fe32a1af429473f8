package raftkv.cli;

import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.options.PrefixArgument;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.KeyRange;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.ReadMode;
import raftkv.client.Watch;
import raftkv.client.WatchEvent;
import raftkv.client.WatchOptions;

/** Prints changes as they happen, or runs a command for them. */
@Command(
    name = "watch",
    description = "Print changes to keys as they happen, until interrupted.",
    footer = {
      "",
      "Each line has put or del, the key, and the value. The watch fails over without"
          + " losing events. With --exec, sh (on Windows, cmd) runs COMMAND for each change in turn,"
          + " with KV_EVENT (put or del), KV_KEY and KV_INDEX in its environment and the"
          + " value on stdin.",
      "To reload configuration, use --on-change. Its COMMAND reads the keys itself, never runs"
          + " twice at once, and is retried if it fails. It must exit, or no later change is applied.",
    })
final class WatchCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;

  @Option(
      names = "--from",
      paramLabel = "INDEX",
      description = "Start at this index. Default: now.")
  private long fromIndex;

  @Option(names = "--limit", paramLabel = "N", description = "Exit after N changes.")
  private long limit = Long.MAX_VALUE;

  @Option(names = "--exec", paramLabel = "COMMAND", description = "Run COMMAND for each change.")
  private @Nullable String command;

  @Option(
      names = "--on-change",
      paramLabel = "COMMAND",
      description = "Run COMMAND now, and then once for all changes since its last run began.")
  private @Nullable String onChange;

  @Mixin private PrefixArgument selection = new PrefixArgument();

  private boolean hasCommandFailed;

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (limit < 1 || fromIndex < 0) {
      throw new UsageError("--limit must be at least 1, and --from at least 0");
    }
    if (onChange != null && (command != null || fromIndex != 0 || limit != Long.MAX_VALUE)) {
      throw new UsageError("--on-change cannot be combined with --exec, --from or --limit");
    }
    if (onChange != null && onChange.isBlank()) {
      throw new UsageError("--on-change requires a command");
    }
    RootCommand shared = Objects.requireNonNull(root);
    String prefix = selection.get(shared);
    KeyHints.refusePattern(shared, prefix, ReadMode.LINEARIZABLE);
    if (onChange != null || command != null) {
      SignalRelay.install(shared::note);
    }
    KeyRange keys = KeyRange.prefix(prefix);
    return onChange == null
        ? followEvents(shared, keys)
        : new ChangeTrigger(shared, keys, onChange).run();
  }

  private int followEvents(RootCommand shared, KeyRange keys) throws InterruptedException {
    ResultPrinter printer = shared.printer();
    long left = limit;
    try (Watch watch = shared.client().watch(keys, WatchOptions.from(fromIndex))) {
      // Stops when the reader has closed the output.
      while (left > 0 && !shared.terminal().out().checkError()) {
        for (WatchEvent event : watch.next().events()) {
          if (left-- > 0) {
            tell(printer, event);
          }
        }
      }
    }
    return hasCommandFailed ? ExitCode.NOT_MET : ExitCode.DONE;
  }

  private void tell(ResultPrinter printer, WatchEvent event) throws InterruptedException {
    String wanted = command;
    if (wanted == null) {
      printer.changed(event);
      return;
    }
    String key =
        Objects.requireNonNull(root).escapesKeys() ? Escapes.ofKey(event.key()) : event.key();
    if (Keys.isBinary(key) || key.indexOf('\0') >= 0) {
      throw new UsageError(
          "KV_KEY cannot hold a key that has a zero byte or is not UTF-8: resume with"
              + (" --escape-keys --from " + event.index()));
    }
    Map<String, String> variables =
        Map.of(
            "KV_EVENT",
            event.isDelete() ? "del" : "put",
            "KV_KEY",
            key,
            "KV_INDEX",
            Long.toString(event.index()));
    KvEntry entry = event.entry();
    byte[] value = entry == null ? new byte[0] : entry.value().toBytes();
    OptionalInt code = ChildProcess.runInShell(wanted, variables, value, printer::note);
    if (code.isPresent() && code.getAsInt() != 0) {
      hasCommandFailed = true;
      printer.note(
          "the command exited with code " + code.getAsInt() + " for '" + event.key() + "'");
    }
  }
}
