package raftkv.cli;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.FailureReporter;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.DurationText;
import raftkv.cli.common.options.LeaseId;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.DeletedKeys;
import raftkv.client.KvException;
import raftkv.client.LeaseCalls;
import raftkv.client.LeaseGrant;
import raftkv.client.LeaseInfo;

/** Creates, renews, shows, ends and lists leases. */
@Command(
    name = "lease",
    description = "Grant, renew, inspect, revoke and list leases.",
    customSynopsis = {
      "kv-cli lease grant TIME      (prints the id, for 'put --lease ID')",
      "       kv-cli lease keep-alive ID   (until stopped, or the lease is gone)",
      "       kv-cli lease info ID",
      "       kv-cli lease revoke ID",
      "       kv-cli lease list            (prints all ids)",
    },
    footer = {
      "",
      "A lease's keys are deleted when it expires or is revoked. Exit code 1 if the"
          + " lease is not found. With authentication, list needs root."
    })
final class LeaseCommand implements Subcommand {
  /** How often a lease is renewed in its time. */
  private static final int KEEP_ALIVES = 3;

  @ParentCommand private @Nullable RootCommand root;

  /** What to do with a lease. */
  enum Action {
    GRANT("grant"),
    KEEP_ALIVE("keep-alive"),
    INFO("info"),
    REVOKE("revoke"),
    LIST("list");

    private final String word;

    Action(String word) {
      this.word = word;
    }

    @Override
    public String toString() {
      return word;
    }
  }

  @Option(names = "--once", description = "keep-alive: renew the lease once.")
  private boolean once;

  @Parameters(
      index = "0",
      paramLabel = "ACTION",
      description = "grant, keep-alive, info, revoke or list.")
  private Action action = Action.INFO;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "TIME|ID",
      description = "A TTL, or a lease id.")
  private String word = "";

  @Override
  public boolean changesCluster() {
    return action != Action.INFO && action != Action.LIST;
  }

  @Override
  public Integer call() throws InterruptedException {
    RootCommand shared = Objects.requireNonNull(root);
    if (action == Action.LIST && !word.isEmpty()) {
      throw new UsageError("unexpected argument '" + word + "'");
    }
    if (action != Action.LIST && word.isEmpty()) {
      throw new UsageError("missing " + (action == Action.GRANT ? "TIME" : "ID"));
    }
    LeaseCalls leases = shared.client().leases();
    ResultPrinter printer = shared.printer();
    try {
      switch (action) {
        case GRANT -> print(printer, Futures.on(leases.grant(DurationText.parse(word))));
        case KEEP_ALIVE -> keepAlive(shared, leases, LeaseId.parse(word));
        case INFO ->
            print(printer, LeaseId.parse(word), Futures.on(leases.info(LeaseId.parse(word))));
        case REVOKE ->
            print(printer, LeaseId.parse(word), Futures.on(leases.revoke(LeaseId.parse(word))));
        case LIST -> print(printer, Futures.on(leases.list()));
      }
      return ExitCode.DONE;
    } catch (KvException failure) {
      if (failure.reason().equals(KvException.LEASE_NOT_FOUND)) {
        Json json = new Json().with("lease_id", word).with("found", false);
        printer.printNegative("lease " + word + " not found: it may have expired", json);
        return ExitCode.NOT_MET;
      }
      return new FailureReporter(shared).report(("lease " + action + " " + word).strip(), failure);
    }
  }

  private static void print(ResultPrinter printer, long[] ids) {
    for (long id : ids) {
      printer.print(Long.toString(id), ResultPrinter.withLease(new Json(), id));
    }
  }

  private static void print(ResultPrinter printer, LeaseGrant lease) {
    Json json = ResultPrinter.withLease(new Json(), lease.leaseId());
    printer.print(Long.toString(lease.leaseId()), json.with("ttl_ms", lease.ttl().toMillis()));
  }

  private static void print(ResultPrinter printer, long id, LeaseInfo lease) {
    String text =
        "lease "
            + id
            + ": "
            + seconds(lease.remaining())
            + " left of "
            + seconds(lease.ttl())
            + ", keys: "
            + lease.keyCount();
    Json json =
        ResultPrinter.withLease(new Json(), id)
            .with("ttl_ms", lease.ttl().toMillis())
            .with("remaining_ms", lease.remaining().toMillis())
            .with("key_count", lease.keyCount())
            .with("keys", lease.keys().stream().map(ResultPrinter::metadata).toList());
    printer.print(text, json);
    if (!printer.isJson()) {
      lease.keys().forEach(entry -> printer.listed(entry, false));
    }
  }

  private static void print(ResultPrinter printer, long id, DeletedKeys deleted) {
    Json json =
        ResultPrinter.withLease(new Json(), id)
            .with("deleted", deleted.count())
            .with("index", deleted.index());
    printer.print(
        "lease " + id + " ended at index " + deleted.index() + ", keys deleted: " + deleted.count(),
        json);
  }

  /** Renews the lease until its end. A failure counts only once the lease may have ended. */
  private void keepAlive(RootCommand shared, LeaseCalls leases, long id)
      throws InterruptedException {
    ResultPrinter printer = shared.printer();
    long aliveUntilNanos = System.nanoTime();
    while (true) {
      long sentNanos = System.nanoTime();
      Duration pause = Duration.ofMillis(100);
      try {
        Duration time = Futures.on(leases.keepAlive(id));
        aliveUntilNanos = sentNanos + time.toNanos();
        pause = time.dividedBy(KEEP_ALIVES);
        Json json = ResultPrinter.withLease(new Json(), id).with("ttl_ms", time.toMillis());
        printer.print("lease " + id + " lives for " + seconds(time), json);
      } catch (KvException failure) {
        if (!failure.isTransient() || System.nanoTime() - aliveUntilNanos >= 0) {
          throw failure;
        }
      }
      // The reader of a pipe waits for each line, and may have closed it.
      if (once || shared.terminal().out().checkError()) {
        return;
      }
      Thread.sleep(pause.toMillis());
    }
  }

  static String seconds(Duration time) {
    return Math.floorDiv(time.toMillis(), 100L) / 10.0 + " s";
  }
}
