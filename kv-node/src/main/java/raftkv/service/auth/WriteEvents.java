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
 * Decides which writes to audited prefixes get a line, and summarizes the others. Owned by the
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
  /** About 2,500 lines. One caller's flood needs more than a week to rotate a change away. */
  static final int BYTES_PER_WINDOW = 512 << 10;

  static final long WINDOW_NANOS = TimeUnit.HOURS.toNanos(1);

  /** A caller stops when the node has only this many times its own bytes left. */
  private static final int CALLER_FACTOR = 3;

  /** The same for a connection and for repeated keys, out of what their caller has left. */
  private static final int CONNECTION_FACTOR = 8;

  private static final int REPEAT_FACTOR = 32;

  private record Connection(Subject caller, int port) {}

  private record Repeat(Subject caller, String key, long keys) {}

  private final EventLoop loop;
  private final AuditLog log;
  private final Map<Record, Integer> accounts = new LinkedHashMap<>();
  private int spentBytes;
  private long windowStartNanos;
  private int queuedLines;
  private long suppressed;
  private LongSummaryStatistics suppressedIndexes = new LongSummaryStatistics();

  WriteEvents(EventLoop loop, AuditLog log) {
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
    int left = BYTES_PER_WINDOW - spentBytes - CALLER_FACTOR * spentBy(caller);
    if (CONNECTION_FACTOR * spentBy(connection) < left && REPEAT_FACTOR * spentBy(repeat) < left) {
      int bytes = enqueue(lineOf(caller, change));
      spentBytes += bytes;
      List.of(caller, connection, repeat)
          .forEach(each -> accounts.merge(each, bytes, Integer::sum));
      return;
    }
    if (suppressed++ == 0) {
      loop.schedule(this::summarize, AuditLog.WINDOW_NANOS);
    }
    if (change.index() != 0) {
      suppressedIndexes.accept(change.index());
    }
  }

  private int spentBy(Record account) {
    return accounts.getOrDefault(account, 0);
  }

  private JsonObject lineOf(Subject caller, Change change) {
    JsonObject line = log.line("write", caller, caller.user());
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
    JsonObject line = log.line("write_summary");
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
