package raftkv.cli;

import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** Stores the entries of a file. An interrupted load can be continued. */
@Command(
    name = "load",
    description = {
      "Store the entries of a file.",
      "One entry per line: key, one space or tab, value; or what 'export' has written."
          + " Escapes: \\t \\n \\r \\s (space) \\\\ \\xHH (any byte). The file is UTF-8. Empty"
          + " lines are skipped, comments are not. If any line is bad, nothing is stored (exit"
          + " code 2).",
    },
    customSynopsis = "kv-cli load [options] FILE|-",
    footer = {"", "--timeout is for each entry. Default: 30s."})
final class LoadCommand implements Callable<Integer> {
  @ParentCommand private @Nullable RootCommand root;

  @Option(
      names = "--client-id",
      paramLabel = "ID",
      description = "Go on with the load that began under this id: nothing is stored twice.")
  private @Nullable String clientId;

  @Option(
      names = "--session-start",
      paramLabel = "INDEX",
      description = "Goes with an id of your own: an applied index seen when it was chosen.")
  private @Nullable Long sessionStart;

  @Option(names = "--raw", description = "Take lines as they are: a backslash is no escape.")
  private boolean raw;

  @Parameters(arity = "1", paramLabel = "FILE", description = "The file, - for stdin.")
  private String file = "";

  @Override
  public Integer call() throws IOException, InterruptedException {
    LoadEntry.Style style = raw ? LoadEntry.Style.RAW : LoadEntry.Style.ESCAPED;
    return new LoadRun(Objects.requireNonNull(root), file, style).run(clientId, sessionStart);
  }
}
