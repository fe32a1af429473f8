package raftkv.cli.undo;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParentCommand;
import raftkv.cli.common.ExitCode;
import raftkv.cli.common.Subcommand;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.advice.KeyHints;
import raftkv.cli.common.cluster.Pages;
import raftkv.cli.common.options.CommandText;
import raftkv.cli.common.options.RootCommand;
import raftkv.cli.common.output.Json;
import raftkv.client.CountResult;
import raftkv.client.KeyRange;
import raftkv.client.KvEntry;
import raftkv.client.ReadMode;
import raftkv.client.WatchEvent;
import raftkv.client.WatchOptions;
import raftkv.units.PointInTime;

/** Lists past changes. */
@Command(
    name = "history",
    description = "List past changes to a key or prefix, oldest first.",
    footer = {
      "",
      "Each line has the index, the time (UTC), create, update or delete, and the key."
          + " The time is just before the change; <TIME means that only an upper bound is known.",
      "",
      KeyOrPrefix.WHEN,
    })
public final class HistoryCommand implements Subcommand {
  /** Short, since one node that hangs delays the command although the others have responded. */
  private static final Duration MARKS_TIMEOUT = Duration.ofSeconds(2);

  @ParentCommand private @Nullable RootCommand root;
  @Mixin private KeyOrPrefix selection = new KeyOrPrefix();

  @Option(
      names = "--since",
      paramLabel = "WHEN",
      description = "Start here. Default: the oldest change that the cluster retains.")
  private @Nullable String since;

  @Option(names = "--diff", description = "Show how each value changed.")
  private boolean diff;

  @Override
  public boolean changesCluster() {
    return false;
  }

  @Override
  public Integer call() throws InterruptedException {
    RootCommand shared = Objects.requireNonNull(root);
    KeyRange keys = selection.range(shared);
    PointInTime start = PointInTime.parse(since == null ? "1" : since, UsageError::new);
    UndoPrinter printer = new UndoPrinter(shared, keys);
    CountResult now = shared.client().count(keys, ReadMode.LINEARIZABLE);
    Timeline times = timeline(shared, now, start);
    if (start instanceof PointInTime.Time && times.isEmpty()) {
      times.problems().forEach(printer::hint);
      printer.hint("history: no node has time marks: give --since an index, or omit it");
      return ExitCode.REFUSED;
    }
    WatchOptions from = WatchOptions.from(firstIndex(start, times));
    int code = ExitCode.DONE;
    try (Changes changes =
        new Changes(
            shared.client(), keys, diff ? from.withPrevious() : from, now.by().appliedIndex())) {
      WatchEvent event = changes.next();
      if (since != null && changes.firstIndex() > from.fromIndex()) {
        code = ExitCode.REFUSED;
        printer.hint(
            "earlier changes are missing: the history starts at index " + changes.firstIndex());
        printer.printArchiveHint(since);
      }
      if (event == null) {
        code = ExitCode.worse(code, reportNoChanges(shared, keys, changes.firstIndex()));
      }
      for (long count = 1; event != null; event = changes.next(), count++) {
        print(printer, event, times.around(event.index()));
        // The check flushes the output.
        if (count % Pages.MAX_ENTRIES == 0 && shared.terminal().out().checkError()) {
          break;
        }
      }
    }
    return code;
  }

  /** Fails if the user has probably meant a prefix. */
  private static int reportNoChanges(RootCommand root, KeyRange keys, long firstIndex) {
    String name = CommandText.keyOrPrefix(keys);
    KeyHints.refusePattern(root, name, ReadMode.LINEARIZABLE);
    root.note("no changes from index " + firstIndex + " on");
    if (keys instanceof KeyRange.Key && name.endsWith("/") && !root.client().get(name).found()) {
      KeyHints.aboutKey(root, name, "history --prefix");
      return ExitCode.NOT_MET;
    }
    return ExitCode.DONE;
  }

  /** Loads the marks that a point needs, and rejects a time in the future. */
  static Timeline timeline(RootCommand root, CountResult now, PointInTime point) {
    long fromIndex = point instanceof PointInTime.Index given ? given.index() : 0;
    Timeline times =
        Timeline.load(
            root.cluster(), now.by().clusterId(), fromIndex, root.timeoutOr(MARKS_TIMEOUT));
    if (point instanceof PointInTime.At at && times.isFuture(at)) {
      throw new UsageError(at.instant() + " is in the future");
    }
    return times;
  }

  /** Where no mark covers a time, the list starts earlier, so that it omits nothing. */
  private static long firstIndex(PointInTime start, Timeline times) {
    return switch (start) {
      case PointInTime.Index(long index) -> Math.max(1, index);
      case PointInTime.Time time -> {
        Timeline.Mark before = times.around(time).before();
        yield before == null ? 1 : before.index() + 1;
      }
    };
  }

  private void print(UndoPrinter printer, WatchEvent event, Timeline.Bounds committed) {
    KvEntry entry = event.entry();
    KvEntry previous = event.previous();
    String operation = entry == null ? "delete" : entry.version() == 1 ? "create" : "update";
    Instant shown = committed.shownTime();
    String time = shown == null ? null : shown.toString();
    Json json =
        new Json()
            .with("index", event.index())
            .with("time", committed.isTight() ? time : null)
            .with("operation", operation)
            .withKey("key", event.key());
    String column = time == null ? "-" : time;
    if (time != null && !committed.isTight()) {
      column = "<" + time;
      json.with("before", time);
    }
    List<String> lines =
        diff
            ? Diff.of(
                previous == null ? null : previous.value(), entry == null ? null : entry.value())
            : null;
    printer.printChange(event.index() + "\t" + column + '\t' + operation, event.key(), json, lines);
  }
}
