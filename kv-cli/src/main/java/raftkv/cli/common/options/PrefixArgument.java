package raftkv.cli.common.options;

import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import raftkv.cli.common.UsageError;

/** The prefix of a command that takes no single key. It accepts --prefix, as the others need it. */
public final class PrefixArgument {
  @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "Only keys with this prefix.")
  private String parameter = "";

  /** Without a value, it is the flag that etcdctl's users put after the prefix. */
  @Option(names = "--prefix", arity = "0..1", hidden = true)
  private String option = "";

  public String get(RootCommand root) {
    if (!parameter.isEmpty() && !option.isEmpty()) {
      throw new UsageError("give only one prefix");
    }
    return root.key(parameter + option);
  }
}
