package raftkv.bench.clients;

import java.util.Objects;
import java.util.function.Consumer;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.Watch;
import raftkv.client.WatchEvent;
import raftkv.client.WatchOptions;

/** A client of kv-client. */
final class KvStore implements Store {
  private final KvClient client;

  KvStore(String endpoints) {
    client = KvClient.connect(endpoints);
  }

  @Override
  public long put(String key, String value) {
    return client.put(key, value).modIndex();
  }

  @Override
  public boolean exists(String key) {
    return client.get(key).entry() != null;
  }

  @Override
  public String lock(String name, Runnable onLost) {
    Lock lock = Objects.requireNonNull(client.tryLock(name, LockOptions.DEFAULT.withTtl(LOCK_TTL)));
    var _ = lock.end().thenRun(onLost);
    return lock.key();
  }

  @Override
  public void watch(
      String key, long fromRevision, Consumer<String> onValue, Consumer<Throwable> onEnd) {
    Watch watch = client.watch(KeyRange.key(key), WatchOptions.from(fromRevision));
    new Thread(() -> follow(watch, onValue, onEnd)).start();
  }

  private static void follow(Watch watch, Consumer<String> onValue, Consumer<Throwable> onEnd) {
    try {
      while (true) {
        for (WatchEvent event : watch.next().events()) {
          onValue.accept(Objects.requireNonNull(event.entry()).value().toText());
        }
      }
    } catch (KvException | InterruptedException end) {
      onEnd.accept(end);
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
