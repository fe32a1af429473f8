package raftkv.cli.member;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.options.RootCommand;

/** An alias of {@code member list}. */
@Command(name = "members", hidden = true, description = "The same as 'member list'.")
public final class MembersCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    return MemberCommand.list(Objects.requireNonNull(root));
  }
}
