package raftkv.service.auth;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.time.Instant;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.ports.EventLoop;
import raftkv.ports.Worker;
import raftkv.state.auth.AuthState;
import raftkv.state.model.AuthChange;
import raftkv.state.model.KeyRange;

/**
 * One line of ASCII JSON for each change of rights, range delete and write to an audited prefix
 * that this node has received, and for some of its refusals. Owned by the loop; lines are written
 * on a worker.
 */
public final class AuditLog {
  /** Few enough that a flood of refusals needs more than a week to rotate a change away. */
  static final int REFUSALS_PER_WINDOW = 10;

  static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The name in a failed login is the caller's to choose, and so is its length. */
  static final int MAX_USER_CHARS = 64;

  /** About 500 lines. One user's flood needs more than a week to rotate a change away. */
  static final int DELETION_BYTES_PER_USER = 128 << 10;

  static final long DELETION_WINDOW_NANOS = TimeUnit.HOURS.toNanos(1);

  /** Bounds the deletions that wait for a slow disk. */
  static final int MAX_QUEUED_BYTES = 256 << 10;

  /** Where lines go. Called on the worker. */
  public interface Sink {
    /** Appends a line and makes it durable. Reports its own failures instead of throwing. */
    void append(String line);
  }

  /**
   * The call that a line is about.
   *
   * @param user who made it, or tried to log in; empty if that is unknown
   */
  public record Subject(String method, String user, String address) {}

  /** One user's deletions that got no line of their own. */
  private static final class Summary {
    final Subject first;
    long requests;
    long deleted;
    long firstIndex;
    long lastIndex;

    Summary(Subject first) {
      this.first = first;
    }

    void add(RangeDeletion deletion) {
      requests++;
      deleted += deletion.deleted();
      if (deletion.index() != 0) {
        firstIndex = firstIndex == 0 ? deletion.index() : Math.min(firstIndex, deletion.index());
        lastIndex = Math.max(lastIndex, deletion.index());
      }
    }
  }

  private final EventLoop loop;
  private final Worker worker;
  private final Sink sink;
  private final LongSupplier wallMillis;
  private long windowStartNanos;
  private int refusalsInWindow;
  private long suppressed;

  /** These two maps have at most one entry for each authenticated user. */
  private final Map<String, Integer> deletionBytes = new TreeMap<>();

  private final Map<String, Summary> summaries = new TreeMap<>();
  private long deletionWindowStartNanos;
  private int queuedBytes;

  private final Map<WriteEvents.Kind, WriteEvents> writes = new EnumMap<>(WriteEvents.Kind.class);
  private List<KeyRange> prefixes = List.of();

  AuditLog(EventLoop loop, Worker worker, Sink sink, LongSupplier wallMillis) {
    this.loop = loop;
    this.worker = worker;
    this.sink = sink;
    this.wallMillis = wallMillis;
    for (WriteEvents.Kind kind : WriteEvents.Kind.values()) {
      writes.put(kind, new WriteEvents(kind, loop, this));
    }
  }

  /** Also records the writes that change these prefixes. */
  public void logWritesTo(List<KeyRange> audited) {
    prefixes = List.copyOf(audited);
  }

  WriteEvents writes(WriteEvents.Kind kind) {
    return Objects.requireNonNull(writes.get(kind));
  }

  List<KeyRange> prefixes() {
    return prefixes;
  }

  /**
   * Records a change that was applied, or may have been.
   *
   * @param change null for a command without arguments
   * @param after the users and roles once it was applied
   * @param written runs on the loop once the line is on disk
   */
  public void changed(
      Subject subject,
      @Nullable AuthChange change,
      Refusal.Fate fate,
      AuthState after,
      Runnable written) {
    JsonObject line = line("change", subject, subject.user);
    line.add("request", change == null ? new JsonObject() : ChangeDescription.of(change, after));
    line.addProperty("outcome", fate.name());
    append(ascii(line), written);
  }

  /** Records a refusal, or counts it for the next one that is recorded. */
  void refused(Subject subject, String reason) {
    long now = loop.nowNanos();
    if (refusalsInWindow == 0 || now - windowStartNanos >= WINDOW_NANOS) {
      windowStartNanos = now;
      refusalsInWindow = 0;
    }
    if (refusalsInWindow == REFUSALS_PER_WINDOW) {
      suppressed++;
      return;
    }
    refusalsInWindow++;
    String user = subject.user.substring(0, Math.min(subject.user.length(), MAX_USER_CHARS));
    JsonObject line = line("refusal", subject, user);
    line.addProperty("reason", reason);
    if (suppressed > 0) {
      line.addProperty("suppressed", suppressed);
      suppressed = 0;
    }
    worker.execute(() -> sink.append(ascii(line)));
  }

  /** Records a deletion, or adds it to the user's summary. The response does not wait for that. */
  void deleted(Subject subject, RangeDeletion deletion) {
    long now = loop.nowNanos();
    if (deletionBytes.isEmpty() || now - deletionWindowStartNanos >= DELETION_WINDOW_NANOS) {
      deletionWindowStartNanos = now;
      deletionBytes.clear();
    }
    if (deletionBytes.getOrDefault(subject.user, 0) < DELETION_BYTES_PER_USER
        && queuedBytes < MAX_QUEUED_BYTES) {
      JsonObject line = line("delete", subject, subject.user);
      deletion.addTo(line);
      deletionBytes.merge(subject.user, enqueue(line), Integer::sum);
      return;
    }
    if (summaries.isEmpty()) {
      loop.schedule(this::summarize, WINDOW_NANOS);
    }
    summaries.computeIfAbsent(subject.user, user -> new Summary(subject)).add(deletion);
  }

  private void summarize() {
    for (var each = summaries.values().iterator();
        each.hasNext() && queuedBytes < MAX_QUEUED_BYTES; ) {
      Summary summary = each.next();
      each.remove();
      JsonObject line = line("delete_summary", summary.first, summary.first.user);
      line.addProperty("requests", summary.requests);
      line.addProperty("deleted", summary.deleted);
      line.addProperty("first_index", summary.firstIndex);
      line.addProperty("last_index", summary.lastIndex);
      enqueue(line);
    }
    if (!summaries.isEmpty()) {
      loop.schedule(this::summarize, WINDOW_NANOS);
    }
  }

  /** Returns the length of the line. */
  private int enqueue(JsonObject line) {
    String text = ascii(line);
    queuedBytes += text.length();
    append(text, () -> queuedBytes -= text.length());
    return text.length();
  }

  /** Runs {@code written} on the loop once the line is on disk. */
  void append(String line, Runnable written) {
    worker.execute(() -> {
      sink.append(line);
      loop.execute(written);
    });
  }

  JsonObject line(String event) {
    JsonObject line = new JsonObject();
    line.addProperty("time", Instant.ofEpochMilli(wallMillis.getAsLong()).toString());
    line.addProperty("event", event);
    return line;
  }

  JsonObject line(String event, Subject subject, String user) {
    JsonObject line = line(event);
    line.addProperty("method", subject.method);
    line.addProperty("user", user);
    line.addProperty("address", subject.address);
    return line;
  }

  /** Gson escapes control characters, but not DEL or anything above it. */
  static String ascii(JsonElement json) {
    String text = json.toString();
    StringBuilder ascii = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c <= '~') {
        ascii.append(c);
      } else {
        ascii.append("\\u").append(HexFormat.of().toHexDigits(c));
      }
    }
    return ascii.toString();
  }
}
