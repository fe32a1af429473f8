package raftkv.service.auth;

import com.google.gson.JsonObject;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import raftkv.ports.EventLoop;
import raftkv.service.auth.AuditLog.Subject;
import raftkv.service.auth.AuditedWrite.Change;

/**
 * Decides which writes of one {@link Kind} get a line, and summarizes the others. Owned by the
 * loop.
 *
 * <p>A busy writer must not hide a rare one, even if both have the same user and host. So nobody
 * has a fixed allowance, only a share of what is left of the node's budget: the more the others
 * have taken, the earlier a busy writer stops, and some is left for one that has taken nothing.
 *
 * <pre>
 *   account                                stops                                 alone, it gets
 *   the same keys from one caller          a heartbeat, even if it reconnects    1/36
 *   a connection                           a program that writes ever new keys   1/12
 *   a caller: user, host and method        one that does both                    1/4
 * </pre>
 *
 * Only a line creates accounts, so the budget also bounds their number. It is not renewed while
 * lines wait for the disk, so it bounds those too.
 */
final class WriteEvents {
  static final long WINDOW_NANOS = TimeUnit.HOURS.toNanos(1);

  /** A caller stops when the node has only this many times its own bytes left. */
  private static final int CALLER_FACTOR = 3;

  /** The same for a connection and for repeated keys, out of what their caller has left. */
  private static final int CONNECTION_FACTOR = 8;

  private static final int REPEAT_FACTOR = 32;

  /**
   * The writes that share a budget, the most important first. Locks and heartbeats never end, so
   * theirs are small: any number of them needs more than a month to rotate a deploy away.
   */
  enum Kind {
    /**
     * A delete, a put without a lease, or any put over a permanent key. About 2,500 lines. One
     * caller's flood needs more than a week to rotate a change away.
     */
    LASTING("write", 512 << 10, AuditLog.WINDOW_NANOS),

    /** A leased put of a new key, such as a lock or a temporary setting. About 100 lines. */
    NEW_LEASED("leased_write", 20 << 10, WINDOW_NANOS),

    /** A leased put over a leased key. About 40 lines. */
    HEARTBEAT("leased_write", 8 << 10, WINDOW_NANOS);

    final int bytesPerWindow;
    private final String event;
    private final long summaryNanos;

    Kind(String event, int bytesPerWindow, long summaryNanos) {
      this.event = event;
      this.bytesPerWindow = bytesPerWindow;
      this.summaryNanos = summaryNanos;
    }
  }

  private record Connection(Subject caller, int port) {}

  private record Repeat(Subject caller, String key, long keys) {}

  private final Kind kind;
  private final EventLoop loop;
  private final AuditLog log;
  private final Map<Record, Integer> accounts = new LinkedHashMap<>();
  private int spentBytes;
  private long windowStartNanos;
  private int queuedLines;
  private long suppressed;
  private LongSummaryStatistics suppressedIndexes = new LongSummaryStatistics();

  WriteEvents(Kind kind, EventLoop loop, AuditLog log) {
    this.kind = kind;
    this.loop = loop;
    this.log = log;
  }

  /** Logs the change, or adds it to the summary. The response does not wait for that. */
  void add(Subject caller, int port, Change change) {
    long now = loop.nowNanos();
    if (spentBytes == 0 || (now - windowStartNanos >= WINDOW_NANOS && queuedLines == 0)) {
      windowStartNanos = now;
      spentBytes = 0;
      accounts.clear();
    }
    Connection connection = new Connection(caller, port);
    Repeat repeat = new Repeat(caller, change.key(), change.keys());
    int left = kind.bytesPerWindow - spentBytes - CALLER_FACTOR * spentBy(caller);
    if (CONNECTION_FACTOR * spentBy(connection) < left && REPEAT_FACTOR * spentBy(repeat) < left) {
      int bytes = enqueue(lineOf(caller, change));
      spentBytes += bytes;
      List.of(caller, connection, repeat)
          .forEach(each -> accounts.merge(each, bytes, Integer::sum));
      return;
    }
    if (suppressed++ == 0) {
      loop.schedule(this::summarize, kind.summaryNanos);
    }
    if (change.index() != 0) {
      suppressedIndexes.accept(change.index());
    }
  }

  private int spentBy(Record account) {
    return accounts.getOrDefault(account, 0);
  }

  private JsonObject lineOf(Subject caller, Change change) {
    JsonObject line = log.line(kind.event, caller, caller.user());
    line.addProperty("key", change.key());
    if (change.keys() != 0) {
      line.addProperty("keys", change.keys());
    }
    if (change.index() != 0) {
      line.addProperty("index", change.index());
    }
    line.addProperty("outcome", change.fate().name());
    return line;
  }

  /** A summary names no author, because other writes lie between its indexes. */
  private void summarize() {
    if (queuedLines > 0) {
      loop.schedule(this::summarize, AuditLog.WINDOW_NANOS);
      return;
    }
    JsonObject line = log.line(kind.event + "_summary");
    line.addProperty("requests", suppressed);
    if (suppressedIndexes.getCount() > 0) {
      line.addProperty("first_index", suppressedIndexes.getMin());
      line.addProperty("last_index", suppressedIndexes.getMax());
    }
    suppressed = 0;
    suppressedIndexes = new LongSummaryStatistics();
    enqueue(line);
  }

  /** Returns the length of the line. */
  private int enqueue(JsonObject line) {
    String text = AuditLog.ascii(line);
    queuedLines++;
    log.append(text, () -> queuedLines--);
    return text.length();
  }
}
