package raftkv.cli.ui;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import raftkv.cli.common.UsageError;
import raftkv.client.KvEntry;
import raftkv.client.ListPage;
import raftkv.client.PageRequest.Order;
import raftkv.html.Html;

/**
 * One step of the search for a part of a key's name. Nodes cannot filter by name, so it lists the
 * keys, one request at a time and without their values. The link to the next step holds all state.
 */
final class SearchPage {
  static final int MAX_STEP_KEYS = 20_000;

  private static final int LISTED_KEYS = 1_000;
  private static final int MAX_TEXT_CHARS = 200;

  private final Store store;
  private final String text;
  private final long searchedBefore;
  private final long foundBefore;
  private final List<String> matches = new ArrayList<>();

  /** The last key that has been searched; empty at the start. */
  private String last;

  private long searched;
  private long nameBytes;

  SearchPage(Store store, Form query) {
    this.store = store;
    text = query.escapedKey("to");
    last = query.text("after");
    searchedBefore = query.number("searched");
    foundBefore = query.number("found");
  }

  static String link(String text) {
    return Form.link("search", "to", Page.shown(text));
  }

  Reply render() {
    if (text.isEmpty()) {
      return Reply.redirect("./");
    }
    if (text.length() > MAX_TEXT_CHARS) {
      throw new UsageError("Search for at most " + MAX_TEXT_CHARS + " characters.");
    }
    Store.Scope scope = store.scope(Span.prefix(""));
    boolean isComplete = search(scope);
    Page page = new Page(store, "Search for " + Page.shown(text), Page.Tab.KEYS, null);
    Html html = page.html.open("h1", "path").text("Keys that contain ");
    html.add("span", "", Page.shown(text)).end();
    page.table("listing matches", "Name");
    for (String key : matches) {
      html.open("tr", "");
      FolderPage.addName(html, Place.key(key), Page.brief(key));
      html.end();
    }
    page.endTable();
    addProgress(page, scope, isComplete);
    return page.reply();
  }

  /** Returns whether it has reached the last key. */
  private boolean search(Store.Scope scope) {
    BooleanSupplier isLate = Store.deadline();
    // Lower case would depend on the neighboring letters, for the Greek sigma.
    String wanted = text.toUpperCase(Locale.ROOT);
    for (Span span : scope.spans()) {
      for (Span rest = rest(span); !rest.isEmpty(); rest = rest(span)) {
        if (searched >= MAX_STEP_KEYS || (searched > 0 && isLate.getAsBoolean())) {
          return false;
        }
        ListPage found = store.keys(rest, LISTED_KEYS, Order.ASCENDING);
        if (!found.entries().stream().allMatch(entry -> examine(entry, wanted))) {
          return false;
        }
        if (found.nextPageToken().isEmpty()) {
          break;
        }
      }
    }
    return true;
  }

  private Span rest(Span span) {
    return last.isEmpty() ? span : span.after(Span.key(last));
  }

  /** Returns false if the key matches, but the page is full. */
  private boolean examine(KvEntry entry, String wanted) {
    if (entry.key().toUpperCase(Locale.ROOT).contains(wanted)) {
      if (matches.size() == FolderPage.ROWS || nameBytes > FolderPage.MAX_NAME_BYTES) {
        return false;
      }
      matches.add(entry.key());
      nameBytes += Span.bytes(entry.key()).size();
    }
    last = entry.key();
    searched++;
    return true;
  }

  private void addProgress(Page page, Store.Scope scope, boolean isComplete) {
    long found = foundBefore + matches.size();
    long done = searchedBefore + searched;
    String keys =
        isComplete
            ? Page.count(done, "key")
            : "the first " + Page.number(done) + " of " + Page.count(scope.count(), "key");
    String hidden = scope.isPartial() ? " that you may read." : ".";
    page.html.open("div", "heading", "id", "progress");
    page.html.add("p", "dim", "Found " + Page.number(found) + " in " + keys + hidden);
    page.html.open("nav", "actions", "aria-label", "Pages");
    if (!isComplete) {
      String next =
          Form.link(
              "search",
              "to",
              Page.shown(text),
              "after",
              last,
              "searched",
              Long.toString(done),
              "found",
              Long.toString(found));
      page.button("more", "Continue", next, "]");
    }
    page.endHeading();
  }
}
