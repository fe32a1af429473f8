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
import raftkv.client.KvValue;
import raftkv.client.Lock;
import raftkv.client.Turn;

/** Runs a command while it holds a lock. */
@Command(
    name = "lock",
    description = "Acquire a lock, and run a command while holding it.",
    customSynopsis = "kv-cli lock [options] NAME -- COMMAND...",
    footer = {
      "",
      "KV_LOCK_TOKEN holds the fencing token, which increases with each holder. The"
          + " lock is released when the command exits, and its exit code is returned.",
      "SIGTERM or Ctrl-C stops the command within --stop-timeout. SIGUSR1 is passed on to it.",
      "If the lock is lost or about to expire, the command and its descendants get SIGTERM,"
          + " then SIGKILL after at most 2s, and the exit code is 4. If kv-cli itself gets"
          + " SIGKILL, so do they, except on Windows.",
    })
final class LockCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;
  @Mixin private LockFlags flags = new LockFlags();

  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the lock.")
  private String name = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "COMMAND",
      description = "The command to run.")
  private List<String> command = List.of();

  @Override
  public boolean changesCluster() {
    return true;
  }

  @Override
  public Integer call() throws InterruptedException {
    RootCommand shared = Objects.requireNonNull(root);
    name = shared.key(name);
    KvValue holder = flags.value(null, command);
    Turn<Lock> turn = shared.client().async().lock(name, holder, flags.options());
    OptionalInt code = new GuardedCommand(shared, command, flags).run(turn, Holding::of);
    if (code.isEmpty()) {
      Json json = new Json().withKey("name", name).with("locked", false);
      shared
          .printer()
          .printBlocked("'" + name + "' is held by another client", json, turn.blocker());
    }
    return code.orElse(ExitCode.NOT_MET);
  }
}
