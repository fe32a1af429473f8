package raftkv.cli.load;

import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.RootCommand;

/** Stores the entries of a file. An interrupted load can be continued. */
@Command(
    name = "load",
    description = {
      "Load bulk data from a file; for configuration, use 'sync'.",
      "One entry per line: key, one space or tab, value; or the output of 'export'."
          + " Escapes: \\t \\n \\r \\s (space) \\\\ \\xHH (any byte). The file is UTF-8. Empty"
          + " lines are skipped, comments are not. If any line is invalid, nothing is stored (exit"
          + " code 2).",
    },
    customSynopsis = "kv-cli load [options] FILE|-",
    footer = {
      "",
      "A doubtful line, such as one of CSV or YAML, is refused too. So is \\t, \\n or \\r unless a"
          + " tab follows the key. The command that undoes a load is printed on stderr.",
      "Default --timeout: 30s per entry.",
    })
public final class LoadCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;

  @Option(
      names = "--client-id",
      paramLabel = "ID",
      description = "Resume the load with this id. No entry is stored twice.")
  private @Nullable String clientId;

  @Option(
      names = "--session-start",
      paramLabel = "INDEX",
      description = "With your own --client-id: an applied index seen before choosing it.")
  private @Nullable Long sessionStart;

  @Option(names = "--raw", description = "Do not interpret backslash escapes.")
  private boolean raw;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "lines (the default), or properties: KEY=VALUE with comments, as in a Java properties file.")
  private Syntax format = Syntax.LINES;

  @Option(
      names = "--add-prefix",
      paramLabel = "PREFIX",
      description = "Put PREFIX before each key.")
  private String keyPrefix = "";

  @Option(names = "--dry-run", description = "List the keys that would change, and write nothing.")
  private boolean dryRun;

  @Option(
      names = "--force",
      description = "Accept doubtful lines, repeated or leased keys, and an empty file.")
  private boolean force;

  enum Syntax {
    LINES,
    PROPERTIES
  }

  @Parameters(arity = "1", paramLabel = "FILE", description = "The file; - for stdin.")
  private String file = "";

  @Override
  public boolean changesCluster() {
    return !dryRun;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    LoadEntry.Style style = raw ? LoadEntry.Style.RAW : LoadEntry.Style.ESCAPED;
    if (format == Syntax.PROPERTIES) {
      if (raw) {
        throw new UsageError("--raw cannot be combined with --format properties");
      }
      style = LoadEntry.Style.PROPERTIES;
    }
    if (dryRun && clientId != null) {
      throw new UsageError("--dry-run cannot be combined with --client-id");
    }
    RootCommand shared = Objects.requireNonNull(root);
    LoadRun.Options options = new LoadRun.Options(style, shared.key(keyPrefix), force, dryRun);
    return new LoadRun(shared, file, options).run(clientId, sessionStart);
  }
}
