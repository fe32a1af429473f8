package raftkv.cli.ui;

import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.undo.Timeline;
import raftkv.html.Units;
import raftkv.units.PointInTime;

/** The most recent plans, and the requests that create and control them. */
final class Plans implements AutoCloseable {
  /** Each has a temporary file. A new plan replaces the oldest one that is not running. */
  static final int MAX_PLANS = 8;

  private static final int MAX_RUNNING = 2;
  private static final String BUSY =
      "Other reverts or deletions are still running. Try again when they have ended.";
  private static final Duration MARKS_TIMEOUT = Duration.ofSeconds(2);

  private final Store store;
  private final Path temporary;
  private final Map<String, Plan> plans = new LinkedHashMap<>();

  Plans(Store store, Path temporary) {
    this.store = store;
    this.temporary = temporary;
  }

  Reply askForTarget(Form query) {
    Place place = Place.ofQuery(query);
    return store.isReadOnly() ? Reply.redirect(place.link()) : targetForm(place, "", null);
  }

  private Reply targetForm(Place place, String typed, @Nullable String problem) {
    Page page = new Page(store, "Revert " + place.title(), Page.Tab.KEYS, null);
    page.heading(place).endHeading();
    if (problem != null) {
      page.problem(400, "No preview", Units.capitalized(problem));
    }
    page.html.open("form", "card editor", "method", "post", "action", "plan");
    page.html.add("label", "", "Revert to", "for", "to");
    page.hidden(place.field(), Page.shown(place.name()));
    page.input("to", typed, "id", "to", "required", "", "autofocus", "");
    page.html.add(
        "small", "", "An index (1234), a time ago (5m) or a timestamp (2026-03-01T14:05:00Z).");
    page.html.open("div", "actions").add("button", "button primary", "Preview");
    page.button("", "Choose from the history", place.link("history"), "");
    page.button("", "Cancel", place.link(), "").html.end().end();
    return page.reply();
  }

  Reply create(Form form) throws InterruptedException {
    Place place = Place.ofForm(form);
    // First, so that the scope's index is not older than a write that this finds.
    Undo.Writes writes =
        form.text("id").isEmpty() ? new Undo.Writes(form.text("undo"), "") : find(form).resolve();
    Store.Scope scope = store.scope(place.span());
    boolean deletesFirst = form.number("split") > 0;
    if (!writes.field().isEmpty() || !writes.remark().isEmpty()) {
      Undo undo = new Undo(store.client(), writes, scope.index());
      return start(place, scope, 0, undo, deletesFirst);
    }
    try {
      long target = form.text("delete").isEmpty() ? resolve(form.text("to").strip(), scope) : 0;
      return start(place, scope, target, null, deletesFirst);
    } catch (UsageError invalid) {
      if (!form.text("delete").isEmpty()) {
        throw invalid;
      }
      return targetForm(place, form.text("to"), String.valueOf(invalid.getMessage()));
    }
  }

  private long resolve(String when, Store.Scope scope) throws InterruptedException {
    return switch (PointInTime.parse(when, UsageError::new)) {
      case PointInTime.Index(long index) when index >= 1 && index <= scope.index() -> index;
      case PointInTime.Index _ ->
          throw new UsageError(when + " is not an index from 1 to " + scope.index() + ".");
      case PointInTime.Time time -> resolve(when, time, scope);
    };
  }

  private long resolve(String when, PointInTime.Time time, Store.Scope scope)
      throws InterruptedException {
    Timeline times =
        Timeline.load(store.client().cluster(), scope.by().clusterId(), 0, MARKS_TIMEOUT);
    if (times.isFuture(time)) {
      throw new UsageError(when + " is in the future.");
    }
    Timeline.Bounds bounds = times.around(time);
    Long index = null;
    for (Span span : scope.spans()) {
      index = bounds.select(store.client(), span.keys(), scope.index());
      if (index == null) {
        break;
      }
    }
    if (index == null || index < 1) {
      throw new UsageError(
          "The nodes do not know the index of " + when + ". Choose one from the history.");
    }
    return index;
  }

  private synchronized Reply start(
      Place place, Store.Scope scope, long target, @Nullable Undo undo, boolean deletesFirst) {
    if (plans.values().stream().filter(Plan::isRunning).count() >= MAX_RUNNING) {
      throw new UsageError(BUSY);
    }
    if (plans.size() == MAX_PLANS) {
      Plan oldest =
          plans.values().stream()
              .filter(plan -> !plan.isRunning())
              .findFirst()
              .orElseThrow(() -> new UsageError(BUSY));
      oldest.cancel();
      plans.remove(oldest.id);
    }
    Plan plan;
    try {
      plan = new Plan(store, place, scope, target, undo, deletesFirst, temporary);
    } catch (UncheckedIOException e) {
      throw new UsageError(
          "Cannot write to " + temporary + ". Start kv-cli ui with another TMPDIR.");
    }
    plans.put(plan.id, plan);
    plan.compare();
    return Reply.redirect(Form.link("plan", "id", plan.id));
  }

  private synchronized Plan find(Form form) {
    Plan plan = plans.get(form.text("id"));
    if (plan == null) {
      throw new UsageError("This preview has been replaced by newer ones. Start it again.");
    }
    return plan;
  }

  Reply show(Form query) throws InterruptedException {
    return find(query).render();
  }

  synchronized Reply apply(Form form) {
    Plan plan = find(form);
    plan.apply();
    return Reply.redirect(Form.link("plan", "id", plan.id));
  }

  Reply cancel(Form form) {
    Plan plan = find(form);
    return Reply.redirect(plan.cancel() ? Form.link("plan", "id", plan.id) : plan.place.link());
  }

  @Override
  public synchronized void close() {
    plans.values().forEach(Plan::cancel);
  }
}
