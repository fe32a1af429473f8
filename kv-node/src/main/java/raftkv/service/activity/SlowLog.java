package raftkv.service.activity;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.EventLoop;
import raftkv.service.auth.AuditLog;
import raftkv.service.auth.Credentials;
import raftkv.state.model.KeyRange;

/**
 * Logs slow requests and their likely causes, in at most four lines per interval. Owned by the
 * loop.
 *
 * <p>Most slow requests have only waited, and the cause may not be slow itself. So an interval with
 * a slow request logs those that did the most work, whatever their duration, and then the one that
 * waited longest. Of the requests with one user, host, method and folder, only the costliest
 * competes, so that one busy client does not hide the next.
 */
final class SlowLog {
  static final long INTERVAL_NANOS = 5_000_000_000L;
  static final int MAX_CAUSES = 3;

  /** A request with less work does not delay others noticeably. */
  private static final long MIN_CAUSE_NANOS = 1_000_000;

  private record Kind(AuditLog.Subject call, String folder) {}

  private record Line(Kind kind, long rank, String text) {}

  private final EventLoop loop;
  private final long thresholdNanos;
  private final Consumer<String> log;

  /** Costliest first. */
  private final List<Line> causes = new ArrayList<>();

  private @Nullable Line longestWait;
  private long slowRequests;
  private boolean scheduled;

  SlowLog(EventLoop loop, long thresholdNanos, Consumer<String> log) {
    this.loop = loop;
    this.thresholdNanos = thresholdNanos;
    this.log = log;
  }

  /** Considers a request that has ended. Builds a line only if it displaces another. */
  void offer(Measurement request, Credentials caller, long tookNanos) {
    long work =
        Math.min(tookNanos, Math.max(request.workerNanos, request.cost * Cost.NANOS_PER_UNIT));
    boolean isSlow = tookNanos >= thresholdNanos;
    if (!isSlow && work < MIN_CAUSE_NANOS) {
      return;
    }
    if (!scheduled) {
      scheduled = true;
      loop.schedule(this::flush, INTERVAL_NANOS);
    }
    if (work >= MIN_CAUSE_NANOS
        && (causes.size() < MAX_CAUSES || work > causes.get(MAX_CAUSES - 1).rank)) {
      addCause(request, caller, tookNanos, work);
    }
    if (isSlow) {
      slowRequests++;
      long waited = tookNanos - work;
      if (longestWait == null || waited > longestWait.rank) {
        longestWait =
            new Line(kindOf(request, caller), waited, describe(request, caller, tookNanos, work));
      }
    }
  }

  private void addCause(Measurement request, Credentials caller, long tookNanos, long work) {
    Kind kind = kindOf(request, caller);
    if (causes.stream().anyMatch(cause -> cause.kind.equals(kind) && cause.rank >= work)) {
      return;
    }
    causes.removeIf(cause -> cause.kind.equals(kind));
    causes.add(new Line(kind, work, describe(request, caller, tookNanos, work)));
    causes.sort(Comparator.comparingLong(Line::rank).reversed());
    if (causes.size() > MAX_CAUSES) {
      causes.remove(MAX_CAUSES);
    }
  }

  private void flush() {
    if (longestWait != null) {
      for (int i = 0; i < causes.size(); i++) {
        log.accept("slow requests: most work #" + (i + 1) + ": " + causes.get(i).text);
      }
      log.accept(
          "slow requests: "
              + slowRequests
              + " took at least "
              + thresholdNanos / 1_000_000
              + " ms"
              + (causes.isEmpty() ? ", and no request to this node did much work" : "")
              + "; longest wait: "
              + longestWait.text);
    }
    causes.clear();
    longestWait = null;
    slowRequests = 0;
    scheduled = false;
  }

  private static Kind kindOf(Measurement request, Credentials caller) {
    KeyRange range = request.range();
    if (range == null) {
      return new Kind(caller.subject(), "");
    }
    int shared = Math.min(Folders.shared(range), LogFields.MAX_SHOWN_BYTES);
    int folder = Folders.end(range.from(), 0, shared, Activity.MAX_DEPTH);
    return new Kind(
        caller.subject(), new String(range.from(), 0, folder, StandardCharsets.ISO_8859_1));
  }

  private static String describe(Measurement request, Credentials caller, long took, long work) {
    AuditLog.Subject call = caller.subject();
    return ("took=" + millis(took) + " work=" + millis(work) + " waited=" + millis(took - work))
        + (request.queuedNanos < MIN_CAUSE_NANOS ? "" : " queued=" + millis(request.queuedNanos))
        + (" method=" + call.method())
        + (request.refusal == null ? "" : " error=" + request.refusal)
        + LogFields.user(call.user())
        + (" address=" + caller.client() + " keys=" + request.keys)
        + (" request_bytes=" + request.requestBytes + " response_bytes=" + request.responseBytes)
        + LogFields.keys(request.range());
  }

  private static String millis(long nanos) {
    return String.format(Locale.ROOT, "%.1fms", nanos / 1e6);
  }
}
