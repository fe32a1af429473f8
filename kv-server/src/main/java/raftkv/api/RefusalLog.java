package raftkv.api;

import static java.util.Map.entry;

import io.grpc.StatusRuntimeException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.identity.ClientConnection;
import raftkv.ports.EventLoop;
import raftkv.proto.kv.v1.ClientRow;
import raftkv.service.activity.LogFields;
import raftkv.state.model.KeyRange;

/**
 * Counts every refusal for its client, and logs those that someone must act on. A faulty client can
 * send thousands of requests a second, so each reason gets at most one line per interval, with a
 * count and one of the requests. Owned by the loop.
 */
public final class RefusalLog {
  static final long INTERVAL_NANOS = 5_000_000_000L;

  /** The reasons that are logged, with advice if their messages have none. */
  private static final Map<String, String> LOGGED =
      Map.ofEntries(
          entry("KEY_TOO_LARGE", setBy("--key-size", "64 KiB")),
          entry("VALUE_TOO_LARGE", setBy("--value-size", "1.75 MiB")),
          entry("TOO_MANY_OPERATIONS", setBy("--txn-ops", "65536")),
          entry("TOO_MANY_OPS", ", or too deep nesting" + setBy("--txn-ops", "65536")),
          entry("TOO_MANY_KEYS", setBy("--delete-keys", "1048576 keys per write")),
          entry("LEASE_FULL", setBy("--lease-keys", "1048576")),
          entry("REQUEST_TOO_LARGE", ""),
          entry("MESSAGE_TOO_LARGE", ""),
          entry("ANSWER_TOO_LARGE", ""),
          entry("RESPONSE_TOO_LARGE", ""),
          entry("TOO_MANY_LEASES", ""),
          entry("TOO_MANY_STREAMS", ""),
          entry("STORE_FULL", ""),
          entry("DISK_FULL", ""),
          entry("OVERLOADED", ""),
          entry("NOT_PERMITTED", ""),
          entry("MALFORMED_MESSAGE", ""));

  /** OVERLOADED stands for many limits. Its messages tell them apart, up to where this matches. */
  private static final Pattern DETAILS = Pattern.compile("[0-9]| \\(");

  /** The refusals of one kind since its last line. */
  private static final class Unlogged {
    long count;
    String first = "";
    @Nullable RuntimeException fault;
  }

  private final EventLoop loop;
  private final ClientSurvey.Sources clients;
  private final BiConsumer<String, @Nullable Throwable> log;

  /** Has only the kinds that were logged in the last interval. */
  private final Map<String, Unlogged> kinds = new HashMap<>();

  private final AtomicBoolean hasNamedLargest = new AtomicBoolean();
  private volatile boolean isStarted;

  RefusalLog(ClientSurvey.Sources clients, BiConsumer<String, @Nullable Throwable> log) {
    this.loop = clients.loop();
    this.clients = clients;
    this.log = log;
  }

  private static String setBy(String option, String highest) {
    return "; kv-cli limits " + option + " sets the limit, up to " + highest;
  }

  /** Ends the warm-up, whose refusals do not count. */
  void start() {
    isStarted = true;
  }

  /** Records the refusal of a request with these keys and this size. */
  public void refused(GuardedCall<?, ?> call, Refusal why, @Nullable KeyRange keys, long bytes) {
    // The client only learns where the leader is.
    if (why.reason() != Refusal.Reason.NOT_LEADER) {
      record(call, why.reason().name(), why.sentence(), keys, bytes);
    }
  }

  /** Records an error of the API, for a request of this size; 0 if that is unknown. */
  public void refused(GuardedCall<?, ?> call, StatusRuntimeException error, long bytes) {
    String message = String.valueOf(error.getStatus().getDescription());
    record(call, ErrorStatus.reasonOf(error), message, null, bytes);
  }

  /** Ends a call with an error, and records it. */
  void abort(GuardedCall<?, ?> call, StatusRuntimeException error) {
    refused(call, error, 0);
    call.abort(error);
  }

  /** Records an HTTP request that was rejected before it became a call. */
  void rejected(ClientConnection seen, String agent, String reason, String message) {
    ClientName client = new ClientName("", seen.client.host(), ClientName.agent(agent, ""));
    record(seen, client, reason, message, () -> " method=HTTP" + client.logged(seen.client));
  }

  private void record(
      GuardedCall<?, ?> call, String reason, String message, @Nullable KeyRange keys, long bytes) {
    ClientName client = call.name();
    Supplier<String> request =
        () ->
            (" method=" + call.getMethodDescriptor().getFullMethodName())
                + client.logged(call.client())
                + (bytes == 0 && keys == null ? "" : " request_bytes=" + bytes)
                + LogFields.keys(keys);
    record(call.seen(), client, reason, message, request);
  }

  private void record(
      ClientConnection seen,
      ClientName client,
      String reason,
      String message,
      Supplier<String> request) {
    if (!isStarted) {
      return;
    }
    seen.tally.countRefusal(reason, loop.nowNanos());
    clients.recent().refused(client, reason);
    String option = LOGGED.get(reason);
    if (option != null) {
      // A limit that no option sets has advice of its own.
      String advice = message.contains("split it") ? "" : option;
      String kind = reason.equals("OVERLOADED") ? DETAILS.split(message, 2)[0] : reason;
      count(kind, () -> reason + ": " + message + advice + ";" + request.get(), null);
    }
  }

  /** Logs a fault of this program that has ended a call. */
  void fault(RuntimeException fault) {
    count("INTERNAL", () -> "INTERNAL: internal error while handling a call", fault);
  }

  private void count(String kind, Supplier<String> text, @Nullable RuntimeException fault) {
    loop.checkThread();
    boolean isDue = !kinds.containsKey(kind);
    Unlogged unlogged = kinds.computeIfAbsent(kind, _ -> new Unlogged());
    if (unlogged.count++ == 0) {
      unlogged.first = text.get();
      unlogged.fault = fault;
    }
    if (isDue) {
      flush(kind, unlogged);
    }
  }

  private void flush(String kind, Unlogged unlogged) {
    if (unlogged.count == 0) {
      kinds.remove(kind);
      return;
    }
    String requests = unlogged.count == 1 ? "a request" : unlogged.count + " requests";
    log.accept("refused " + requests + ": " + unlogged.first, unlogged.fault);
    unlogged.count = 0;
    loop.schedule(() -> flush(kind, unlogged), INTERVAL_NANOS);
  }

  /**
   * Follows a refusal at a limit on watches, streams or connections with a line that names the
   * clients that hold most, since the refused one is rarely the cause. For any thread.
   */
  public void nameLargestClients() {
    if (!hasNamedLargest.getAndSet(true)) {
      loop.execute(() -> new ClientSurvey(clients).sum(false, this::logLargest));
    }
  }

  private void logLargest(Collection<ClientRow.Builder> rows) {
    log.accept(
        "the largest clients"
            + largest(rows, "watches", ClientRow.Builder::getWatches)
            + largest(rows, "streams", ClientRow.Builder::getStreams)
            + largest(rows, "connections", ClientRow.Builder::getConnections),
        null);
    loop.schedule(() -> hasNamedLargest.set(false), 2 * INTERVAL_NANOS);
  }

  private static String largest(
      Collection<ClientRow.Builder> rows, String what, ToIntFunction<ClientRow.Builder> count) {
    ClientRow.Builder row = rows.stream().max(Comparator.comparingInt(count)).orElse(null);
    if (row == null || count.applyAsInt(row) == 0) {
      return "";
    }
    ClientName name = new ClientName(row.getUser(), row.getHost(), row.getAgent());
    return ("; " + count.applyAsInt(row) + " of " + rows.stream().mapToInt(count).sum())
        + (" " + what + ":" + name.logged(row.getHost()));
  }
}
