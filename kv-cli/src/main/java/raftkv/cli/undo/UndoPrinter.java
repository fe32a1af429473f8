package raftkv.cli.undo;

import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.CommandText;
import raftkv.cli.common.Escapes;
import raftkv.cli.common.Json;
import raftkv.cli.common.ResultPrinter;
import raftkv.cli.common.RootCommand;
import raftkv.client.KeyRange;

/** Prints what del, history and revert have in common: changes, and commands to paste. */
public final class UndoPrinter {
  private final RootCommand root;
  private final KeyRange keys;
  private final ResultPrinter printer;

  public UndoPrinter(RootCommand root, KeyRange keys) {
    this.root = root;
    this.keys = keys;
    this.printer = new ResultPrinter(root);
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

  /** Prints the command that returns the keys to an index, on stderr. */
  public void printUndo(long index) {
    hint("to undo: " + revertCommand(index));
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

  public String revertCommand(long index) {
    return revertCommand("--to " + index);
  }

  private String revertCommand(String target) {
    return CommandText.revert(root, keys, target);
  }
}
