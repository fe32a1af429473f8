package raftkv.bench.target;

import org.jspecify.annotations.Nullable;

/** A system under load. Thread-safe. Its methods neither block nor throw. */
public interface Target extends AutoCloseable {
  /** Receives the result of an operation. Called once, on any thread; must not block. */
  interface Ending {
    /**
     * The operation ended.
     *
     * @param value the value read; null for a missing key and for puts
     * @param failure null if the operation succeeded
     */
    void ended(byte @Nullable [] value, @Nullable Failure failure);
  }

  /** Stores a value. */
  void put(String key, byte[] value, Ending ending);

  /** Reads a key, linearizably. */
  void get(String key, Ending ending);

  /** Reads a key from the state of one node, which may be stale. */
  void getStale(String key, Ending ending);

  /** A short description for the report. */
  String describe();

  @Override
  void close();
}
