package raftkv.cli.ui;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.UsageError;
import raftkv.cli.common.cluster.Futures;
import raftkv.client.Compare;
import raftkv.client.GetResult;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Lifetime;
import raftkv.client.ReadMode;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.TxnResult;
import raftkv.html.Html;
import raftkv.html.Tone;
import raftkv.units.ByteSizes;

/**
 * Creates or edits a key. Only what was previewed is saved, and only if the key is still at the
 * index on which the edit is based. Whatever goes wrong, the response contains the user's text.
 */
final class Editor {
  private final Store store;
  private final Form form;

  private Place place = Place.prefix("");

  /** With escapes, as in the form. */
  private String typedKey = "";

  /** Whether the user chooses the key. */
  private boolean isNew;

  /** The key's modification index when the user last saw its value; 0 if it did not exist. */
  private long base;

  private ValueFormat format = ValueFormat.TEXT;
  private String text = "";

  /** The digest of the key and value in the preview; empty without one. */
  private String previewed = "";

  private boolean isConflict;
  private boolean keepsIndentation;

  /** Whether the user has clicked to see a secret, or is creating it. */
  private boolean isRevealed;

  Editor(Store store, Form form) {
    this.store = store;
    this.form = form;
  }

  /**
   * The page's address names the base. After Back or a reload, a browser fetches the page again but
   * restores the user's text, and a fresh base would let that text replace a change that the user
   * has never seen.
   */
  Reply open() {
    place = Place.ofQuery(form);
    if (store.isReadOnly()) {
      return Reply.redirect(place.link());
    }
    isNew = !place.isKey();
    typedKey = Page.shown(place.name());
    if (isNew) {
      return finish(start());
    }
    KvEntry entry = store.client().get(place.name()).entry();
    if (KubernetesObject.in(entry) != null) {
      return Reply.redirect(place.link());
    }
    if (form.text("base").isEmpty()) {
      return Reply.redirect(place.link("edit", "base", Long.toString(modIndex(entry))));
    }
    base = form.number("base");
    isRevealed = base == 0;
    Page page = start();
    if (modIndex(entry) != base) {
      page.notice(Tone.WARNING, "The key has changed", "This edit began before that change.");
      page.html.open("p", "").add("a", "", "Edit the current value", "href", place.link("edit"));
      page.html.end();
      entry = editedVersion(place.name());
    }
    if (entry != null) {
      byte[] value = entry.value().toBytes();
      format = JsonSpacing.needsIndenting(value) ? ValueFormat.JSON : ValueFormat.of(value);
      text = format.write(value);
    }
    return finish(page);
  }

  /** Null if the key did not exist, or that version has been compacted. */
  private @Nullable KvEntry editedVersion(String key) {
    GetResult old =
        base == 0
            ? null
            : Futures.orNull(store.client().async().get(key, ReadMode.LINEARIZABLE.at(base)));
    return old == null ? null : old.entry();
  }

  Reply submit() {
    typedKey = Page.typed(form.text("key"));
    isNew = form.number("new") > 0;
    place = isNew ? Place.prefix(form.escapedKey("prefix")) : Place.key(form.escapedKey("key"));
    isRevealed = !form.text("revealed").isEmpty();
    base = form.number("base");
    format = ValueFormat.named(form.text("format"));
    text = new String(form.bytes("value"), UTF_8).replace("\r\n", "\n");
    Page page = start();
    try {
      byte[] value = format.parse(form.bytes("value"));
      value = format == ValueFormat.JSON ? onOneLine(value) : value;
      if (!form.text("as").isEmpty()) {
        convert(value, ValueFormat.named(form.text("as")));
        return finish(page);
      }
      Place key = Place.key(form.escapedKey("key"));
      long savedIndex = saveOrPreview(page, key.name(), value);
      if (savedIndex > 0) {
        return Reply.redirect(key.link("key", "saved", Long.toString(savedIndex)));
      }
    } catch (UsageError invalid) {
      page.problem(400, "Not saved", String.valueOf(invalid.getMessage()));
    } catch (KvException failure) {
      page.failure(failure);
      previewed = form.text("previewed");
    }
    return finish(page);
  }

  /** Text that is not JSON stays as it is, because its white space may mean something. */
  private byte[] onOneLine(byte[] indented) {
    KvEntry entry = isNew ? null : store.client().get(place.name()).entry();
    byte[] stored = entry == null ? new byte[0] : entry.value().toBytes();
    String model = JsonSpacing.needsIndenting(stored) ? Keys.of(stored) : null;
    String json = JsonSpacing.restore(Keys.of(indented), model);
    keepsIndentation = json == null;
    return json == null ? indented : Keys.toBytes(json);
  }

  private void convert(byte[] value, ValueFormat wanted) {
    ValueFormat plainest = ValueFormat.of(value);
    if (wanted.isText() && !plainest.isText()) {
      throw new UsageError("The value has bytes or mixed line breaks that plain text would lose.");
    }
    if (wanted == ValueFormat.JSON && !JsonSpacing.needsIndenting(value)) {
      throw new UsageError(
          "Only a JSON object or array on one line, up to 256 KiB, can be indented.");
    }
    format = wanted.isText() ? plainest : wanted;
    text = format.write(value);
  }

  /** Returns the index at which the key has the value, or 0 after adding a preview. */
  private long saveOrPreview(Page page, String key, byte[] value) {
    String digest = digest(key, value);
    boolean isConfirmed = !form.text("save").isEmpty() && digest.equals(form.text("previewed"));
    KvEntry current = store.client().get(key).entry();
    if (KubernetesObject.in(current) != null) {
      throw new UsageError("The key holds a Kubernetes object. Change it with kubectl.");
    }
    if (isConfirmed && modIndex(current) == base) {
      // A put without a lifetime would detach the key from its lease.
      boolean isLeased = current != null && current.leaseId() != 0;
      TxnOperation put =
          TxnOperation.put(key, typed(value, current))
              .with(isLeased ? new Lifetime.Unchanged() : Lifetime.UNLIMITED);
      TxnResult result = store.client().txn(Txn.when(Compare.modIndex(key, base)).then(put));
      if (result.succeeded()) {
        return result.index();
      }
      current = store.client().get(key).entry();
    }
    if (isConfirmed && current != null && Arrays.equals(current.value().toBytes(), value)) {
      // The form was submitted twice, or the first response was lost.
      return current.modIndex();
    }
    if (isNew && current != null) {
      page.problem(409, "This key already exists", "Choose another name, or edit that key.");
      page.html
          .open("p", "")
          .add(
              "a", "", "Open " + Page.brief(key), "href", Place.key(key).link(), "target", "_blank")
          .end();
      return 0;
    }
    if (isNew) {
      KeyPreview.add(page, key);
    }
    addPreview(page, current, value);
    previewed = digest;
    return 0;
  }

  private void addPreview(Page page, @Nullable KvEntry current, byte[] value) {
    isConflict = modIndex(current) != base;
    if (isConflict) {
      String what = current == null ? "deleted" : "changed";
      page.problem(
          409,
          "The key was " + what + " while you were editing",
          current == null
              ? "Nothing was saved. Overwrite creates the key again, without a lease, so it would never expire."
              : "Nothing was saved. Your text is below: merge the changes, or overwrite theirs.");
    }
    warnOfBrokenJson(page, current, value);
    page.html.open("div", "columns");
    if (isConflict && current != null && base > 0) {
      addTheirChange(page, current);
    }
    base = modIndex(current);
    addOwnChange(page, current, value);
    page.html.end();
  }

  private void warnOfBrokenJson(Page page, @Nullable KvEntry current, byte[] value) {
    boolean wasJson =
        format == ValueFormat.JSON
            || (current != null && JsonText.isDocument(Keys.of(current.value().toBytes())));
    String error = wasJson ? JsonText.findError(Keys.of(value)) : null;
    String asTyped = keepsIndentation ? "It would be saved as typed, with the indentation." : "";
    if (error != null) {
      page.notice(Tone.WARNING, "This is no longer valid JSON", "Check " + error + ". " + asTyped);
    } else if (keepsIndentation) {
      page.notice(Tone.WARNING, "This JSON is too long to put on one line", asTyped);
    }
  }

  private static long modIndex(@Nullable KvEntry entry) {
    return entry == null ? 0 : entry.modIndex();
  }

  /** The store distinguishes text from bytes, so a value keeps its type where it can. */
  private static KvValue typed(byte[] value, @Nullable KvEntry current) {
    String asText = Keys.of(value);
    boolean wasBytes = current != null && current.value() instanceof KvValue.Raw;
    return wasBytes || Keys.isBinary(asText) ? KvValue.of(value) : KvValue.of(asText);
  }

  private void addTheirChange(Page page, KvEntry current) {
    KvEntry edited = editedVersion(current.key());
    if (edited != null) {
      page.html.open("section", "card").add("h2", "", "Their change");
      addDiff(page.html, edited.value(), current.value());
      page.html.end();
    }
  }

  private void addOwnChange(Page page, @Nullable KvEntry current, byte[] value) {
    String size = ByteSizes.format(value.length);
    boolean isLeased = current != null && current.leaseId() != 0;
    page.html.open("section", "card").open("header", "");
    page.html.add("h2", "", isConflict ? "What saving would change" : "Preview");
    page.html
        .add(
            "p",
            "dim",
            size + (current == null ? ", a new key" : isLeased ? ", keeps its lease" : ""))
        .end();
    KvValue before = current == null ? null : current.value();
    if (keepsIndentation && before != null && JsonSpacing.needsIndenting(before.toBytes())) {
      // A notice names the indentation, in which the mistake would be hard to find.
      before = KvValue.of(ValueFormat.JSON.write(before.toBytes()));
    }
    addDiff(page.html, before, typed(value, current));
    page.html.end();
  }

  private void addDiff(Html html, @Nullable KvValue before, KvValue after) {
    mask(html, () -> ValueDiff.of(before, after, KeyPage.DIFF_LINES).addTo(html));
  }

  private void mask(Html html, Runnable content) {
    Secrets.mask(html, isNew ? "" : place.name(), isRevealed, content);
  }

  private static String digest(String key, byte[] value) {
    try {
      MessageDigest sum = MessageDigest.getInstance("SHA-256");
      sum.update(sum.digest(Keys.toBytes(key)));
      return HexFormat.of().formatHex(sum.digest(value));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  private Page start() {
    String title = isNew ? "New key" : "Edit " + place.title();
    return new Page(store, title, Page.Tab.KEYS, null).heading(place).endHeading();
  }

  private Reply finish(Page page) {
    boolean isSubmitted = !form.text("format").isEmpty();
    Html html = page.html;
    html.open(
        "form",
        "card editor",
        "method",
        "post",
        "action",
        "edit",
        "data-unsaved",
        Boolean.toString(isSubmitted));
    page.hidden("base", Long.toString(base), "format", format.name(), "previewed", previewed);
    boolean startsAtKey = isNew && !isSubmitted;
    if (isNew) {
      page.hidden("new", "1", "prefix", Page.shown(place.name()));
      html.add("label", "", "Key", "for", "key");
      page.input(
          "key",
          typedKey,
          "id",
          "key",
          "required",
          "",
          startsAtKey ? "autofocus" : "data-typed",
          "");
    } else {
      page.hidden("key", typedKey, "revealed", isRevealed ? "1" : "");
    }
    addValue(html, !isSubmitted && !isNew);
    addButtons(page);
    html.end();
    return page.reply();
  }

  private void addValue(Html html, boolean hasFocus) {
    html.open("div", "spread").add("label", "", "Value", "for", "value");
    html.add("small", "", format.help).end();
    mask(html, () -> addTextArea(html, hasFocus));
  }

  private void addTextArea(Html html, boolean hasFocus) {
    html.verbatim(
        "textarea",
        "",
        text,
        "name",
        "value",
        "id",
        "value",
        "spellcheck",
        "false",
        "autocapitalize",
        "off",
        hasFocus ? "autofocus" : "data-typed",
        "");
  }

  private void addButtons(Page page) {
    Html html = page.html.open("div", "heading").open("div", "actions");
    // The first button is the one that Enter presses.
    html.add(
        "button", previewed.isEmpty() ? "button primary" : "button", "Preview", "id", "preview");
    if (!previewed.isEmpty()) {
      String label = isConflict ? "Overwrite" : "Save";
      html.add(
          "button",
          isConflict ? "button danger" : "button primary",
          label,
          "name",
          "save",
          "value",
          "1",
          "id",
          // Ctrl-Enter presses only "save".
          isConflict ? "overwrite" : "save");
    }
    page.button("", "Cancel", place.link(), "").html.end();
    html.open("div", "tabs", "role", "group", "aria-label", "Format");
    for (ValueFormat other :
        List.of(ValueFormat.TEXT, ValueFormat.JSON, ValueFormat.ESCAPED, ValueFormat.HEX)) {
      String isCurrent = Boolean.toString(other == format || (other.isText() && format.isText()));
      html.add(
          "button",
          "",
          other.label(),
          "name",
          "as",
          "value",
          other.name(),
          "aria-pressed",
          isCurrent,
          "formnovalidate",
          "");
    }
    html.end().end();
  }
}
