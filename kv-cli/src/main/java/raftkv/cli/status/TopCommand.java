package raftkv.cli.status;

import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.activity.ClusterActivity;
import raftkv.cli.activity.ClusterActivity.Client;
import raftkv.cli.activity.ClusterActivity.Rates;
import raftkv.cli.activity.ClusterActivity.Target;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.cli.common.output.Table;
import raftkv.proto.kv.v1.TopRequest;
import raftkv.units.ByteSizes;

/** Shows the clients and prefixes that cause the most work. */
@Command(
    name = "top",
    description = "Show the busiest clients and prefixes of the whole cluster.",
    footer = {
      "",
      "The rates cover the last 5 to 10 seconds. WORK is the share of the CPU time that requests"
          + " are estimated to cost, from their keys and bytes. On a terminal, the tables are"
          + " refreshed until interrupted. With authentication, this needs root.",
      "",
      "Exit codes: 0 success; 3 a member's load is missing.",
    })
public final class TopCommand implements Subcommand {
  private static final int MAX_DEPTH = 4;
  private static final Duration REFRESH = Duration.ofSeconds(2);
  private static final String[] RATE_TITLES = {"WORK", "REQ/S", "KEYS/S", "IN/S", "OUT/S"};

  @ParentCommand private @Nullable RootCommand root;

  @Option(
      names = "--depth",
      paramLabel = "N",
      description = "Levels of folders in a prefix, from 1 to 4. Default: 3.")
  private int depth = 3;

  @Option(names = "--limit", paramLabel = "N", description = "Rows per table. Default: 8.")
  private int limit = 8;

  @Option(names = "--connections", description = "List connections instead of users and hosts.")
  private boolean connections;

  @Option(names = "--once", description = "Print once, even on a terminal.")
  private boolean once;

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (depth < 1 || depth > MAX_DEPTH || limit < 1) {
      throw new UsageError("--depth must be from 1 to " + MAX_DEPTH + ", and --limit at least 1");
    }
    RootCommand shared = Objects.requireNonNull(root);
    ResultPrinter printer = shared.printer();
    if (!once && !printer.isJson() && shared.terminal().isOutTerminal()) {
      return refresh(shared);
    }
    ClusterActivity activity = fetch(shared);
    if (printer.isJson() || !activity.poll.responses.isEmpty()) {
      printer.printVerbatim(text(activity), json(activity));
    }
    activity.poll.warnings("load").forEach(printer::note);
    return activity.poll.missing.isEmpty() ? ExitCode.DONE : ExitCode.UNAVAILABLE;
  }

  private ClusterActivity fetch(RootCommand shared) {
    TopRequest request =
        TopRequest.newBuilder().setDepth(depth).setConnections(connections).build();
    Duration timeout = shared.timeoutOr(RootCommand.DEFAULT_TIMEOUT);
    return ClusterActivity.top(shared.allMembers(), request, !shared.isPinned(), timeout);
  }

  /** Redraws the screen until the process is interrupted or the terminal is gone. */
  private int refresh(RootCommand shared) throws InterruptedException {
    PrintStream out = shared.terminal().out();
    while (true) {
      ClusterActivity activity = fetch(shared);
      shared.terminal().clearScreen();
      out.println(text(activity));
      activity.poll.warnings("load").forEach(warning -> out.println(Escapes.visible(warning)));
      if (out.checkError()) {
        return ExitCode.DONE;
      }
      Thread.sleep(REFRESH.toMillis());
    }
  }

  private String text(ClusterActivity activity) {
    Rates total = activity.total;
    Table clients = new Table(join(RATE_TITLES, "CLIENT"));
    for (Map.Entry<Client, Rates> row : activity.clients(limit)) {
      Client client = row.getKey();
      String user = client.user().isEmpty() ? "" : Escapes.ofKey(client.user()) + "@";
      clients.row(join(cells(row.getValue(), total), user + client.address()));
    }
    Table prefixes = new Table(join(RATE_TITLES, "OP", "MAIN CLIENT", "PREFIX OR MAIN KEY"));
    for (Map.Entry<Target, Rates> row : activity.prefixes(limit)) {
      Rates rates = row.getValue();
      String client = rates.mainClient().isEmpty() ? "-" : Escapes.ofKey(rates.mainClient());
      prefixes.row(
          join(cells(rates, total), row.getKey().operation(), client, keys(row.getKey(), rates)));
    }
    String summary =
        String.format(
            Locale.ROOT,
            "nodes: %d, requests/s: %s, estimated CPU: %s ms/s",
            activity.poll.responses.size(),
            number(total.requests),
            number(total.workMillis));
    return summary + "\n\n" + clients + "\n\n" + prefixes;
  }

  private static String keys(Target target, Rates rates) {
    if (target.operation().equals("other")) {
      return "-";
    }
    return rates.mainKey().isEmpty()
        ? Escapes.ofKey(target.prefix()) + "*"
        : Escapes.ofKey(rates.mainKey());
  }

  private static String[] cells(Rates rates, Rates total) {
    return new String[] {
      Math.min(100, Math.round(100 * rates.workMillis / total.workMillis)) + "%",
      number(rates.requests),
      number(rates.keys),
      ByteSizes.format(Math.round(rates.requestBytes)),
      ByteSizes.format(Math.round(rates.responseBytes))
    };
  }

  private static String number(double value) {
    return String.format(Locale.ROOT, value < 10 ? "%.1f" : "%.0f", value);
  }

  private static String[] join(String[] first, String... more) {
    return Stream.concat(Stream.of(first), Stream.of(more)).toArray(String[]::new);
  }

  private Json json(ClusterActivity activity) {
    return activity
        .poll
        .json()
        .with("total", withRates(new Json(), activity.total))
        .withDecimal("max_error_ms_per_second", activity.maxErrorMillis)
        .with("clients", activity.clients(limit).stream().map(TopCommand::clientJson).toList())
        .with("prefixes", activity.prefixes(limit).stream().map(TopCommand::prefixJson).toList());
  }

  private static Json clientJson(Map.Entry<Client, Rates> row) {
    Client client = row.getKey();
    return withRates(
        new Json().with("user", client.user()).with("address", client.address()), row.getValue());
  }

  private static Json prefixJson(Map.Entry<Target, Rates> row) {
    Json json =
        new Json()
            .with("operation", row.getKey().operation())
            .withKey("prefix", row.getKey().prefix())
            .withKey("main_key", row.getValue().mainKey())
            .with("main_client", row.getValue().mainClient());
    return withRates(json, row.getValue());
  }

  private static Json withRates(Json json, Rates rates) {
    return json.withDecimal("work_ms_per_second", rates.workMillis)
        .withDecimal("requests_per_second", rates.requests)
        .withDecimal("keys_per_second", rates.keys)
        .withDecimal("request_bytes_per_second", rates.requestBytes)
        .withDecimal("response_bytes_per_second", rates.responseBytes);
  }
}
