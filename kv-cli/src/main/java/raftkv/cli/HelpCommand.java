package raftkv.cli;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;

/** Shows the same as --help. */
@Command(name = "help", description = "Show a command's arguments and options.")
final class HelpCommand implements Subcommand {
  @Spec private CommandLine.Model.@Nullable CommandSpec spec;

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "COMMAND",
      description = "Default: kv-cli itself.")
  private String command = "";

  /** As in "help lease grant". The help of a command covers all its actions. */
  @Parameters(index = "1..*", hidden = true)
  @SuppressWarnings("UnusedVariable") // Parsed only to be accepted.
  private List<String> action = List.of();

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    CommandLine root = Objects.requireNonNull(spec).root().commandLine();
    CommandLine asked = command.isEmpty() ? root : root.getSubcommands().get(command);
    if (asked == null) {
      throw new UsageError(ArgumentErrors.unknownCommand(command));
    }
    asked.usage(root.getOut());
    return ExitCode.DONE;
  }
}
