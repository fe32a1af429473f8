package raftkv.service.auth;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import java.time.Instant;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import raftkv.errors.Refusal;
import raftkv.ports.EventLoop;
import raftkv.ports.Worker;
import raftkv.state.auth.AuthState;
import raftkv.state.model.AuthChange;

/**
 * One line of ASCII JSON for each change of rights that this node has received, and for some of its
 * refusals. Owned by the loop; lines are written on a worker.
 */
public final class AuditLog {
  /** Few enough that a flood of refusals needs more than a week to rotate a change away. */
  static final int REFUSALS_PER_WINDOW = 10;

  static final long WINDOW_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The name in a failed login is the caller's to choose, and so is its length. */
  static final int MAX_USER_CHARS = 64;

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

  private final EventLoop loop;
  private final Worker worker;
  private final Sink sink;
  private final LongSupplier wallMillis;
  private long windowStartNanos;
  private int refusalsInWindow;
  private long suppressed;

  AuditLog(EventLoop loop, Worker worker, Sink sink, LongSupplier wallMillis) {
    this.loop = loop;
    this.worker = worker;
    this.sink = sink;
    this.wallMillis = wallMillis;
  }

  /**
   * Records a change that was applied, or may have been.
   *
   * @param after the users and roles once it was applied
   * @param written runs on the loop once the line is on disk
   */
  public void changed(
      Subject subject, AuthChange change, Refusal.Fate fate, AuthState after, Runnable written) {
    JsonObject line = line("change", subject, subject.user);
    line.add("request", ChangeDescription.of(change, after));
    line.addProperty("outcome", fate.name());
    worker.execute(
        () -> {
          sink.append(ascii(line));
          loop.execute(written);
        });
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

  private JsonObject line(String event, Subject subject, String user) {
    JsonObject line = new JsonObject();
    line.addProperty("time", Instant.ofEpochMilli(wallMillis.getAsLong()).toString());
    line.addProperty("event", event);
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
