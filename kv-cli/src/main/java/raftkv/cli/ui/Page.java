package raftkv.cli.ui;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.advice.AccessAdvice;
import raftkv.cli.undo.Lookalikes;
import raftkv.client.Keys;
import raftkv.client.KvException;
import raftkv.client.session.Outcome;
import raftkv.html.Html;
import raftkv.html.Tone;
import raftkv.html.Units;

/** The frame of all pages, and the elements that several of them show. */
final class Page {
  /** In place of a link to poll: the script reloads the page regardless of changes. */
  static final String ALWAYS = "";

  private static final String RULES = resource("ui.css");
  private static final String SCRIPT = resource("ui.js");
  static final String POLICY = Html.policy(RULES, SCRIPT);

  private static final int MAX_NAME_CHARS = 200;
  private static final int MAX_CRUMBS = 8;

  /** At either end of a name or of a folder's name, or next to another space. */
  private static final Pattern UNSEEN_SPACE = Pattern.compile("(?<![^/ ]) | (?![^/ ])");

  /** The sections of the navigation. */
  enum Tab {
    KEYS,
    CHANGES,
    LOCKS,
    CLIENTS,
    NONE
  }

  final Html html;
  private final Store store;
  private int status = 200;

  /**
   * Starts a page.
   *
   * @param poll what the script asks whether to reload the page; null for a page that is not live
   */
  Page(Store store, String title, Tab tab, @Nullable String poll) {
    this.store = store;
    html = new Html(title + " · " + store.health().name() + " · raft-kv", 0, RULES, SCRIPT);
    html.open("header", "top").open("a", "brand", "href", "./").text("raft-kv").end();
    store.health().addTo(html);
    html.open("p", "session");
    if (!store.user().isEmpty()) {
      html.add("span", "dim", store.user(), "title", "User");
    }
    if (store.isReadOnly()) {
      html.add("span", "badge warning", "Read-only");
    }
    html.add("button", "live", "Live", "id", "live", "hidden", "", "data-key", "p").end();
    html.open("div", "navigation").open("nav", "tabs", "aria-label", "Sections");
    tab("Keys", "./", tab == Tab.KEYS);
    tab("Changes", "history", tab == Tab.CHANGES);
    tab("Locks", "locks", tab == Tab.LOCKS);
    tab("Clients", "clients", tab == Tab.CLIENTS);
    html.end().open("form", "jump", "action", "go", "role", "search");
    String hint = "Key or part of one";
    input("to", "", "placeholder", hint, "aria-label", hint, "data-key", "/");
    html.add("button", "button", "Go").add("button", "button", "Search", "formaction", "search");
    html.end().end().end();
    if (poll == null) {
      html.open("main", "");
    } else {
      html.open("main", "", "data-poll", poll);
    }
  }

  private static String resource(String name) {
    try (InputStream in = Objects.requireNonNull(Page.class.getResourceAsStream(name))) {
      // Browsers normalize line breaks before they check the policy's hash.
      return new String(in.readAllBytes(), UTF_8).replace("\r\n", "\n");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A page for a request that is not admitted. It says nothing about the cluster. */
  static Reply refusal(int status, String title, String text) {
    Html html = new Html(title + " · raft-kv", 0, RULES, "").open("main", "");
    notice(html, Tone.BAD, title, text);
    return Reply.html(status, html.end());
  }

  /** The part of the frame that the script keeps up to date on every page. */
  static Reply health(Store store) {
    Html html = new Html("", 0, RULES, "");
    store.health().addTo(html);
    return Reply.html(200, html);
  }

  Reply reply() {
    html.end().open("footer", "dim");
    String[] keys = {
      "/", "go to, search", "j k", "next, previous", "u", "up", "h", "history", "p", "pause"
    };
    for (int i = 0; i < keys.length; i += 2) {
      html.open("span", "").add("kbd", "", keys[i]).text(keys[i + 1]).end();
    }
    if (!store.isReadOnly()) {
      html.open("span", "").add("kbd", "", "n").text("new").end();
      html.open("span", "").add("kbd", "", "e").text("edit").end();
    }
    return Reply.html(status, html.end());
  }

  Page tab(String text, String link, boolean isCurrent) {
    html.add("a", "", text, "href", link, "aria-current", isCurrent ? "page" : "false");
    return this;
  }

  /** Adds the path as a heading, and opens the row of buttons, which {@link #endHeading} ends. */
  Page heading(Place place) {
    Deque<Place> path = new ArrayDeque<>();
    for (Place at = place; !at.name().isEmpty() && path.size() < MAX_CRUMBS; ) {
      at = at.parent();
      path.push(at);
    }
    html.open("div", "heading").open("h1", "path");
    if (!path.isEmpty()) {
      if (!path.element().name().isEmpty()) {
        html.add("a", "root", "All keys", "href", "./").text("…");
      }
      for (Place folder : path) {
        String key = folder.equals(path.getLast()) ? "u" : "";
        html.open(
            "a", folder.name().isEmpty() ? "root" : "", "href", folder.link(), "data-key", key);
        html.text(folder.label()).endInline();
      }
    }
    html.add("span", place.name().isEmpty() ? "root" : "", place.label());
    html.end().open("div", "actions");
    return this;
  }

  Page endHeading() {
    html.end().end();
    return this;
  }

  /** Adds a link that looks like a button. The key is its keyboard shortcut, or empty. */
  Page button(String style, String text, String link, String key) {
    html.add("a", "button " + style, text, "href", link, "data-key", key);
    return this;
  }

  /** Adds a form with one button. The fields are pairs of name and value. */
  Page post(String style, String text, String action, String... fields) {
    html.open("form", "", "method", "post", "action", action);
    hidden(fields).html.add("button", "button " + style, text).end();
    return this;
  }

  Page hidden(String... fields) {
    for (int i = 0; i < fields.length; i += 2) {
      html.single("input", "", "type", "hidden", "name", fields[i], "value", fields[i + 1]);
    }
    return this;
  }

  Page input(String name, String value, String... attributes) {
    Stream<String> common =
        Stream.of(
            "name",
            name,
            "value",
            value,
            "autocomplete",
            "off",
            "autocapitalize",
            "off",
            "spellcheck",
            "false");
    html.single("input", "", Stream.concat(common, Stream.of(attributes)).toArray(String[]::new));
    return this;
  }

  /** Opens a table in a card. A title that starts with '#' is that of a column of numbers. */
  Page table(String style, String... titles) {
    html.open("div", "card wide").open("table", style).open("thead", "").open("tr", "");
    for (String title : titles) {
      html.add("th", title.startsWith("#") ? "number" : "", title.replace("#", ""));
    }
    html.end().end().open("tbody", "");
    return this;
  }

  Page endTable() {
    html.end().end().end();
    return this;
  }

  Page empty(String text) {
    html.add("p", "card empty dim", text);
    return this;
  }

  Page notice(Tone tone, String title, String text) {
    notice(html, tone, title, text);
    return this;
  }

  private static void notice(Html html, Tone tone, String title, String text) {
    html.open("div", "card notice " + tone.style(), "role", tone == Tone.BAD ? "alert" : "status");
    html.icon(tone).open("p", "").add("b", "", title).add("span", "", text).end().end();
  }

  Page problem(int status, String title, String text) {
    this.status = status;
    return notice(status == 409 ? Tone.WARNING : Tone.BAD, title, text);
  }

  /** Explains why a request to the cluster failed. */
  Page failure(KvException failure) {
    String advice = AccessAdvice.of(failure);
    String cause = Units.capitalized(shorten(String.valueOf(failure.getMessage()), 1_000));
    String text = cause + " (" + failure.reason() + ").";
    if (failure.outcome() != Outcome.NOT_APPLIED) {
      return problem(503, "The write may have been applied", text + " It is safe to repeat it.");
    }
    if (isDenial(failure)) {
      return problem(
          403,
          "Permission denied",
          "The user or certificate of kv-cli ui lacks the permission for this.");
    }
    if (advice != null) {
      return problem(503, "Cannot log in to the cluster", text + " In kv-cli ui, " + advice + ".");
    }
    return failure.isTransient()
        ? problem(503, "The cluster is unavailable", text)
        : problem(422, "The cluster rejected the request", text);
  }

  static boolean isDenial(KvException failure) {
    return failure.reason().equals(KvException.PERMISSION_DENIED)
        || failure.reason().equals(KvException.NOT_PERMITTED);
  }

  /** A key with escapes for all that is not visible. {@link Form#escapedKey} restores it. */
  static String shown(String key) {
    return typed(key.replace("\\", "\\\\"));
  }

  /** Adds such escapes to a key that was typed, and may have some already. */
  static String typed(String key) {
    String visible = Lookalikes.withUncomposedEscaped(Lookalikes.withBlanksEscaped(key));
    return UNSEEN_SPACE.matcher(visible).replaceAll("\\\\s");
  }

  /** Like {@link #shown}, but a checksum replaces the middle of a long name. */
  static String brief(String key) {
    if (!isLong(key)) {
      return shown(key);
    }
    int from = key.offsetByCodePoints(0, MAX_NAME_CHARS / 2);
    int to = key.offsetByCodePoints(key.length(), -MAX_NAME_CHARS / 2);
    CRC32 middle = new CRC32();
    middle.update(Keys.toBytes(key.substring(from, to)));
    String checksum = HexFormat.of().toHexDigits((int) middle.getValue());
    return shown(key.substring(0, from) + "…[" + checksum + "]…" + key.substring(to));
  }

  /** Whether {@link #brief} leaves out a part of it. */
  static boolean isLong(String key) {
    return key.codePointCount(0, key.length()) > MAX_NAME_CHARS;
  }

  static String shorten(String text, int maxChars) {
    if (text.length() <= maxChars) {
      return text;
    }
    boolean splitsPair = Character.isHighSurrogate(text.charAt(maxChars - 1));
    return text.substring(0, splitsPair ? maxChars - 1 : maxChars) + "…";
  }

  static String number(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  /** "1 key" or "1,200 keys". */
  static String count(long number, String noun) {
    return number(number) + " " + noun + (number == 1 ? "" : "s");
  }
}
