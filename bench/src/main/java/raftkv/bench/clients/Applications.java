package raftkv.bench.clients;

import static raftkv.bench.clients.Commands.report;

import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Obeys the commands on standard input. The only argument is a directory of certificates. */
public final class Applications implements Commands {
  private final @Nullable File certificates;
  private final List<Store> stores = new ArrayList<>();
  private final List<Thread> loops = new ArrayList<>();
  private final AtomicLong lastValue = new AtomicLong();
  private @Nullable Store lastOpened;
  private volatile long pauseMillis;
  private volatile boolean isFinishing;

  private Applications(@Nullable File certificates) {
    this.certificates = certificates;
  }

  public static void main(String[] arguments) throws Exception {
    Commands.serve(new Applications(arguments.length > 0 ? new File(arguments[0]) : null));
  }

  @Override
  public void obey(String[] words) throws Exception {
    switch (words[0]) {
      case "open" -> open(words[1], words[2], words[3], Integer.parseInt(words[4]));
      case "fetch" -> fetch(words[1], words[2]);
      case "follow" -> follow(words[1], words[2], Integer.parseInt(words[3]));
      case "pause" -> pauseMillis = Long.parseLong(words[1]);
      case "finish" -> finish();
      case "close" -> {
        stores.forEach(Store::close);
        stores.clear();
      }
      default -> throw new IllegalArgumentException("no such command: " + words[0]);
    }
  }

  private void open(String library, String name, String endpoints, int writers) throws Exception {
    Store store = connect(library, endpoints);
    lastOpened = store;
    String lock = store.lock("lock/" + name, () -> report(name, "lost", "the lease ended"));
    long first = store.put(name, "0");
    Consumer<Throwable> onEnd = failure -> report(name, "failed", failure);
    store.watch(name, first, value -> report(name, "event", value), onEnd);
    connect(library, endpoints).watch(name, first, value -> report(name, "observed", value), onEnd);
    repeat(name, "get", () -> store.exists(lock) ? 1 : 0);
    for (int i = 0; i < writers; i++) {
      repeat(name, "put", () -> putNext(store, name));
    }
  }

  private void fetch(String name, String key) {
    Store store = Objects.requireNonNull(lastOpened);
    repeat(name, "fetched", () -> store.exists(key) ? 1 : 0);
  }

  private void follow(String name, String endpoints, int watches) throws Exception {
    Store store = connect("kv-client", endpoints);
    long first = store.put(name, "0");
    for (int i = 0; i < watches; i++) {
      String what = "watch-" + i;
      store.watch(
          name, first, value -> report(name, what, value), end -> report(name, "failed", end));
    }
    repeat(name, "put", () -> putNext(store, name));
  }

  private String putNext(Store store, String key) throws Exception {
    String value = Long.toString(lastValue.incrementAndGet());
    store.put(key, value);
    return value;
  }

  private Store connect(String library, String endpoints) throws SSLException {
    Store store =
        library.equals("jetcd") ? new JetcdStore(endpoints, certificates) : new KvStore(endpoints);
    stores.add(store);
    return store;
  }

  private void repeat(String name, String what, Callable<Object> call) {
    Thread loop =
        new Thread(() -> {
          while (!isFinishing) {
            attempt(name, what, call);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pauseMillis));
          }
        });
    loops.add(loop);
    loop.start();
  }

  private static void attempt(String name, String what, Callable<Object> call) {
    try {
      report(name, what, call.call());
    } catch (Exception failure) {
      report(name, "failed", failure);
    }
  }

  private void finish() throws InterruptedException {
    isFinishing = true;
    for (Thread loop : loops) {
      loop.join();
    }
    loops.clear();
    isFinishing = false;
  }
}
