package raftkv.cli.ui;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.undo.Revert;
import raftkv.cli.undo.RevertPlan;
import raftkv.cli.undo.RevertPlan.Action;
import raftkv.client.KvException;
import raftkv.html.Tone;

/**
 * The revert of a key or folder, the undoing of writes, or the deletion of a folder. Comparing and
 * writing can take minutes, so both run on a thread of their own while pages show the progress.
 *
 * <pre>
 * COMPARING ──► READY ──► WRITING ──► ENDED
 *     └───────────┴── cancelled or failed ──┘
 * </pre>
 */
final class Plan {
  private static final int MAX_LISTED = 50;
  private static final int DIFF_LINES = 40;
  private static final int MAX_NAME_CHARS = 256 << 10;

  private enum Phase {
    COMPARING,
    READY,
    WRITING,
    ENDED
  }

  private record Listed(Action action, String key, ValueDiff diff) {}

  /** Keys can be long, so a hash tells those apart whose shortened names are equal. */
  private record Conflict(String name, int hash) {}

  final String id = KeyBrowser.secret();
  final Place place;

  private final Store store;
  private final Store.Scope scope;

  /** The index to return to; 0 to delete the keys, or to undo writes. */
  private final long target;

  private final @Nullable Undo undo;

  private final RevertPlan changes;

  // Only the running step touches these. Pages read them after the phase has changed.
  private final List<Listed> listed = new ArrayList<>();
  private final Set<Conflict> conflicts = new LinkedHashSet<>();
  private long conflicting;
  private boolean hasRun;
  private long nameChars;
  private @Nullable Revert revert;
  private @Nullable Exception failure;

  private Phase phase = Phase.COMPARING;
  private volatile long progress;
  private volatile boolean isCancelled;

  Plan(
      Store store,
      Place place,
      Store.Scope scope,
      long target,
      @Nullable Undo undo,
      boolean deletesFirst,
      Path temporary) {
    this.store = store;
    this.place = place;
    this.scope = scope;
    this.target = target;
    this.undo = undo;
    changes = new RevertPlan(temporary, true);
    // What the preview says about atomicity must hold.
    changes.neverSplit();
    if (deletesFirst) {
      changes.alwaysSplit();
    }
  }

  void compare() {
    run(
        Phase.READY,
        () -> {
          for (Span span : scope.spans()) {
            long done = progress;
            compare(span, read -> advance(done + read));
          }
          changes.readLimits(store.client());
          changes.forEach(this::list);
          return null;
        });
  }

  private void compare(Span span, LongConsumer onRead) throws IOException, InterruptedException {
    if (undo != null) {
      undo.compare(span, changes, onRead);
      return;
    }
    changes.compare(
        RevertPlan.stateAt(store.client(), span.keys(), scope.index()),
        target == 0 ? () -> null : RevertPlan.stateAt(store.client(), span.keys(), target),
        onRead);
  }

  private boolean isDeletion() {
    return target == 0 && undo == null;
  }

  private void list(RevertPlan.Change change) {
    if (listed.size() < MAX_LISTED && nameChars < MAX_NAME_CHARS) {
      nameChars += change.key().length();
      listed.add(
          new Listed(
              change.action(),
              change.key(),
              ValueDiff.of(change.current(), change.target(), DIFF_LINES)));
    }
  }

  /** Starts to write, once, however often the form is submitted. */
  synchronized void apply() {
    if (phase != Phase.READY) {
      return;
    }
    phase = Phase.WRITING;
    progress = 0;
    Revert started = new Revert(store.client(), changes, this::addConflict);
    revert = started;
    run(
        Phase.ENDED,
        () -> {
          started.run(this::advance);
          hasRun = true;
          findOtherChanges(started);
          return null;
        });
  }

  /** Stops once the list is full, because a key that is not listed could be counted twice. */
  private void findOtherChanges(Revert ended) throws IOException, InterruptedException {
    for (Span span : scope.spans()) {
      if (conflicting > MAX_LISTED || ended.previewEnd() <= scope.index()) {
        return;
      } else if (undo == null) {
        ended.findChangesSince(span.keys(), scope.index());
      } else {
        undo.findChanges(span, scope.index(), ended.previewEnd(), this::addConflict);
      }
    }
  }

  /** Returns whether all conflicts so far are listed. */
  private boolean addConflict(String key) {
    Conflict conflict = new Conflict(Page.brief(key), key.hashCode());
    if (!conflicts.contains(conflict) && ++conflicting <= MAX_LISTED) {
      conflicts.add(conflict);
    }
    return conflicting <= MAX_LISTED;
  }

  /** Returns what to undo after an unknown outcome. This asks the cluster. */
  Undo.Writes resolve() {
    Revert ended;
    synchronized (this) {
      ended = phase == Phase.ENDED ? revert : null;
    }
    if (ended == null || !ended.isUncertain()) {
      throw new UsageError("This plan has no write with an unknown outcome.");
    }
    return Undo.resolve(ended);
  }

  private void advance(long done) {
    progress = done;
    if (isCancelled) {
      throw new CancellationException();
    }
  }

  private void run(Phase next, Callable<?> step) {
    Runnable task =
        () -> {
          Phase reached = Phase.ENDED;
          try {
            step.call();
            reached = next;
          } catch (Exception e) {
            failure = e;
          } finally {
            enter(reached);
          }
        };
    Thread thread = new Thread(task, "kv-cli-ui-plan");
    thread.setDaemon(true);
    thread.start();
  }

  private synchronized void enter(Phase next) {
    phase = isCancelled ? Phase.ENDED : next;
    if (phase == Phase.ENDED) {
      try {
        changes.close();
      } catch (IOException ignored) {
        // The temporary file is no longer needed.
      }
    }
    notifyAll();
  }

  /** Stops after the current page or transaction. Returns whether any write was started. */
  synchronized boolean cancel() {
    isCancelled = true;
    if (phase == Phase.READY) {
      enter(Phase.ENDED);
    }
    return revert != null;
  }

  synchronized boolean isRunning() {
    return phase == Phase.COMPARING || phase == Phase.WRITING;
  }

  synchronized Reply render() throws InterruptedException {
    BooleanSupplier isLate = Store.deadline();
    while (isRunning() && !isLate.getAsBoolean()) {
      wait(Store.PAGE_TIME.toMillis());
    }
    String title = isDeletion() ? "Delete" : "Revert";
    Page page =
        new Page(
            store, title + " " + place.title(), Page.Tab.KEYS, isRunning() ? Page.ALWAYS : null);
    page.heading(place).endHeading();
    switch (phase) {
      case COMPARING ->
          addProgress(
              page,
              "Preparing the preview",
              Page.number(progress) + " keys compared. Nothing has been changed.");
      case READY -> addPreview(page, title);
      case WRITING ->
          addProgress(
              page,
              "Writing",
              Page.number(progress) + " of " + Page.count(changes.writes(), "key") + " done.");
      case ENDED -> addResult(page);
    }
    return page.reply();
  }

  private void addProgress(Page page, String title, String text) {
    page.notice(Tone.NEUTRAL, title, text).html.open("div", "actions");
    page.post("", "Stop", "cancel", "id", id)
        .button("", "Refresh", Form.link("plan", "id", id), "");
    page.html.end();
  }

  private void addPreview(Page page, String verb) {
    long writes = changes.writes();
    long skipped = changes.count(Action.SKIP);
    if (writes == 0) {
      String nothing = "Nothing to " + verb.toLowerCase(Locale.ROOT);
      page.notice(
          skipped > 0 ? Tone.WARNING : Tone.NEUTRAL,
          skipped > 0 ? "All differences are skipped" : nothing,
          skipped > 0 || target == 0
              ? ""
              : scope.limit("The state is the same as at index " + target));
    } else {
      String counts =
          Stream.of(Action.CREATE, Action.UPDATE, Action.DELETE)
              .filter(action -> changes.count(action) > 0)
              .map(action -> Page.number(changes.count(action)) + " to " + name(action))
              .collect(Collectors.joining(", "));
      String how =
          changes.isAtomic()
              ? ", in one transaction."
              : ". This takes several transactions, deletes first, so it is not atomic.";
      page.notice(Tone.WARNING, question(), counts + how);
    }
    addOmissions(page, skipped);
    page.html.open("div", "actions");
    if (writes > 0) {
      page.post("primary danger", verb + " " + Page.count(writes, "key"), "apply", "id", id);
    }
    page.post("", "Cancel", "cancel", "id", id).html.end();
    addChanges(page, writes + skipped);
  }

  private String question() {
    if (undo != null) {
      return undo.question();
    }
    return target == 0 ? "Delete these keys?" : "Revert to index " + target + "?";
  }

  private void addOmissions(Page page, long skipped) {
    if (skipped > 0) {
      page.notice(
          Tone.NEUTRAL,
          "Skipping " + Page.count(skipped, "key") + " with a lease",
          "A released lock must not return, and a held one must not be taken away. Change such keys one by one.");
    }
    if (scope.isPartial()) {
      page.notice(Tone.NEUTRAL, "Skipping any keys that you may not read", "");
    }
    if (undo != null) {
      undo.addSkipped(page);
    }
  }

  private void addChanges(Page page, long total) {
    for (Listed change : listed) {
      Tone tone =
          change.action == Action.CREATE
              ? Tone.GOOD
              : change.action == Action.DELETE ? Tone.BAD : Tone.NEUTRAL;
      page.html.open("section", "card write").open("p", "change");
      page.html.add("span", "badge " + tone.style(), name(change.action));
      page.html.add("a", "row", Page.brief(change.key), "href", Place.key(change.key).link()).end();
      if (change.action != Action.SKIP) {
        Secrets.mask(page.html, change.key, () -> change.diff.addTo(page.html));
      }
      page.html.end();
    }
    if (total > listed.size()) {
      page.html.add("p", "dim", "and " + Page.count(total - listed.size(), "more key"));
    }
  }

  private static String name(Action action) {
    return action.name().toLowerCase(Locale.ROOT);
  }

  private void addFailure(Page page) {
    if (failure != null && hasRun) {
      page.problem(409, "Other keys may have changed meanwhile", "The history shows them.");
    } else if (failure instanceof KvException refused
        && refused.reason().equals(KvException.COMPACTED)) {
      page.problem(
          410,
          "That state has been compacted",
          "The history starts at index "
              + refused.oldestIndex()
              + ". For an earlier state, use 'kv-server extract' on a backup, and 'kv-cli revert --from'.");
    } else if (failure instanceof KvException refused) {
      page.failure(refused);
    } else if (failure != null && !isCancelled) {
      page.problem(
          500, "Failed", failure + ". If the disk is full, start kv-cli ui with another TMPDIR.");
    }
  }

  private void addResult(Page page) {
    long written = revert == null ? 0 : revert.written();
    boolean isComplete =
        revert != null && revert.isComplete() && conflicting == 0 && failure == null;
    addFailure(page);
    if (conflicting > 0) {
      page.problem(
          409,
          (conflicting > MAX_LISTED ? "At least " : "")
              + (Page.count(conflicting, "key") + " changed after the preview"),
          "These were not overwritten: "
              + conflicts.stream().map(Conflict::name).collect(Collectors.joining(", "))
              + (conflicting > conflicts.size() ? ", …" : ""));
    }
    String done = (isDeletion() ? "Deleted " : "Reverted ") + Page.count(written, "key");
    if (revert == null || !revert.isUncertain()) {
      boolean hasSkipped = changes.skipsPermanentKey() || (undo != null && undo.skipsAny());
      page.notice(
          isComplete && !hasSkipped ? Tone.GOOD : Tone.NEUTRAL,
          written == 0 ? "Nothing was changed" : done,
          isCancelled && !isComplete ? "It was stopped." : "");
    }
    if (written > 0) {
      addOmissions(page, changes.count(Action.SKIP));
    }
    addNextSteps(page, isComplete);
  }

  private void addNextSteps(Page page, boolean isComplete) {
    page.html.open("div", "actions");
    page.button("primary", place.isKey() ? "Show the key" : "Show the folder", place.link(), "");
    String name = Page.shown(place.name());
    // Another preview of an undo would not show the other keys that have changed.
    boolean canRepeat =
        undo == null || (!undo.field().isEmpty() && (revert == null || !revert.isComplete()));
    if (!isComplete && canRepeat) {
      String field = undo != null ? "undo" : target == 0 ? "delete" : "to";
      String goal = undo != null ? undo.field() : Long.toString(target);
      boolean isFull =
          revert != null && failure instanceof KvException e && revert.deletesMayHelp(e);
      String text = isFull ? "Delete first, to make room…" : "Preview again";
      page.post("", text, "plan", place.field(), name, field, goal, "split", isFull ? "1" : "");
    }
    if (revert != null && revert.isUncertain()) {
      page.post("", "Undo…", "plan", place.field(), name, "id", id);
    } else if (revert != null && revert.written() > 0) {
      page.post("", "Undo…", "plan", place.field(), name, "undo", Undo.field(revert.indexes()));
    }
    page.html.end();
  }
}
