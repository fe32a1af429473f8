package raftkv.cli;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.options.PrefixArgument;
import raftkv.cli.common.options.ReadFlags;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.client.CountResult;

/** Prints the number of keys. */
@Command(name = "count", description = "Count keys.")
final class CountCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;
  @Mixin private ReadFlags flags = new ReadFlags();

  @Mixin private PrefixArgument selection = new PrefixArgument();

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    String prefix = selection.get(shared);
    KeyHints.refusePattern(shared, prefix, flags.mode());
    CountResult result = shared.client().count(prefix, flags.mode());
    Json json =
        new Json()
            .withKey("prefix", prefix)
            .with("count", result.count())
            .with("node", result.by().nodeId());
    shared.printer().print(Long.toString(result.count()), json);
    return ExitCode.DONE;
  }
}
