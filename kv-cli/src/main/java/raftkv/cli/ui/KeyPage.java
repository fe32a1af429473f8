package raftkv.cli.ui;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.cluster.Futures;
import raftkv.client.Compare;
import raftkv.client.GetResult;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.LeaseInfo;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.html.Html;
import raftkv.html.Tone;
import raftkv.html.Units;
import raftkv.units.Ages;
import raftkv.units.ByteSizes;

/** Shows, downloads and deletes one key. */
final class KeyPage {
  static final int DIFF_LINES = 400;

  private static final int MAX_TEXT_BYTES = 256 << 10;
  private static final int MAX_HEX_BYTES = 32 << 10;
  private static final int HEX_COLUMNS = 16;

  private final Store store;
  private final Form form;

  KeyPage(Store store, Form form) {
    this.store = store;
    this.form = form;
  }

  Reply show() {
    Place place = Place.key(form.text("key"));
    GetResult found = store.client().get(place.name());
    KvEntry entry = found.entry();
    // A lease counts down without any change.
    boolean isLeased = entry != null && entry.leaseId() != 0;
    String poll = isLeased ? Page.ALWAYS : HistoryPage.pollLink(place, found.by().appliedIndex());
    Page page = new Page(store, place.title(), Page.Tab.KEYS, poll).heading(place);
    KubernetesObject object = KubernetesObject.in(entry);
    addButtons(page, place, entry != null, object == null);
    page.endHeading();
    if (entry == null) {
      if (form.number("deleted") > 0) {
        page.notice(Tone.GOOD, "Deleted", "The history has the value until it is compacted.");
      }
      return page.empty("This key does not exist.").reply();
    }
    if (form.number("saved") == entry.modIndex()) {
      page.notice(Tone.GOOD, "Saved", "This is version " + entry.version() + " of the key.");
    }
    byte[] value = entry.value().toBytes();
    if (object != null) {
      addObject(page.html, object);
    }
    addFacts(page.html, entry, value.length);
    page.html.open("section", "card");
    Secrets.mask(page.html, place.name(), () -> addValue(page, place, value));
    page.html.end();
    if (Page.isLong(place.name())) {
      page.html.open("section", "card").add("h2", "", "Full name");
      page.html.add("p", "name", Page.shown(place.name())).end();
    }
    return page.reply();
  }

  private void addButtons(Page page, Place place, boolean exists, boolean isEditable) {
    page.button("", "History", place.link("history"), "h");
    if (exists) {
      page.button("", "Download", place.link("download"), "");
    }
    if (!store.isReadOnly() && exists) {
      page.button("danger", "Delete…", place.link("delete"), "");
    }
    if (!store.isReadOnly() && isEditable) {
      page.button("primary", exists ? "Edit" : "Create", place.link("edit"), "e");
    }
  }

  private static void addObject(Html html, KubernetesObject object) {
    html.open("section", "card").open("dl", "facts");
    fact(html, "Kubernetes kind", object.kind());
    fact(html, "Name", object.name().isEmpty() ? Units.NONE : object.name());
    fact(html, "Namespace", object.namespace().isEmpty() ? Units.NONE : object.namespace());
    html.end().add("p", "dim", "Change it with kubectl, so that Kubernetes validates it.").end();
  }

  private void addFacts(Html html, KvEntry entry, int size) {
    html.open("dl", "card facts");
    fact(html, "Value size", ByteSizes.format(size));
    fact(html, "Version", Page.number(entry.version()));
    fact(html, "Modified at index", Long.toString(entry.modIndex()));
    fact(html, "Created at index", Long.toString(entry.createIndex()));
    fact(html, "Lease", entry.leaseId() == 0 ? "none" : Long.toString(entry.leaseId()));
    if (entry.leaseId() != 0) {
      fact(html, "Expires", expiry(Futures.orNull(store.client().leases().info(entry.leaseId()))));
    }
    html.end();
  }

  /** The lease is null if it has just ended, or has keys that the user may not read. */
  static String expiry(@Nullable LeaseInfo lease) {
    return lease == null
        ? Units.NONE
        : "in " + Ages.format(lease.remaining()) + " (TTL " + Ages.format(lease.ttl()) + ")";
  }

  private static void fact(Html html, String name, String value) {
    html.open("div", "").add("dt", "", name).add("dd", "", value).end();
  }

  private void addValue(Page page, Place place, byte[] value) {
    ValueFormat format = ValueFormat.of(value);
    String json = format.isText() ? JsonText.indent(Keys.of(value)) : null;
    String view = form.text("view");
    if (!view.equals("text") && !view.equals("hex")) {
      view = json != null ? "json" : format == ValueFormat.HEX ? "hex" : "text";
    }
    page.html.open("nav", "tabs", "aria-label", "Format");
    page.tab("Text", place.link("key", "view", "text"), view.equals("text"));
    if (json != null) {
      page.tab("JSON", place.link("key", "view", "json"), view.equals("json"));
    }
    page.tab("Hex", place.link("key", "view", "hex"), view.equals("hex")).html.end();
    int limit = view.equals("hex") ? MAX_HEX_BYTES : MAX_TEXT_BYTES;
    byte[] start = Arrays.copyOf(value, Math.min(value.length, limit));
    if (json != null && view.equals("json")) {
      page.html.verbatim("pre", "", json);
    } else if (value.length == 0) {
      page.html.add("p", "dim", "The value is empty.");
    } else if (view.equals("hex")) {
      page.html.verbatim("pre", "hex", hexDump(start));
    } else if (format.isText()) {
      page.html.verbatim("pre", "", new String(start, UTF_8).replace("\r", ""));
    } else {
      page.html.verbatim("pre", "", ValueFormat.ESCAPED.write(start));
      page.html.add("p", "dim", "Control characters, invalid UTF-8 and backslashes are escaped.");
    }
    if (start.length < value.length && !view.equals("json")) {
      page.html.add(
          "p",
          "dim",
          "These are the first " + ByteSizes.format(limit) + ". The download has the whole value.");
    }
  }

  private static String hexDump(byte[] bytes) {
    StringBuilder dump = new StringBuilder();
    for (int at = 0; at < bytes.length; at += HEX_COLUMNS) {
      int end = Math.min(bytes.length, at + HEX_COLUMNS);
      dump.append(HexFormat.of().toHexDigits(at)).append("  ");
      HexFormat.ofDelimiter(" ").formatHex(dump, bytes, at, end);
      dump.append(" ".repeat(2 + 3 * (at + HEX_COLUMNS - end)));
      for (int i = at; i < end; i++) {
        dump.append(bytes[i] >= ' ' && bytes[i] < 0x7f ? (char) bytes[i] : '.');
      }
      dump.append('\n');
    }
    return dump.toString();
  }

  Reply download() {
    Place place = Place.key(form.text("key"));
    KvEntry entry = store.client().get(place.name()).entry();
    return entry == null
        ? Reply.redirect(place.link())
        : Reply.download(place.fileName(), entry.value().toBytes());
  }

  Reply confirmDeletion() {
    return deletionPage(Place.key(form.text("key")), false);
  }

  Reply delete() {
    Place place = Place.key(form.escapedKey("key"));
    Txn deletion =
        Txn.when(Compare.modIndex(place.name(), form.number("base")))
            .then(TxnOperation.delete(place.name()));
    return store.client().txn(deletion).succeeded()
        ? Reply.redirect(place.link("key", "deleted", "1"))
        : deletionPage(place, true);
  }

  private Reply deletionPage(Place place, boolean isConflict) {
    KvEntry entry = store.client().get(place.name()).entry();
    if (entry == null || store.isReadOnly()) {
      // The form may have been submitted twice.
      return Reply.redirect(place.link("key", "deleted", isConflict ? "1" : ""));
    }
    Page page = new Page(store, "Delete " + place.title(), Page.Tab.KEYS, null);
    page.heading(place).endHeading();
    if (isConflict) {
      page.problem(409, "The key has changed", "It was not deleted. This is its new value.");
    }
    if (entry.leaseId() != 0) {
      page.notice(
          Tone.WARNING,
          "This key has a lease",
          "A revert cannot bring it back. If it is a lock, its holder loses it.");
    }
    page.html.open("section", "card").add("h2", "", "Delete this key?");
    ValueDiff diff = ValueDiff.of(entry.value(), null, DIFF_LINES);
    Secrets.mask(page.html, place.name(), () -> diff.addTo(page.html));
    page.html.end().open("div", "actions");
    String base = Long.toString(entry.modIndex());
    page.post("primary danger", "Delete", "delete", "key", Page.shown(place.name()), "base", base);
    page.button("", "Cancel", place.link(), "").html.end();
    return page.reply();
  }
}
