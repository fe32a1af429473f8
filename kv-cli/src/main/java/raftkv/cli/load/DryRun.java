package raftkv.cli.load;

import java.io.PrintStream;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.Json;
import raftkv.cli.common.ResultPrinter;
import raftkv.cli.common.RootCommand;
import raftkv.cli.load.LoadPreview.Effect;

/** The output of {@code load --dry-run}, which has the form of revert's. */
final class DryRun {
  private final ResultPrinter printer;
  private final PrintStream out;
  private final long[] counts = new long[Effect.values().length];
  private @Nullable String firstUpdated;

  DryRun(RootCommand root) {
    this.printer = new ResultPrinter(root);
    this.out = root.terminal().out();
  }

  /** Counts an entry, and lists it if it would change its key. */
  void list(String key, Effect effect) {
    counts[effect.ordinal()]++;
    if (effect == Effect.UNCHANGED) {
      return;
    }
    if (effect == Effect.UPDATE && firstUpdated == null) {
      firstUpdated = key;
    }
    if (printer.isJson()) {
      out.println(new Json().with("operation", name(effect)).withKey("key", key));
    } else {
      out.print(name(effect) + '\t');
      printer.key(key);
      out.println();
    }
  }

  /** The first key whose value would be replaced, or null if there is none. */
  @Nullable String firstUpdated() {
    return firstUpdated;
  }

  void printSummary() {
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
