package raftkv.cli.status;

import static raftkv.cli.status.ClientColumn.AGE;
import static raftkv.cli.status.ClientColumn.AGENT;
import static raftkv.cli.status.ClientColumn.CLIENT;
import static raftkv.cli.status.ClientColumn.CONNECTIONS;
import static raftkv.cli.status.ClientColumn.IDLE;
import static raftkv.cli.status.ClientColumn.KEYS;
import static raftkv.cli.status.ClientColumn.NODE;
import static raftkv.cli.status.ClientColumn.STATE;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.activity.ClientRows;
import raftkv.cli.activity.ClientRows.Row;
import raftkv.cli.activity.MemberPoll;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.options.LeaseId;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.cli.common.output.Table;
import raftkv.client.ClusterCalls;
import raftkv.client.Keys;
import raftkv.proto.kv.v1.ClientsRequest;
import raftkv.proto.kv.v1.ClientsResponse;

/** Shows who is connected, who watches a key, and who renews a lease. */
@Command(
    name = "clients",
    description = "Show who is connected, watches a key, or renews a lease.",
    footer = {
      "",
      "A watch is current if its node has sent every change, and stalled if its client has read"
          + " nothing for a second. With authentication, this needs root.",
      "",
      "Exit codes: 0 success; 3 a member's clients are missing.",
    })
public final class ClientsCommand implements Subcommand {
  @ParentCommand private @Nullable RootCommand root;

  @Option(names = "--connections", description = "List each connection, with its node and age.")
  private boolean connections;

  @Option(names = "--watching", paramLabel = "KEY", description = "List the watches of a key.")
  private @Nullable String watching;

  @Option(names = "--lease", paramLabel = "ID", description = "Show who has last renewed a lease.")
  private @Nullable String lease;

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() {
    RootCommand shared = Objects.requireNonNull(root);
    ClientsRequest request = request(shared);
    Duration timeout = shared.timeoutOr(RootCommand.DEFAULT_TIMEOUT);
    ClusterCalls cluster = shared.allMembers();
    MemberPoll<ClientsResponse> poll =
        new MemberPoll<ClientsResponse>(cluster, !shared.isPinned(), timeout)
            .ask(node -> cluster.clients(node, request, timeout), ClientsResponse::getHeader);
    ResultPrinter printer = shared.printer();
    if (printer.isJson() || !poll.responses.isEmpty()) {
      print(printer, poll, ClientRows.of(request, poll.responses));
    }
    poll.warnings("clients").forEach(printer::note);
    return poll.missing.isEmpty() ? ExitCode.DONE : ExitCode.UNAVAILABLE;
  }

  private ClientsRequest request(RootCommand shared) {
    if (Stream.of(connections, watching != null, lease != null).filter(is -> is).count() > 1) {
      throw new UsageError("use only one of --connections, --watching and --lease");
    }
    ClientsRequest.Builder request = ClientsRequest.newBuilder().setConnections(connections);
    if (watching != null) {
      request.setWatching(ByteString.copyFrom(Keys.toBytes(shared.key(watching))));
    }
    return (lease == null ? request : request.setLeaseId(LeaseId.parse(lease))).build();
  }

  private Set<ClientColumn> columns() {
    if (watching != null || lease != null) {
      return lease == null
          ? EnumSet.of(NODE, CLIENT, AGENT, STATE, KEYS)
          : EnumSet.of(NODE, CLIENT, AGENT, AGE);
    }
    return EnumSet.complementOf(
        connections ? EnumSet.of(STATE, CONNECTIONS) : EnumSet.of(STATE, NODE, AGE, IDLE));
  }

  private void print(ResultPrinter printer, MemberPoll<ClientsResponse> poll, List<Row> rows) {
    Set<ClientColumn> columns = columns();
    Table table = new Table(columns.stream().map(this::title).toArray(String[]::new));
    List<Json> objects = new ArrayList<>();
    for (Row row : rows) {
      table.row(
          columns.stream()
              .map(column -> column.text(row))
              .map(cell -> cell.isEmpty() ? "-" : cell)
              .toArray(String[]::new));
      objects.add(new Json());
      columns.forEach(column -> column.addTo(objects.getLast(), row));
    }
    Collection<ClientsResponse> all = poll.responses.values();
    long omitted = all.stream().mapToLong(ClientsResponse::getOmittedRows).sum();
    long window = all.stream().mapToLong(ClientsResponse::getWindowNanos).min().orElse(0);
    String reach = ", renewals and refusals: at least the last " + ClientColumn.age(window);
    String summary =
        ("nodes: " + all.size() + ", rows: " + rows.size())
            + (omitted == 0 ? "" : ", left out: " + omitted + " less important ones")
            + (connections || watching != null ? "" : reach);
    printer.printVerbatim(
        rows.isEmpty() ? summary : summary + "\n\n" + table,
        poll.json()
            .with("omitted", omitted)
            .with("window_ms", window / 1_000_000)
            .with("clients", objects));
  }

  private String title(ClientColumn column) {
    return column == AGE && lease != null ? "SINCE RENEWAL" : column.name().replace('_', ' ');
  }
}
