package raftkv.cli;

import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.Election;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.client.Turn;

/** Runs a command while it leads, or tells who leads. */
@Command(
    name = "elect",
    description = "Campaign in an election, and run a command while leading.",
    customSynopsis = {
      "kv-cli elect [options] NAME -- COMMAND...   (runs it once elected)",
      "       kv-cli elect NAME                         (prints the leader)",
    },
    footer = {
      "",
      "KV_LOCK_TOKEN, stopping the command, and exit codes work as for 'lock'.",
    })
final class ElectCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;
  @Mixin private LockFlags flags = new LockFlags();

  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the election.")
  private String name = "";

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "COMMAND",
      description = "The command to run.")
  private List<String> command = List.of();

  @Override
  public boolean changesCluster() {
    return !command.isEmpty();
  }

  @Override
  public Integer call() throws InterruptedException {
    RootCommand shared = Objects.requireNonNull(root);
    name = shared.key(name);
    if (command.isEmpty()) {
      return printLeader(shared);
    }
    KvValue shown = flags.value(shared.terminal().environment().get("HOSTNAME"), command);
    Turn<Election> turn = shared.client().async().elect(name, shown, flags.options());
    OptionalInt code = new GuardedCommand(shared, command, flags).run(turn, Holding::of);
    if (code.isEmpty()) {
      Json json = new Json().withKey("name", name).with("elected", false);
      shared.printer().printBlocked("another candidate leads '" + name + "'", json, turn.blocker());
    }
    return code.orElse(ExitCode.NOT_MET);
  }

  private int printLeader(RootCommand shared) {
    ResultPrinter printer = shared.printer();
    KvEntry leader = shared.client().leaderOf(name);
    if (leader == null) {
      Json json = new Json().withKey("name", name).with("found", false);
      printer.printNegative("election '" + name + "' has no leader", json);
      return ExitCode.NOT_MET;
    }
    Json json = ResultPrinter.entry(leader).withKey("name", name).with("found", true);
    printer.printVerbatim(leader.value().toText(), json);
    return ExitCode.DONE;
  }
}
