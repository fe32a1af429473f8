package raftkv.bench.clients;

import java.time.Duration;
import java.util.function.Consumer;

/** One client of a library, with its default settings. */
interface Store {
  Duration LOCK_TTL = Duration.ofSeconds(10);

  /** Returns the revision of the write. */
  long put(String key, String value) throws Exception;

  boolean exists(String key) throws Exception;

  /** Takes a lock, keeps renewing it, and returns its key. */
  String lock(String name, Runnable onLost) throws Exception;

  /** Passes on the key's values until the client is closed. */
  void watch(String key, long fromRevision, Consumer<String> onValue, Consumer<Throwable> onEnd);

  void close();
}
