package raftkv.cli;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Terminal;

/** Runs the commands that it reads. */
@Command(
    name = "shell",
    description = "Run commands interactively or from stdin, over one connection.",
    footer = {
      "",
      "Quote arguments that contain spaces. A command's stdin follows its line, up to an empty"
          + " line; a quoted \"-\" is a value, not stdin. A syntax error stops a script.",
      "On a terminal, Tab completes commands and keys, and 'exit' or Ctrl-D ends the shell. From a"
          + " pipe, the exit code is the highest of all commands.",
    })
final class ShellCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;

  @Override
  public boolean changesCluster() {
    return true;
  }

  @Override
  public Integer call() throws IOException {
    RootCommand shared = Objects.requireNonNull(root);
    shared.preparePassword();
    if (shared.terminal().isInteractive()) {
      try (EditedInput input = new EditedInput(shared, Commands.names())) {
        var _ = runAll(shared, input);
        return ExitCode.DONE;
      }
    }
    return runAll(shared, new ScriptInput(shared.terminal().in()));
  }

  private static int runAll(RootCommand shared, ShellInput input) throws IOException {
    int worst = ExitCode.DONE;
    while (true) {
      try {
        String text = input.next("kv> ");
        if (text == null || ShellLine.approximate(text).isEnd()) {
          return worst;
        }
        worst = ExitCode.worse(worst, run(shared, input, text));
      } catch (UsageError unreadable) {
        return ExitCode.worse(worst, report(shared, unreadable));
      } catch (InterruptedIOException lineIsGivenUp) {
        // The next one follows.
      }
    }
  }

  private static int run(RootCommand shared, ShellInput input, String text) throws IOException {
    ShellLine line;
    Consumer<String> warnings =
        doubt -> shared.printer().note("warning: " + input.aboutLine(doubt));
    try {
      line = new ShellLine(Word.all(text));
      if (line.isTxnClause()) {
        throw new UsageError("'" + text.strip() + "' is outside a transaction");
      }
      ForeignSyntax.check(line.words(), line.isDelete());
    } catch (UsageError syntax) {
      // Nobody can tell where this command ends: a quoted value may continue on the next lines.
      int code =
          report(shared, new UsageError(input.aboutLine(String.valueOf(syntax.getMessage()))));
      input.discard(shared.printer());
      return code;
    }
    ShellBlock stdin = new ShellBlock(input, line, warnings);
    int code = line.words().isEmpty() ? ExitCode.DONE : execute(shared, stdin, line);
    if (stdin.mayContinueAfter(code)) {
      input.discard(shared.printer());
    }
    return code;
  }

  private static int execute(RootCommand shared, ShellBlock stdin, ShellLine line) {
    Terminal terminal = shared.nestedTerminal(stdin);
    int code = new Cli(terminal).run(shared.clients(), line.arguments());
    terminal.out().flush();
    terminal.err().flush();
    return code;
  }

  private static int report(RootCommand shared, UsageError mistake) {
    shared.printer().note(String.valueOf(mistake.getMessage()));
    return ExitCode.USAGE;
  }
}
