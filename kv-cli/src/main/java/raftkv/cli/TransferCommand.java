package raftkv.cli;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.proto.kv.v1.TransferLeadershipResponse;

/** Transfers the leadership. */
@Command(name = "transfer", description = "Transfer leadership to another node.")
final class TransferCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;

  @Parameters(
      arity = "0..1",
      paramLabel = "NODE",
      description = "Node id. Default: the most up-to-date voter.")
  private int target;

  @Override
  public boolean changesCluster() {
    return true;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    TransferLeadershipResponse answer = Futures.on(shared.cluster().transferLeadership(target));
    shared
        .printer()
        .print(
            "node " + answer.getLeaderId() + " leads now",
            new Json().with("leader_id", answer.getLeaderId()));
    return ExitCode.DONE;
  }
}
