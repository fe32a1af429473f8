package raftkv.cli.load;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.AtExit;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.cluster.RemainingTime;
import raftkv.cli.common.options.CommandText;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Escapes;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.Progress;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.CallStyle;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.proto.kv.v1.Role;
import raftkv.proto.kv.v1.StatusResponse;

/** One call of load: checks the file, stores its entries and prints the result. */
public final class LoadRun {
  /** The default timeout of an entry. It covers an election or the restart of a node. */
  private static final Duration ENTRY_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);
  private static final int DEFAULT_KEY_BYTES = 1_024;
  private static final int DEFAULT_VALUE_BYTES = 1 << 20;
  private static final int DEFAULT_WINDOW = 128;

  private final RootCommand root;
  private final String name;
  private final Options options;

  /**
   * How a file is loaded.
   *
   * @param keyPrefix is put before each key
   * @param force whether doubtful lines are accepted
   */
  public record Options(LoadEntry.Style style, String keyPrefix, boolean force, boolean dryRun) {}

  public LoadRun(RootCommand root, String name, Options options) {
    this.root = root;
    this.name = name;
    this.options = options;
  }

  /**
   * Loads the file and returns the exit code.
   *
   * @param clientId the client id of an earlier load; null for a new one
   */
  public int run(@Nullable String clientId, @Nullable Long sessionStart)
      throws IOException, InterruptedException {
    if (clientId == null && sessionStart != null) {
      throw new UsageError("--session-start requires --client-id");
    }
    StatusResponse status;
    try {
      status = anyStatus(root.client(ENTRY_TIMEOUT, CallStyle.PIPELINE).cluster());
    } catch (KvException failure) {
      return new FailureReporter(root).report("load " + name, failure);
    }
    var said = status.getLimits();
    LoadEntry.Limits limits =
        new LoadEntry.Limits(
            orElse(said.getMaxKeyBytes(), DEFAULT_KEY_BYTES),
            orElse(said.getMaxValueBytes(), DEFAULT_VALUE_BYTES));
    try (LoadFile file =
        LoadFile.open(name, root.terminal().in(), options.style(), limits, options.keyPrefix())) {
      LoadFile.Facts facts = file.check(options.force(), true);
      if (options.dryRun()) {
        return new DryRun(root).run(file);
      }
      LoadIdentity identity =
          clientId == null
              ? LoadIdentity.fresh(status.getHeader().getAppliedIndex(), facts.digest())
              : LoadIdentity.given(clientId, sessionStart, facts, file.name());
      return load(file, facts, identity, orElse(said.getSessionWindow(), DEFAULT_WINDOW));
    }
  }

  private int load(LoadFile file, LoadFile.Facts facts, LoadIdentity identity, int width)
      throws IOException, InterruptedException {
    if (facts.entries() > 0) {
      // Not a note, which could be shortened in the middle of the options.
      root.terminal()
          .message(
              ("kv-cli: loading " + facts.entries() + " entries of " + file.name())
                  + ("; if interrupted, resume with " + resumeOptions(identity)));
      root.terminal().err().flush();
    }
    LoadUndo undo = new LoadUndo(root, false);
    AtExit interrupt = new AtExit(undo::print);
    Loader.Result result;
    boolean unchanged;
    try (LoadFile.Lines lines = file.lines();
        Progress progress = root.progress(facts.entries())) {
      result =
          new Loader(root.client().async(), identity, width, facts.entries(), progress, undo)
              .run(lines);
      unchanged =
          result.stop() != null || (lines.isAtEnd() && lines.digest().equals(facts.digest()));
    } finally {
      interrupt.forget();
    }
    print(facts, identity, result, undo);
    Loader.Stop stop = result.stop();
    if (stop == null && !unchanged) {
      throw new UsageError(file.name() + " changed during the load");
    }
    if (stop == null) {
      return ExitCode.DONE;
    }
    int code =
        new FailureReporter(root)
            .report(
                "line " + stop.line() + " of " + file.name() + " ('" + stop.key() + "')",
                stop.failure());
    root.note(whatNow(identity.clientId(), stop.failure()));
    return code;
  }

  private String resumeOptions(LoadIdentity identity) {
    String prefix = root.escapesKeys() ? Escapes.ofKey(options.keyPrefix()) : options.keyPrefix();
    return options.style().option
        + (options.force() ? "--force " : "")
        + (prefix.isEmpty() ? "" : CommandText.option("--add-prefix", prefix) + " ")
        + CommandText.option("--client-id", identity.clientId());
  }

  private static String whatNow(String clientId, KvException failure) {
    return switch (failure.reason()) {
      case "SEQ_NUM_REUSED" -> "different data was loaded under " + clientId + ": use a new id";
      case "SESSION_EXPIRED" -> "a new id will store all entries again";
      default ->
          "to resume, repeat the command with " + CommandText.option("--client-id", clientId);
    };
  }

  private void print(
      LoadFile.Facts facts, LoadIdentity identity, Loader.Result result, LoadUndo undo) {
    ResultPrinter printer = root.printer();
    long done = result.stored() + result.before();
    String sentence = done + " of " + facts.entries() + " entries stored";
    Json json =
        new Json()
            .with("entries", facts.entries())
            .with("stored", result.stored())
            .with("stored_before", result.before())
            .with("client_id", identity.clientId());
    String command = undo.command();
    printer.print(
        result.before() == 0 ? sentence : sentence + ", " + result.before() + " of them before",
        command == null ? json : json.with("undo", command));
    if (!printer.isJson()) {
      undo.print();
    } else if (command != null && undo.coversPrefix()) {
      root.note("the undo also takes back others' writes under the prefix: try --dry-run first");
    }
    if (result.before() > 0 && identity.sessionStart() == null) {
      root.note("without --session-start, no undo is sure to cover the entries stored before");
    }
  }

  /**
   * Returns the status of the leader, or of the most recent node if no leader answers. It contains
   * the limits and an index for the session's start. If no node answers in time, all are asked
   * again, with twice the time, until {@code --timeout} expires.
   */
  private StatusResponse anyStatus(ClusterCalls cluster) {
    RemainingTime time = new RemainingTime(root.timeoutOr(ENTRY_TIMEOUT));
    for (Duration limit = STATUS_TIMEOUT; ; limit = limit.multipliedBy(2)) {
      RemainingTime round = new RemainingTime(time.atMost(limit));
      try {
        return askAll(cluster, round.rest());
      } catch (KvException failure) {
        if (!round.isOver() || time.isOver()) {
          throw failure;
        }
      }
    }
  }

  private static StatusResponse askAll(ClusterCalls cluster, Duration timeout) {
    CompletableFuture<@Nullable StatusResponse> leader = new CompletableFuture<>();
    List<CompletableFuture<StatusResponse>> questions = new ArrayList<>();
    for (int endpoint = 0; endpoint < cluster.endpoints().size(); endpoint++) {
      questions.add(
          cluster
              .status(endpoint, timeout)
              .whenComplete((status, failure) -> noteLeader(status, leader)));
    }
    var _ =
        CompletableFuture.allOf(questions.toArray(CompletableFuture[]::new))
            .whenComplete((all, failure) -> leader.complete(null));
    StatusResponse leads = leader.join();
    return leads == null ? newest(questions) : leads;
  }

  private static void noteLeader(
      @Nullable StatusResponse status, CompletableFuture<@Nullable StatusResponse> leader) {
    if (status != null && status.getRole() == Role.ROLE_LEADER) {
      leader.complete(status);
    }
  }

  private static StatusResponse newest(List<CompletableFuture<StatusResponse>> questions) {
    KvException last = null;
    StatusResponse best = null;
    for (CompletableFuture<StatusResponse> question : questions) {
      try {
        StatusResponse status = Futures.on(question);
        best = best == null || isOlder(best, status) ? status : best;
      } catch (KvException failure) {
        last = failure;
      }
    }
    if (best != null) {
      return best;
    }
    if (last == null) {
      throw new IllegalStateException("a client has at least one endpoint");
    }
    throw last;
  }

  private static boolean isOlder(StatusResponse one, StatusResponse other) {
    return one.getHeader().getAppliedIndex() < other.getHeader().getAppliedIndex();
  }

  private static int orElse(int said, int otherwise) {
    return said == 0 ? otherwise : said;
  }
}
