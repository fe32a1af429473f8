package raftkv.service.activity;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.identity.Client;
import raftkv.ports.EventLoop;
import raftkv.service.auth.Credentials;
import raftkv.state.model.KeyRange;

/**
 * Counts the requests that this node has received from clients, by client and by prefix. A
 * forwarded write does not pass the leader's request layer, so it counts once. Owned by the loop.
 *
 * <p>A report covers the current period and the previous one. Within a period, the first {@link
 * #SAMPLES_PER_STEP} cheap requests are counted exactly. Then one in two is counted twice, after as
 * many samples one in four is counted four times, and so on. Costly requests are always counted.
 */
public final class Activity {
  /** The deepest folder by which requests are grouped. */
  public static final int MAX_DEPTH = 4;

  static final long PERIOD_NANOS = 5_000_000_000L;
  static final int SAMPLES_PER_STEP = 1_024;

  /** From this cost on, counting takes less than 1% of a request's work. */
  private static final long ALWAYS_COUNTED_COST = 512;

  private static final int MAX_KEY_BYTES = 256;

  /** What a request does with its keys. */
  public enum Operation {
    READ,
    WRITE,
    WATCH,
    /** It names no key. */
    OTHER
  }

  /**
   * A client.
   *
   * @param user empty if it is anonymous
   * @param address a host, or a host and a port
   */
  public record Caller(String user, String address) {}

  /**
   * An operation on a folder.
   *
   * @param folder its bytes, as ISO 8859-1. So are those of a row's main key
   */
  public record Target(Operation operation, String folder) {}

  /**
   * The recent load.
   *
   * @param maxError the cost that a row can lack
   */
  public record Report(
      long windowNanos,
      Load total,
      List<HeavyHitters.Row<Caller>> clients,
      List<HeavyHitters.Row<Target>> prefixes,
      long maxError) {}

  private static final class Period {
    final long startNanos;
    final Load total = new Load();
    final HeavyHitters<Caller> hosts = new HeavyHitters<>();
    final HeavyHitters<Caller> connections = new HeavyHitters<>();

    /** One table for each depth, so that many small folders still add up in their parent. */
    final List<HeavyHitters<Target>> folders =
        Stream.generate(HeavyHitters<Target>::new).limit(MAX_DEPTH).toList();

    int samples;

    Period(long startNanos) {
      this.startNanos = startNanos;
    }
  }

  private final EventLoop loop;

  /**
   * The state of a xorshift generator. A fixed stride could miss one of two alternating clients.
   */
  private long random = 0x9e3779b97f4a7c15L;

  private final Measurement instant = new Measurement();
  private @Nullable SlowLog slowLog;
  private boolean started;
  private Period previous = new Period(0);
  private Period current = new Period(0);

  /** Creates an instance that counts nothing until it is started. */
  public Activity(EventLoop loop) {
    this.loop = loop;
  }

  /** Starts counting. */
  public void start() {
    started = true;
    previous = new Period(loop.nowNanos());
    current = new Period(previous.startNanos);
  }

  /** Sets from which duration on a request is slow, and where that is logged. 0 means never. */
  public void logSlowRequests(long thresholdNanos, Consumer<String> log) {
    slowLog = thresholdNanos == 0 ? null : new SlowLog(loop, thresholdNanos, log);
  }

  /** Starts to measure a request, unless it is the server's own. */
  public void begin(
      Measurement request, Operation operation, Credentials caller, long queuedNanos) {
    if (isCounted(caller)) {
      request.operation = operation;
      request.startNanos = loop.nowNanos() - queuedNanos;
      request.queuedNanos = queuedNanos;
    }
  }

  private boolean isCounted(Credentials caller) {
    return started && !Client.LOCAL.equals(caller.client());
  }

  /** Counts a request that has its response or refusal. Only its first end counts. */
  public void end(
      Measurement request,
      Credentials caller,
      long requestBytes,
      long responseBytes,
      @Nullable Refusal refusal) {
    Operation operation = request.operation;
    if (operation == null) {
      return;
    }
    request.operation = null;
    request.requestBytes = requestBytes;
    request.responseBytes = responseBytes;
    request.refusal = refusal == null ? null : refusal.reason();
    boolean replicated =
        operation == Operation.WRITE
            && (refusal == null || refusal.fate() != Refusal.Fate.NOT_APPLIED);
    request.cost =
        replicated
            ? Cost.ofWrite(request.keys, requestBytes) + Cost.ofRead(0, responseBytes)
            : Cost.ofRead(request.keys, requestBytes + responseBytes);
    long now = loop.nowNanos();
    count(request, operation, caller, now);
    if (slowLog != null) {
      slowLog.offer(request, caller, now - request.startNanos);
    }
  }

  /** Counts what has no duration, such as a message of watch events. */
  public void count(
      Operation operation, Credentials caller, @Nullable KeyRange range, long keys, long bytes) {
    if (isCounted(caller)) {
      instant.setRange(range);
      instant.keys = keys;
      instant.responseBytes = bytes;
      instant.cost = Cost.ofRead(keys, bytes);
      count(instant, operation, caller, loop.nowNanos());
    }
  }

  private void count(Measurement request, Operation operation, Credentials caller, long now) {
    check(now);
    current.total.add(request, 1);
    if (request.cost >= ALWAYS_COUNTED_COST) {
      add(request, operation, caller, 1);
      return;
    }
    long stride = 1L << (current.samples / SAMPLES_PER_STEP);
    random ^= random << 13;
    random ^= random >>> 7;
    random ^= random << 17;
    if ((random & (stride - 1)) == 0) {
      current.samples++;
      add(request, operation, caller, stride);
    }
  }

  /** Begins a new period if one is due. */
  private void check(long now) {
    if (now - current.startNanos >= PERIOD_NANOS) {
      long periods = (now - current.startNanos) / PERIOD_NANOS;
      long start = current.startNanos + periods * PERIOD_NANOS;
      previous = periods == 1 ? current : new Period(start - PERIOD_NANOS);
      current = new Period(start);
    }
  }

  private void add(Measurement request, Operation operation, Credentials caller, long weight) {
    String user = caller.subject().user();
    Client client = caller.client();
    current.hosts.add(new Caller(user, client.host()), request, weight, "", "");
    current.connections.add(new Caller(user, client.toString()), request, weight, "", "");

    KeyRange range = request.range();
    byte[] key = range == null ? new byte[0] : range.from();
    int length = range == null ? 0 : Math.min(Folders.shared(range), MAX_KEY_BYTES);
    String shared = new String(key, 0, length, StandardCharsets.ISO_8859_1);
    String oneKey = range != null && range.isOneKey() ? shared : "";
    String name = user.isEmpty() ? client.host() : user + "@" + client.host();
    for (int depth = 1; depth <= MAX_DEPTH; depth++) {
      String folder = shared.substring(0, Folders.end(key, 0, length, depth));
      Target target = new Target(range == null ? Operation.OTHER : operation, folder);
      current.folders.get(depth - 1).add(target, request, weight, oneKey, name);
    }
  }

  /**
   * Returns the load of the last one to two periods.
   *
   * @param depth of the folders, from 1 to {@link #MAX_DEPTH}
   * @param byConnection whether the connections of one user and host are kept apart
   */
  public Report report(int depth, boolean byConnection) {
    long now = loop.nowNanos();
    check(now);
    Load total = new Load();
    total.add(previous.total);
    total.add(current.total);
    HeavyHitters<Caller> earlierClients = byConnection ? previous.connections : previous.hosts;
    HeavyHitters<Caller> clients = byConnection ? current.connections : current.hosts;
    HeavyHitters<Target> earlierFolders = previous.folders.get(depth - 1);
    HeavyHitters<Target> folders = current.folders.get(depth - 1);
    return new Report(
        now - previous.startNanos,
        total,
        HeavyHitters.merge(earlierClients, clients),
        HeavyHitters.merge(earlierFolders, folders),
        Math.max(
            earlierClients.maxError() + clients.maxError(),
            earlierFolders.maxError() + folders.maxError()));
  }
}
