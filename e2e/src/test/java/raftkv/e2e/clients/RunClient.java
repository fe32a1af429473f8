package raftkv.e2e.clients;

import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import raftkv.e2e.clients.EtcdClient.CallFailed;
import raftkv.e2e.clients.EtcdClient.Condition;
import raftkv.e2e.clients.EtcdClient.Entry;
import raftkv.e2e.clients.EtcdClient.Held;
import raftkv.e2e.clients.EtcdClient.Revision;
import raftkv.e2e.clients.RunRecord.Failure;
import raftkv.e2e.clients.RunRecord.Fate;
import raftkv.e2e.clients.RunRecord.Hold;

/**
 * One client of the long run: it puts unique values, counts, and takes a lock under which it writes
 * the lock's fencing token. Each value ends with a tag of its own.
 */
final class RunClient implements Runnable {
  static final String PREFIX = "run/";
  static final String COUNTER = PREFIX + "counter";
  static final String GUARDED = PREFIX + "guarded";
  private static final String LOCK = "lock";
  private static final int PUTS_BETWEEN = 25;

  /** Keeps the history of a long run small. */
  private static final long PACE_NANOS = 40_000_000;

  private final String name;
  private final Supplier<EtcdClient> connect;
  private final RunRecord record;
  private final BooleanSupplier stopping;
  private EtcdClient client;
  private long written;

  /**
   * Creates a client.
   *
   * @param connect opens a connection; called again when one was lost, so that a restarted node is
   *     used at once
   */
  RunClient(String name, Supplier<EtcdClient> connect, RunRecord record, BooleanSupplier stopping) {
    this.name = name;
    this.connect = connect;
    this.record = record;
    this.stopping = stopping;
    this.client = connect.get();
  }

  private interface Call {
    void make() throws CallFailed;
  }

  @Override
  public void run() {
    while (!stopping.getAsBoolean()) {
      for (int i = 0; i < PUTS_BETWEEN && !stopping.getAsBoolean(); i++) {
        LockSupport.parkNanos(PACE_NANOS);
        attempt(this::put);
        attempt(this::count);
      }
      attempt(this::writeUnderTheLock);
    }
    client.close();
  }

  private void attempt(Call call) {
    long from = System.nanoTime();
    try {
      call.make();
    } catch (CallFailed failed) {
      String text = String.valueOf(failed.getMessage());
      record.failed(new Failure(name, failed.node, from, System.nanoTime(), text));
      client.close();
      client = connect.get();
    }
  }

  private String tag() {
    return name + "-" + ++written;
  }

  private void put() throws CallFailed {
    String tag = tag();
    record.wrote(tag, Fate.UNKNOWN);
    client.put(PREFIX + name, tag);
    record.wrote(tag, Fate.APPLIED);
  }

  private void count() throws CallFailed {
    long known = record.counter();
    Entry counter = client.get(COUNTER);
    long value = counter == null ? 0 : Long.parseLong(counter.value().split(" ", 2)[0]);
    record.counted(value, known);
    long revision = counter == null ? 0 : counter.modRevision();
    if (putIf(new Condition(COUNTER, Revision.MOD, revision), COUNTER, value + 1)) {
      record.counted(value + 1, value);
    }
  }

  private boolean putIf(Condition condition, String key, long number) throws CallFailed {
    String tag = tag();
    record.wrote(tag, Fate.UNKNOWN);
    boolean done = client.putIf(condition, key, number + " " + tag);
    record.wrote(tag, done ? Fate.APPLIED : Fate.REFUSED);
    return done;
  }

  private void writeUnderTheLock() throws CallFailed {
    Held held = client.lock(LOCK);
    try {
      long from = System.nanoTime();
      Entry own = client.get(held.key());
      if (own != null) {
        writeToken(held.key(), own.createRevision(), from);
      }
    } finally {
      held.release();
    }
  }

  private void writeToken(String key, long token, long from) throws CallFailed {
    Condition holds = new Condition(key, Revision.CREATE, token);
    for (int i = 0; i < 3; i++) {
      long sent = System.nanoTime();
      if (putIf(holds, GUARDED, token)) {
        record.held(new Hold(name, token, from, sent));
      }
    }
  }
}
