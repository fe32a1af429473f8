package raftkv.cli.load;

import java.io.IOException;
import java.io.PrintStream;
import java.util.Locale;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.cluster.BulkRequests;
import raftkv.cli.common.cluster.Futures;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.cli.common.output.ResultPrinter;
import raftkv.client.KvEntry;
import raftkv.client.ReadMode;

/**
 * {@code load --dry-run}: compares the entries of a file with the cluster, in order, and prints
 * what revert would. It holds only the entries whose reads are in flight.
 */
final class DryRun {
  /** What storing an entry would do to the current value. */
  private enum Effect {
    CREATE,
    UPDATE,
    UNCHANGED
  }

  private final RootCommand root;
  private final ResultPrinter printer;
  private final PrintStream out;
  private final BulkRequests reads = new BulkRequests(BulkRequests.LARGE_RESPONSES);
  private final long[] counts = new long[Effect.values().length];

  DryRun(RootCommand root) {
    this.root = root;
    this.printer = root.printer();
    this.out = root.terminal().out();
  }

  int run(LoadFile file) throws IOException {
    try (LoadFile.Lines lines = file.lines()) {
      for (LoadEntry entry = lines.next(); entry != null; entry = lines.next()) {
        compare(entry);
      }
    }
    int code = reads.end(printer);
    printSummary();
    return code;
  }

  private void compare(LoadEntry entry) {
    reads.send(() -> {
      var read = root.client().async().get(entry.key(), ReadMode.LINEARIZABLE);
      return () -> {
        KvEntry now = Futures.on(read).entry();
        // A load also takes the key off its lease.
        boolean isSame = now != null && now.leaseId() == 0 && now.value().equals(entry.value());
        list(entry.key(), now == null ? Effect.CREATE : isSame ? Effect.UNCHANGED : Effect.UPDATE);
        return ExitCode.DONE;
      };
    });
  }

  /** Counts an entry, and lists it if it would change its key. */
  private void list(String key, Effect effect) {
    counts[effect.ordinal()]++;
    if (effect == Effect.UNCHANGED) {
      return;
    }
    if (printer.isJson()) {
      out.println(new Json().with("operation", name(effect)).withKey("key", key));
    } else {
      out.print(name(effect) + '\t');
      printer.key(key);
      out.println();
    }
  }

  private void printSummary() {
    Json json = new Json();
    for (Effect effect : Effect.values()) {
      json.with(name(effect), counts[effect.ordinal()]);
    }
    printer.print(
        ("dry run: " + counts[Effect.CREATE.ordinal()] + " to create, ")
            + (counts[Effect.UPDATE.ordinal()] + " to update, ")
            + (counts[Effect.UNCHANGED.ordinal()] + " unchanged"),
        json.with("dry_run", true));
    out.flush();
  }

  private static String name(Effect effect) {
    return effect.name().toLowerCase(Locale.ROOT);
  }
}
