package raftkv.cli.common.output;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.input.Utf8;
import raftkv.client.AnsweredBy;
import raftkv.client.Keys;
import raftkv.client.KvEntry;
import raftkv.client.KvValue;
import raftkv.client.WatchEvent;
import raftkv.export.ExportFormat;

/** Prints results in the chosen format. */
public final class ResultPrinter {
  private final Format format;
  private final PrintStream out;
  private final Terminal terminal;

  /** Whether stdout is a terminal. If so, lists escape line ends and control characters. */
  private final boolean watched;

  private final boolean escapesKeys;

  public ResultPrinter(Terminal terminal, Format format, boolean escapesKeys) {
    this.format = format;
    this.out = terminal.out();
    this.terminal = terminal;
    this.watched = terminal.isOutTerminal();
    this.escapesKeys = escapesKeys;
  }

  public boolean isJson() {
    return format == Format.JSON;
  }

  /** Prints a sentence as one line in text and raw format, or an object in JSON. */
  public void print(String sentence, Json json) {
    printVerbatim(Escapes.visible(sentence), json);
  }

  /**
   * The same without escaping, for a value, or for lines that are escaped already, as a table's.
   */
  public void printVerbatim(String text, Json json) {
    out.println(isJson() ? json.toString() : text);
  }

  /**
   * Prints a negative result. In text and raw format it goes to stderr, so that pipes receive only
   * data.
   */
  public void printNegative(String sentence, Json json) {
    if (isJson()) {
      out.println(json);
    } else {
      terminal.message("kv-cli: " + Excerpt.of(sentence));
    }
  }

  /** Prints a note on stderr. It is flushed at once, because the call may be interrupted. */
  public void note(String sentence) {
    terminal.message("kv-cli: " + Excerpt.of(sentence));
    terminal.err().flush();
  }

  /** Reports that a lock or an election was not won in time, and which key was in the way. */
  public void printBlocked(String sentence, Json json, @Nullable KvEntry blocker) {
    if (blocker == null) {
      printNegative(sentence, json);
    } else {
      String key = blocker.key();
      printNegative(sentence + ": blocked by key '" + key + "'", json.withKey("blocked_by", key));
    }
  }

  /** Prints the bare value, or its entry in JSON. */
  public void value(KvEntry entry, AnsweredBy by) {
    if (isJson()) {
      out.println(entry(entry).with("found", true).with("node", by.nodeId()));
      return;
    }
    out.writeBytes(entry.value().toBytes());
    if (format == Format.TEXT) {
      out.println();
    }
  }

  /** Prints an entry of a list. */
  public void listed(KvEntry entry, boolean withValue) {
    // Each print would copy its text through two buffers of characters.
    if (isJson()) {
      Json json = withValue ? entry(entry) : metadata(entry);
      out.writeBytes(json.toString().getBytes(StandardCharsets.UTF_8));
    } else {
      key(entry.key());
      if (withValue) {
        out.write('\t');
        KvValue shown = watched ? KvValue.of(visible(entry.value())) : entry.value();
        out.writeBytes(shown.toBytes());
      }
    }
    out.write('\n');
  }

  /** Prints a change of a key. */
  public void changed(WatchEvent event) {
    KvEntry entry = event.entry();
    String name = entry == null ? "del" : "put";
    if (isJson()) {
      Json json = new Json().with("event", name);
      json.withKey("key", event.key()).with("index", event.index());
      out.println(entry == null ? json : json.with("entry", entry(entry)));
      return;
    }
    out.print(name + '\t');
    if (entry == null) {
      key(event.key());
      out.println();
    } else {
      listed(entry, true);
    }
  }

  /** Prints a key without a line end, escaped if that was requested or stdout is a terminal. */
  public void key(String key) {
    if (escapesKeys) {
      out.print(Escapes.ofKey(key));
    } else if (watched) {
      out.print(Escapes.visible(key));
    } else {
      out.writeBytes(Keys.toBytes(key));
    }
  }

  private static String visible(KvValue value) {
    byte[] bytes = value.toBytes();
    String text = Utf8.text(bytes, 0, bytes.length);
    return text == null ? ExportFormat.ofBytes(bytes) : Escapes.visible(text);
  }

  /**
   * Returns an entry as JSON. Values of bytes are base64 in a separate field, as in the gRPC API.
   */
  public static Json entry(KvEntry entry) {
    Json json = new Json().withKey("key", entry.key());
    if (entry.value() instanceof KvValue.Text text) {
      json.with("value", text.text());
    } else {
      json.with("value_bytes", Base64.getEncoder().encodeToString(entry.value().toBytes()));
    }
    return withVersions(json, entry);
  }

  public static Json metadata(KvEntry entry) {
    return withVersions(new Json().withKey("key", entry.key()), entry);
  }

  private static Json withVersions(Json json, KvEntry entry) {
    return withLease(
        json.with("mod_index", entry.modIndex())
            .with("create_index", entry.createIndex())
            .with("version", entry.version()),
        entry.leaseId());
  }

  /**
   * Adds the id of a lease, if there is one. It is a text, because many programs read numbers of
   * JSON with 53 bits.
   */
  public static Json withLease(Json json, long lease) {
    return lease == 0 ? json : json.with("lease_id", Long.toString(lease));
  }

  /** Describes the current entry for stderr, which often goes to a log, so without its value. */
  public static String shown(@Nullable KvEntry entry) {
    return entry == null ? "the key does not exist" : "the key has mod index " + entry.modIndex();
  }
}
