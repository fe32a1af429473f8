package raftkv.bench.micro;

import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import raftkv.identity.Client;
import raftkv.ports.EventLoop;
import raftkv.raft.Bytes;
import raftkv.service.activity.Activity;
import raftkv.service.activity.Measurement;
import raftkv.service.auth.AuditLog;
import raftkv.service.auth.Credentials;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Principal;
import raftkv.state.model.Put;

/**
 * What attribution adds to a request, including both readings of the clock. There are more
 * connections and folders than the tables hold, which is their slowest case.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class AttributionBenchmark {
  private static final int KEYS = 1_024;

  /** The rate that the node's clock shows. It decides which share of the requests is sampled. */
  @Param({"50000", "250000"})
  public int requestsPerSecond;

  private final Credentials[] callers = new Credentials[KEYS];
  private final KeyRange[] ranges = new KeyRange[KEYS];
  private final KvCommand[] puts = new KvCommand[KEYS];
  private final Activity activity = new Activity(new PacedLoop());
  private long now;
  private int turn;
  private long requests;
  private long startCpuNanos;

  private record Caller(Client client) implements Credentials {
    @Override
    public Principal principal(KvStateMachine machine) {
      return Principal.ANONYMOUS;
    }

    @Override
    public AuditLog.Subject subject() {
      return new AuditLog.Subject("kv.v1.KvService/Pipeline", "user", client.host());
    }
  }

  private final class PacedLoop implements EventLoop {
    @Override
    public long nowNanos() {
      return now + (System.nanoTime() & 1);
    }

    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public Timer schedule(Runnable task, long delayNanos) {
      throw new IllegalStateException("no request is slow");
    }

    @Override
    public void checkThread() {}
  }

  /** Creates the requests. */
  @Setup
  public void prepare() {
    for (int i = 0; i < KEYS; i++) {
      String text = "/registry/pods/namespace-" + i + "/pod";
      Bytes key = Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
      callers[i] = new Caller(new Client("10.0.0." + i % 16, 40_000 + i));
      ranges[i] = KeyRange.only(key);
      puts[i] = new Put(null, key, KvValue.text("v"));
    }
    activity.start();
    activity.logSlowRequests(100_000_000, line -> {});
  }

  /** Notes where the iteration starts. */
  @Setup(Level.Iteration)
  public void startCpuTime() {
    requests = 0;
    startCpuNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  /** Prints the thread's CPU time, which unlike JMH's score is usable on a busy machine. */
  @TearDown(Level.Iteration)
  public void printCpuTime() {
    long cpuNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - startCpuNanos;
    System.out.print("CPU " + cpuNanos / requests + " ns/op, elapsed ");
  }

  /** A get. In the node, the measurement is part of an object that exists anyway. */
  @Benchmark
  public Measurement get() {
    Measurement request = begin(Activity.Operation.READ);
    request.setRange(ranges[turn]);
    activity.end(request, callers[turn], 48, Puts.VALUE_BYTES, null);
    return request;
  }

  /** A put. */
  @Benchmark
  public Measurement put() {
    Measurement request = begin(Activity.Operation.WRITE);
    request.setCommand(puts[turn]);
    request.touch(1);
    activity.end(request, callers[turn], Puts.VALUE_BYTES, 48, null);
    return request;
  }

  private Measurement begin(Activity.Operation operation) {
    turn = (int) (requests++ % KEYS);
    now += 1_000_000_000 / requestsPerSecond;
    Measurement request = new Measurement();
    activity.begin(request, operation, callers[turn]);
    return request;
  }
}
