package raftkv.cli;

import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.ui.KeyBrowser;
import raftkv.client.KvClient;

/** Serves the key browser until the process is interrupted. */
@Command(
    name = "ui",
    description = "Browse and edit keys in a web browser.",
    footer = {
      "",
      "Listens on 127.0.0.1 until interrupted, and prints a link that works once. The pages use"
          + " this command's endpoints, certificate and user.",
    })
final class UiCommand implements Subcommand {
  private static final int MAX_PORT = 65_535;

  @ParentCommand private @Nullable RootCommand root;

  @Option(
      names = "--http-port",
      paramLabel = "N",
      description = "The port to listen on. Default: any free port.")
  private int port;

  @Option(names = "--read-only", description = "Refuse all writes.")
  private boolean readOnly;

  @Override
  public boolean changesCluster() {
    return !readOnly;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (port < 0 || port > MAX_PORT) {
      throw new UsageError("--http-port " + port + " is not between 0 and " + MAX_PORT);
    }
    RootCommand shared = Objects.requireNonNull(root);
    KeyBrowser.Settings settings =
        new KeyBrowser.Settings(
            port, readOnly, shared.userName(), shared.terminal().temporaryDirectory());
    Consumer<String> announce =
        link -> {
          shared.print("Key browser: " + link, new Json().with("url", link));
          shared.terminal().out().flush();
        };
    KvClient client = shared.client();
    try (KeyBrowser browser = new KeyBrowser(client, settings, announce)) {
      browser.start();
      shared.note("each link works once, and then a new one is printed; press Ctrl-C to stop");
      String problem = browser.clusterProblem();
      if (problem != null) {
        shared.note("warning: " + problem);
      }
      new CountDownLatch(1).await();
    } catch (IOException e) {
      throw new UsageError("cannot listen on 127.0.0.1:" + port + ": " + e.getMessage());
    }
    return ExitCode.DONE;
  }
}
