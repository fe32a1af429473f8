package raftkv.cli.undo;

import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.options.CommandText;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.KeyRange;

/** Prints what del, history and revert have in common: changes, and commands to paste. */
public final class UndoPrinter {
  private final RootCommand root;
  private final KeyRange keys;
  private final ResultPrinter printer;

  /** Returns to the state before the command's first write. An interrupt prints it too. */
  private volatile @Nullable String undo;

  public UndoPrinter(RootCommand root, KeyRange keys) {
    this.root = root;
    this.keys = keys;
    this.printer = root.printer();
  }

  /** Prints a change: its columns and the key, then the lines of its diff if there is one. */
  void printChange(String columns, String key, Json json, @Nullable List<String> diff) {
    PrintStream out = root.terminal().out();
    if (printer.isJson()) {
      out.println(diff == null ? json : json.withStrings("diff", diff));
      return;
    }
    out.print(columns + '\t');
    printer.key(key);
    out.println();
    if (diff != null) {
      diff.forEach(line -> out.println("  " + Escapes.visible(line)));
    }
  }

  KeyRange keys() {
    return keys;
  }

  /** Notes that keys were written after an index, or may have been. Only the first call counts. */
  public void wroteAfter(long index) {
    if (undo == null) {
      undo = revertCommand("--to " + index);
    }
  }

  public boolean hasWritten() {
    return undo != null;
  }

  /** Prints the undo on stderr, if there is one. */
  public void printUndo() {
    if (undo != null) {
      hint("to undo: " + undo);
    }
  }

  /** Prints a result, with the undo if there is one. */
  public void printResult(String text, Json json) {
    String command = undo;
    printer.print(text, command == null ? json : json.with("undo", command));
    if (!printer.isJson()) {
      printUndo();
    }
  }

  /** Prints how to get a state that is older than the history. */
  void printArchiveHint(String until) {
    hint("an older state can be recovered from an archive ('kv-cli backup --follow') or a backup:");
    String prefix =
        CommandText.option("--prefix", Escapes.printable(CommandText.keyOrPrefix(keys)));
    String time = CommandText.option("--until", until);
    root.terminal().message("  kv-server extract ARCHIVE " + prefix + " " + time + " > FILE");
    root.terminal().message("  " + revertCommand("--from FILE"));
  }

  /** Prints a note that is never shortened, since it may contain a command. */
  public void hint(String text) {
    root.terminal().out().flush();
    root.terminal().message("kv-cli: " + text);
    root.terminal().err().flush();
  }

  private String revertCommand(String target) {
    return CommandText.revert(root, keys, target);
  }
}
